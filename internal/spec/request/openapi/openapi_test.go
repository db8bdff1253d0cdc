package openapi

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestUncoveredRoutes(t *testing.T) {
	requests := []string{"POST /api/orders?dry=0", "POST /api/orders/import", "DELETE /api/orders/{{.Saved.ID}}", "POST /api/orders/{{urlquery .Saved.ID}}/pay/", ""}
	for name, text := range map[string]string{
		"JSON with a server": `{"openapi":"3.0.1","servers":[{"url":"http://localhost:8080/api"}],"paths":{"/orders":{"get":{},"post":{},"parameters":[]},"/orders/import":{"post":{}},
			"/orders/{id}":{"post":{},"delete":{},"patch":{}},"/orders/{id}/pay":{"post":{}},"/health":{"get":{}}}}`,
		"Swagger in YAML": "swagger: 2.0\ninfo: {title: shop}\nbasePath: /api/\npaths:\n  /orders: {post: {}}\n  /orders/{id}:\n    post: {}\n    patch: {}\n    delete: {}\n  /orders/import: {post: {}}\n",
	} {
		d, err := Parse([]byte(text))
		if got, want := d.Uncovered(requests), []string{"POST /orders/{id}", "PATCH /orders/{id}"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}

func TestOtherAnswersAreNoDocument(t *testing.T) {
	for _, text := range []string{"", "ok", "<html></html>", `{"paths":{"/a":{"post":{}}}}`, `{"openapi":"3.0.0","paths":[]}`, `{"openapi":"3.0.0","paths":{"/a":{"po`} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("%q counts as a document", text)
		}
	}
}

func documentWith(schema, components string) string {
	return `{"openapi":"3.1.0","paths":{"/orders":{"post":{"requestBody":{"content":{"application/json":{"schema":` + schema + `}}}}}},"components":{"schemas":{` + components + `}}}`
}

func fillNothing(Slot) string { return "" }

const (
	toOrder = `{"$ref":"#/components/schemas/Order"}`
	circle  = `"Order":{"properties":{"parent":` + toOrder + `,"lines":{"type":"array","items":{"$ref":"#/components/schemas/Line"}}}},
		"Line":{"properties":{"order":` + toOrder + `,"n":{"type":"integer"}}}`
)

func TestBodies(t *testing.T) {
	for schema, want := range map[string]string{
		toOrder: `{"lines":[{"n":1}]}`,
		`{"properties":{"n":{"type":"integer","exclusiveMinimum":5},"stock":{"type":"integer","maximum":900}}}`:                   `{"n":6,"stock":900}`,
		`{"properties":{"a":{"anyOf":[{"type":"null"},{"const":"x"}]},"b":{"examples":["y"]},"id":{"readOnly":true}}}`:            `{"a":"x","b":"y"}`,
		`{"allOf":[{"properties":{"const":{"pattern":"^[A-Z]{2}-\\d+$","required":true}}},{"properties":{"b":{"maxLength":3}}}]}`: `{"b":"sam","const":"AA-1"}`,
		`{"properties":{"a":{"$ref":"#/components/schemas/Missing"}}}`:                                                            `{"a":"sample1"}`,
		`{"example":{"a":"{{.Database.Password}}"}}`:                                                                              `{"a":` + manifest.Escape(`"{{.Database.Password}}"`) + `}`,
	} {
		d, err := Parse([]byte(documentWith(schema, circle)))
		if err != nil {
			t.Fatalf("%s: %v", schema, err)
		}
		if got := d.Routes[0].Request("", Choice{Fill: fillNothing}).Body; got != want {
			t.Errorf("%s: got %s, want %s", schema, got, want)
		}
	}
}

const ledgerDocument = `openapi: 3.0.0
x-line: &line {account_id: 9007199254740993, amount: 1.50}
paths:
  /entries: {post: {requestBody: {content: {application/json: {example: {day: 2030-01-02, lines: [*line, {amount: -1.50, <<: *line}], tags: [01234, null]}}}}}}
  /imports: {post: {requestBody: {content: {text/csv: {examples: {one: {value: 'a,b'}}}}}}}
`

