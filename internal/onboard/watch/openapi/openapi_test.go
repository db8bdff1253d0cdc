package openapi

import (
	"slices"
	"testing"
)

func TestUncoveredRoutes(t *testing.T) {
	requests := []string{"POST /api/orders?dry=0", "POST /api/orders/import", "DELETE /api/orders/{{.Saved.ID}}", "POST /api/orders/{{urlquery .Saved.ID}}/pay/", ""}
	for name, text := range map[string]string{
		"JSON with a server": `{"openapi":"3.0.1","servers":[{"url":"http://localhost:8080/api"}],"paths":{"/orders":{"get":{},"post":{},"parameters":[]},"/orders/import":{"post":{}},
			"/orders/{id}":{"post":{},"delete":{},"patch":{}},"/orders/{id}/pay":{"post":{}},"/health":{"get":{}}}}`,
		"Swagger in YAML": "swagger: 2.0\ninfo: {title: shop}\nbasePath: /api/\npaths:\n  /orders: {post: {}}\n  /orders/{id}:\n    post: {}\n    patch: {}\n    delete: {}\n  /orders/import: {post: {}}\n",
	} {
		d, ok := Parse([]byte(text))
		if got, want := d.Uncovered(requests), []string{"POST /orders/{id}", "PATCH /orders/{id}"}; !ok || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestOtherAnswersAreNoDocument(t *testing.T) {
	for _, text := range []string{"", "ok", "<html></html>", `{"paths":{"/a":{"post":{}}}}`, `{"openapi":"3.0.0","paths":[]}`, `{"openapi":"3.0.0","paths":{"/a":{"po`} {
		if _, ok := Parse([]byte(text)); ok {
			t.Errorf("%q counts as a document", text)
		}
	}
}
