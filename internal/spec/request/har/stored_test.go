package har

import (
	"bytes"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

func storeAndLoad(t *testing.T, exchanges ...Exchange) (file string, private secret.Store, loaded []Exchange) {
	t.Helper()
	private = secret.Store{}
	data := Store(exchanges, nil, private.Put)
	loaded, err := Load(data, RevealFrom(fstest.MapFS{secret.File: {Data: private.Format()}}))
	if err != nil {
		t.Fatalf("%v in\n%s", err, data)
	}
	return string(data), private, loaded
}

func FuzzAStoredRequestKeepsItsBytes(f *testing.F) {
	for _, body := range []string{"", "\xff\x00\xfe", `{{.Secret.A}} {{{.Secret.A}} {{"{{"}} {{{{ .Secret.B }}`, `{"password":"{{a}}"}`, "{password=a\r\n\u2028"} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		_, _ = Load(body, RevealFrom(fstest.MapFS{})) // it must not panic
		value := strings.NewReplacer("\r", "", "\n", "", "\x00", "").Replace(string(body))
		x := Exchange{Method: "PUT", URI: "/a?q=" + url.QueryEscape(string(body)), Header: http.Header{"Cookie": {value}}, Body: body}
		file, _, got := storeAndLoad(t, x)
		if !bytes.Equal(got[0].Body, body) || got[0].URI != x.URI || got[0].Header.Get("Cookie") != value {
			t.Errorf("got %+v from\n%s", got[0], file)
		}
	})
}

func TestOnlyCredentialsAreLeftOutOfTheFile(t *testing.T) {
	const key, id = "Zq81xW77pLm3Kd90aBcD", "5eedf00d-1234-4abc-8def-0123456789ab"
	for _, row := range []struct {
		x    Exchange
		want int
	}{
		{Exchange{URI: "/hooks/" + key}, 1},
		{Exchange{URI: "/a?key=" + id}, 1},
		{Exchange{URI: "/a/" + id + "?order=" + id}, 0},
		{Exchange{URI: "/a", Header: http.Header{"Cookie": {"lang=en; s=" + key}}}, 1},
		{Exchange{URI: "/a", Header: http.Header{"Authorization": {"Bearer " + key}}, Body: []byte(key)}, 1},
		{Exchange{URI: "/a", Header: http.Header{"Idempotency-Key": {id}}}, 0},
		{Exchange{URI: "/a", Body: []byte("\xff\x00\r\n--b\r\nContent-Disposition: form-data; name=\"password\"\r\n\r\npw\r\n")}, 1},
	} {
		row.x.Method = "POST"
		if file, private, _ := storeAndLoad(t, row.x); len(private) != row.want || strings.Contains(file, key) {
			t.Errorf("got the secrets %v beside\n%s", private, file)
		}
	}
}

func TestAnIssuedTokenIsRenewedAndNeedsNoSecret(t *testing.T) {
	login := func(token string) Exchange {
		return Exchange{Method: "POST", URI: "/login", Answer: manifest.Message{Body: []byte(`{"token":"` + token + `","motto":"never sent again"}`)}}
	}
	for _, old := range []string{"Ab12Cd34Ef56", "Ab12Cd34/+f="} {
		use := Exchange{Method: "POST", URI: "/a?token=" + url.QueryEscape(old), Header: http.Header{"Authorization": {"Bearer " + old}}}
		file, private, loaded := storeAndLoad(t, login(old), use)
		if len(private) > 0 || strings.Contains(file, "Ab12") || strings.Contains(file, "never") {
			t.Errorf("got the secrets %v beside\n%s", private, file)
		}
		var r Renewals
		r.Learn(loaded[0], login("new+token"))
		if got := r.Apply(loaded[1]); got.URI != "/a?token=new%2Btoken" || got.Header.Get("Authorization") != "Bearer new+token" {
			t.Errorf("got %+v", got)
		}
		if _, private, _ := storeAndLoad(t, use, login(old), use); len(private) == 0 {
			t.Error("a token that an answer only repeats was taken as issued")
		}
	}
}

func TestABrokenRecordingSaysWhatIsWrong(t *testing.T) {
	with := func(request string) string { return `{"outboxtest-recording":1,"requests":[` + request + `]}` }
	for text, want := range map[string]string{
		"{\n<<<<<<<":                             "line 2",
		`{"log":{}}`:                             "no recording",
		`{"outboxtest-recording":2}`:             "update outboxtest",
		with(""):                                 "no requests",
		with(`{"http":"GET http://localhost/"}`): "request 1: http must be",
		with(`{"http":"GET /","boddy":""}`):      "boddy",
		with(`{"http":"GET /","headers":["A: b\nC: d"]}`): "header 1",
		with(`{"http":"GET /{{.Secret.KEY}}"}`):           "OUTBOXTEST_SECRET_KEY",
	} {
		if _, err := Load([]byte(text), RevealFrom(fstest.MapFS{})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