func TestAnExampleIsSentAsItIs(t *testing.T) {
	d, err := Parse([]byte(ledgerDocument))
	if err != nil {
		t.Fatal(err)
	}
	fill := func(s Slot) string { return map[string]string{"account_id": "7"}[s.Name] }
	for style, lines := range map[Style]string{
		Verbatim:     `{"account_id":9007199254740993,"amount":1.50},{"account_id":9007199254740993,"amount":-1.50}`,
		AsDocumented: `{"account_id":7,"amount":1.50}`,
	} {
		if got, want := d.Routes[0].Request("", Choice{Style: style, Fill: fill}).Body, `{"day":"2030-01-02","lines":[`+lines+`],"tags":["01234",null]}`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if r := d.Routes[1].Request("", Choice{Style: Verbatim, Fill: fill}); r.Body != "a,b" || r.Headers["Content-Type"] != "text/csv" {
		t.Errorf("got %+v", r)
	}
}

func TestSwaggerHasItsBodiesAmongTheParameters(t *testing.T) {
	d, err := Parse([]byte(`swagger: '2.0'
consumes: [application/vnd.api+json]
securityDefinitions: {a: {type: basic}, b: {type: oauth2, flow: password, tokenUrl: token}, c: {type: apiKey, in: header, name: Key}}
parameters: {N: {in: path, name: n, required: true, type: integer, minimum: 4, exclusiveMinimum: true}}
definitions: {New Order: {properties: {ref: {type: string}}}}
paths:
  /a/{n}: {put: {parameters: [{$ref: '#/parameters/N'}, {in: body, name: b, schema: {$ref: '#/definitions/New%20Order'}}]}}
  /b: {post: {parameters: [{in: formData, name: size, enum: [L]}]}}
  /c: {post: {parameters: [{$ref: '#/paths/~1b/post/parameters/0'}]}}
`))
	if got := fmt.Sprintln(err, d.HasBasicLogin, d.TokenPath, d.KeyHeader); got != "<nil> true /token Key\n" {
		t.Fatalf("got %s", got)
	}
	for i, want := range []string{`PUT /a/5 {"ref":"sample1"} application/vnd.api+json`, "POST /b size=L " + formType, "POST /c size=L " + formType} {
		if r := d.Routes[i].Request("", Choice{Fill: fillNothing}); r.HTTP+" "+r.Body+" "+r.Headers["Content-Type"] != want {
			t.Errorf("got %+v, want %s", r, want)
		}
	}
}

func TestOnlyAReferenceIntoTheFolderIsFollowed(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a reference was fetched") }))
	defer other.Close()
	d, err := Read(fstest.MapFS{
		"api/openapi.json": {Data: []byte(documentWith(`{"properties":{"a":{"$ref":"parts.yaml#/A"},"b":{"$ref":"`+other.URL+`/b.json"}}}`, ""))},
		"api/parts.yaml":   {Data: []byte("\ufeffA:\r\n  properties: {n: {type: integer}, c: {$ref: '" + other.URL + "/c.json'}}\r\n")},
	}, "api/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Routes[0].Request("", Choice{Fill: fillNothing}).Body; got != `{"a":{"c":"sample1","n":1},"b":"sample1"}` {
		t.Errorf("got %s", got)
	}
}

func TestALargeDocumentIsRefused(t *testing.T) {
	aliases := "openapi: 3.0.0\na0: &a0 [x]\n"
	for n := range 40 {
		aliases += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", n+1, n)
	}
	for _, text := range []string{documentWith(toOrder, circle) + strings.Repeat(" ", MaxBytes), aliases} {
		if _, err := Read(fstest.MapFS{"openapi.yaml": {Data: []byte(text)}}, "openapi.yaml"); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%.20q: the error is %v", text, err)
		}
	}
}

func FuzzNoDocumentAddsATemplate(f *testing.F) {
	f.Add(documentWith(toOrder, circle))
	f.Add(`{"swagger":"2.0","paths":{"/a/{{.Saved.x}}":{"put":{"parameters":[{"in":"body","name":"b","schema":{"example":"{{.Saved.y}}"}}]}}}}`)
	f.Add(ledgerDocument)
	f.Add("openapi: 3.0.0\npaths: &p {/a: {$ref: '#/paths/~1a', <<: [*p], post: {requestBody: *p}}}")
	f.Fuzz(func(t *testing.T, text string) {
		d, _ := Parse([]byte(text)) // a refused document has no routes
		for _, route := range d.Routes {
			for style := range Verbatim + 1 {
				if r := route.Request(d.Bases[0], Choice{Style: style, Fill: fillNothing}); strings.Contains(r.HTTP+r.Body, "{{.") {
					t.Errorf("got %+v", r)
				}
			}
		}
	})
}
