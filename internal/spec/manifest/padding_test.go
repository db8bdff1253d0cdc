package manifest

import (
	"bytes"
	"compress/flate"
	"strings"
	"testing"
)

func TestPaddingIsHardToCompress(t *testing.T) {
	const size = 100_000
	text := Padding("o1", size)
	if len(text) != size || text != Padding("o1", size) || text == Padding("o2", size) || Padding("o1", 0) != "" {
		t.Fatalf("the padding has %d bytes, or does not depend on the order alone", len(text))
	}
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestCompression)
	if _, err := w.Write([]byte(text)); err != nil || w.Close() != nil || packed.Len() < size*6/10 {
		t.Errorf("the padding shrinks to %d bytes: %v", packed.Len(), err)
	}
}

func TestShortenPaddingKeepsEverythingElse(t *testing.T) {
	long, other := Padding("o1", 5000), strings.Repeat("0123abcdefwxyz", 20)
	for text, want := range map[string]string{
		other:                            other,
		long:                             long[:64],
		`"o1","` + long + `",o2 ` + long: `"o1","` + long[:64] + `",o2 ` + long[:64],
	} {
		if got := ShortenPadding(text); got != want {
			t.Errorf("got %.200q, want %q", got, want)
		}
	}
}

func TestTakesPadding(t *testing.T) {
	login := Request{HTTP: "POST /login", Save: map[string]string{"token": "body:$.token"}}
	for name, c := range map[string]struct {
		app  App
		want bool
	}{
		"stdio":                {App{Stdio: true}, true},
		"a statement":          {App{SQL: []string{"SELECT '{{.Order}}'", "SELECT '{{.Padding}}'"}}, true},
		"no statement":         {App{SQL: []string{"SELECT '{{.Order}}' AS padding"}}, false},
		"a body after a login": {App{Place: []Request{login, {HTTP: "POST /", Body: "{{.Saved.token}} {{json .Padding}}"}}}, true},
		"no request":           {App{Place: []Request{login, {HTTP: "POST /", Body: "{{.Order}}"}}}, false},
	} {
		if got := c.app.TakesPadding(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
