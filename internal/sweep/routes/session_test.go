package routes

import (
	"net/http"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

func TestASessionRepeatsOnlyWhatNoStateHas(t *testing.T) {
	sent := func(path, answer string, isDurable bool) earlierRequest {
		x := har.Exchange{Method: http.MethodPost, URI: path, Answer: manifest.Message{Body: []byte(answer)}}
		return earlierRequest{answered: answered{request: requestOf(x), exchange: &x}, isDurable: isDurable}
	}
	const token, basket = `{"token":"tok-12345678"}`, `{"id":"basket-1234"}`
	checkout := manifest.Request{HTTP: "POST /baskets/basket-1234/buy", Headers: map[string]string{"Authorization": "Bearer tok-12345678"}}
	for _, c := range []struct {
		name, want string
		earlier    []earlierRequest
	}{
		{"a login that also commits", "/login, new token", []earlierRequest{sent("/login", token, true)}},
		{"another user's login", "", []earlierRequest{sent("/login", `{"token":"tok-87654321"}`, true)}},
		{"a basket in memory", "/baskets, new path", []earlierRequest{sent("/baskets", basket, false), sent("/likes", "{}", true)}},
		{"a basket in a row", "", []earlierRequest{sent("/baskets", basket, true)}},
		{"an item just before", "/items", []earlierRequest{sent("/items", "{}", false)}},
		{"an item of an earlier checkout", "", []earlierRequest{sent("/items", "{}", false), sent("/buy", "{}", true)}},
	} {
		s := sessionOf(checkout, c.earlier)
		if again, err := manifest.Expand(s.request.Headers["Authorization"], manifest.Addresses{Saved: s.values}); err != nil || again != checkout.Headers["Authorization"] {
			t.Errorf("%s: the values of the pass give %q (%v)", c.name, again, err)
		}
		var got []string
		for _, r := range s.earlier {
			got = append(got, strings.TrimPrefix(r.HTTP, "POST "))
		}
		if strings.Contains(s.request.HTTP, ".Saved.") {
			got = append(got, "new path")
		}
		if strings.Contains(s.request.Headers["Authorization"], ".Saved.") {
			got = append(got, "new token")
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
