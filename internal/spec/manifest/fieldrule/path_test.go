package fieldrule

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestInvalidPathsAreRejected(t *testing.T) {
	for _, path := range []string{"", "order", "$order", "$.", "$..a", "$.a[", "$.a[-1]", "$.a[+1]", "$.a[99999999999]", `$["a`, `$["a"`, "$[*]", "$.*", "$[0]x", "$.a b"} {
		if p, err := compilePath(path); err == nil {
			t.Errorf("%q was taken, as %s", path, p)
		}
	}
}

// FuzzPath: a path that is taken means the same when it is written out, and no
// document makes it panic; it only finds texts, numbers and booleans.
func FuzzPath(f *testing.F) {
	f.Add("$.order.lines[0].sku", `{"order":{"lines":[{"sku":"s1"}]}}`)
	f.Add(`$["a.b"][1]`, `{"a.b":[1,true]}`)
	f.Add("$", `"o1"`)
	f.Add("$.a", `{"a":null} `)
	f.Fuzz(func(t *testing.T, text, body string) {
		p, err := compilePath(text)
		if err != nil {
			return
		}
		again, err := compilePath(p.String())
		if err != nil || !reflect.DeepEqual(p, again) {
			t.Errorf("%q is written out as %q, which is %v, %v", text, p, again, err)
		}
		document, err := parseJSON([]byte(body))
		if (err == nil) != json.Valid([]byte(body)) {
			t.Errorf("%q: JSON or not? %v", body, err)
		}
		if err != nil {
			return
		}
		if value, err := p.findString(document); err == nil && value == "" {
			t.Errorf("%q found nothing in %q without an error", text, body)
		}
	})
}
