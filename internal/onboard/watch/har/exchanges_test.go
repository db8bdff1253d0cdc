package har

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"strings"
	"testing"
)

func post(uri, body string, status int, hasRows bool) Exchange {
	return Exchange{Method: "POST", Host: "127.0.0.1:3000", URI: uri, Body: []byte(body), Status: status, HasRows: hasRows}
}

func packed(x Exchange) Exchange {
	var body bytes.Buffer
	w := gzip.NewWriter(&body)
	_, _ = w.Write(x.Body)
	_ = w.Close()
	x.Body, x.Header = body.Bytes(), http.Header{"Content-Encoding": {"gzip"}}
	return x
}

func TestOnlyTheExchangesThatWorkAreKept(t *testing.T) {
	order, atOtherName := post("/orders", "n=1", 303, true), post("/pay", "", 200, true)
	atOtherName.Host = "shop.test:3000"
	const kept = "creator POST /orders n=1 [303]"
	for name, c := range map[string]struct {
		exchanges []Exchange
		want      string
	}{
		"a form with a mistake":    {[]Exchange{post("/orders", "n=0", 200, false), order}, kept},
		"two forms that work":      {[]Exchange{post("/orders", "n=2", 200, true), order}, "creator POST /orders n=2"},
		"a commit that comes late": {[]Exchange{post("/orders", "n=2", 202, false)}, "creator POST /orders n=2"},
		"another address":          {[]Exchange{post("/old", "n=1", 307, false), order}, kept},
		"a logout":                 {[]Exchange{order, post("/logout", "", 303, true)}, kept},
		"a packed body":            {[]Exchange{packed(order)}, kept},
		"a large packed body":      {[]Exchange{packed(post("/a", strings.Repeat("x", 2*maxBodyBytes), 200, true)), order}, kept},
		"two names of the service": {[]Exchange{order, atOtherName}, kept + "\nwrite POST /pay [Host:shop.test:{{.Port}}]"},
	} {
		if r, err := FromExchanges(c.exchanges); err != nil || describe(r) != c.want {
			t.Errorf("%s: got %v and\n%s", name, err, describe(r))
		}
	}
}

func FuzzFromExchanges(f *testing.F) {
	f.Add("/orders?a=%", packed(post("", "n=1", 0, false)).Body)
	f.Fuzz(func(t *testing.T, uri string, body []byte) {
		x := post(uri, string(body), 200, true)
		x.Header = http.Header{"Content-Encoding": {"gzip"}}
		if r, err := FromExchanges([]Exchange{x}); err == nil && len(r.Writes) != 1 {
			t.Fatalf("got %d writes", len(r.Writes))
		}
	})
}
