package httpfile

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

func read(text string) (har.Recording, error) {
	return Read(fstest.MapFS{
		"api/a.http":                   {Data: []byte(text)},
		"api/order.json":               {Data: []byte(`{"n":{{count}}}`)},
		"http-client.private.env.json": {Data: []byte(`{"dev":{"key":"s3cret"}}`)},
		environmentFile:                {Data: []byte(`{"$shared":{"count":2}, "cloud":{"key":"s3cret"}, "dev":{"base":"http://127.0.0.1:81/v1", // ours` + "\n}}")},
	}, "api/a.http", false)
}

func describe(r har.Recording) string {
	text := fmt.Sprint(r.Port)
	add := func(role string, r manifest.Request) {
		text += "\n" + strings.Join(strings.Fields(strings.NewReplacer("map[]", "", "map[", "[").Replace(fmt.Sprintln(role, r.HTTP, r.Body, r.Headers, r.Save))), " ")
	}
	for _, step := range r.Setup {
		add(fmt.Sprint("setup:", step.Port), step.Request)
	}
	for _, step := range r.Requests {
		add("", step)
	}
	return text
}

var examples = map[string][2]string{
	"JetBrains": {`### Place an order
POST {{base}}/orders
    ?a=b c HTTP/1.1
# Accept: text/plain
Authorization: Bearer {{auth}}

< ./order.json

> {%
  client.global.set("order", response.body.data['id']);
%}
<> 2024-01-01.200.json
###
POST {{base}}/orders/{{order}}/pay

{"id":"{{$uuid}}"}
###
POST http://127.0.0.1:82/login

{"user":"ann","password":"pw"}
> {% client.global.set('auth', response.headers.valueOf('X-Token')) %}
###
POST {{base}}/users

{"id":"{{$uuid}}","user":"ann","password":"pw"}
###
POST {{base}}/logout`, `81
setup:0 POST /v1/users {"id":"7c9e6679-7425-40de-944b-f00000000002","user":"ann","password":"pw"}
setup:82 POST /login {"user":"ann","password":"pw"} [auth:header:X-Token]
POST /v1/orders?a=b%20c {"n":2} [Authorization:Bearer {{.Saved.auth}}] [order:body:$.data["id"]]
POST /v1/orders/{{.Saved.order}}/pay {"id":"7c9e6679-7425-40de-944b-f00000000001"}`},
	"VS Code": {`@port = 82
@host = localhost:{{port}}
// @name list
http://{{host}}/products
###
@sku = {{list.response.body.$[0].sku}}
post /orders
host: {{host}}
authorization: Basic me pw
content-type: application/x-www-form-urlencoded

id={{$guid}}
&sku={{ sku }}
&n={{$randomInt 3 9}}`, `82
GET /products [Host:localhost:{{.Port}}] [list_sku:body:$[0].sku]
POST /orders id=7c9e6679-7425-40de-944b-f00000000001&sku={{.Saved.list_sku}}&n=3 [Authorization:Basic bWU6cHc= Content-Type:application/x-www-form-urlencoded Host:localhost:{{.Port}}]`},
	"pasted ids and tokens": {`DELETE {{unknown}}/orders/17
Authorization: Bearer eyJs3cret
###
POST /orders
{"customerId":17,"productId":4,"quantity":17}
###
POST /orders
{"customerId":17,"productId":4,"quantity":-1}
###
POST /customers
###
POST /login
###
POST https://other.example/s3cret`, `0
POST /login
POST /customers
POST /orders {"customerId":{{.Saved.customer_id}},"productId":4,"quantity":17}
DELETE /orders/{{.Saved.order_id}} [Authorization:Bearer {{.Saved.TOKEN}}]
POST /orders {"customerId":{{.Saved.customer_id}},"productId":4,"quantity":-1}`},
	"an id that the client chose":  {"POST /orders\n\nref=r1\n###\nDELETE /orders/r1", "0\nPOST /orders ref=r1\nDELETE /orders/r1"},
	"the editor's cookies":         {"POST /login\n###\nPOST /orders", "0\nPOST /login\nPOST /orders [Cookie:{{.Saved.COOKIE}}]"},
	"a deployment and its secrets": {"POST https://shop.example:81/o?k={{key}}\nAuthorization: Bearer eyJs3cret", "0\nPOST /o?k={{.Saved.key}}"},
	"GraphQL": {"GRAPHQL /g\n\nmutation { add(id: \"{{$uuid}}\") }\n\n{\"a\":1}", `0
POST /g {"query":"mutation { add(id: \"7c9e6679-7425-40de-944b-f00000000001\") }","variables":{"a":1}}`},
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	for name, c := range examples {
		utf16 := "\xff\xfe" + strings.Join(strings.Split(c[0], ""), "\x00") + "\x00"
		for _, text := range []string{c[0], "\ufeff" + strings.ReplaceAll(c[0], "\n", " \r\n"), utf16, c[0] + "\n# caf\xe9\n###\n"} {
			if r, err := read(text); err != nil || describe(r) != c[1] || strings.Contains(fmt.Sprint(r), "s3cret") {
				t.Errorf("%s: got %v, %q and\n%s\nwant\n%s", name, err, r.Notes, describe(r), c[1])
				break
			}
		}
	}
}

func TestAFileThatCannotBeUsedSaysWhy(t *testing.T) {
	for want, text := range map[string]string{
		"no usable POST":         "GET /orders",
		"larger than 1 MiB":      strings.Repeat(" ", maxFileBytes+1),
		"more than 200 requests": strings.Repeat("POST /a\n###\n", maxRequests+1),
		"not text":               "PK\x00",
		"line 2 is left out: its variables refer to themselves": "@a = {{a}}{{a}}\nPOST /{{a}}",
		"it is larger than":            "@a = " + strings.Repeat("x", 1000) + "\nPOST /" + strings.Repeat("{{a}}", 1000),
		"outside the service's folder": "POST /a\n\n< ../../order.json",
		"with --request":               "curl localhost -d a",
	} {
		if _, err := read(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// FuzzRead checks that each file is refused, or gives requests with a path, and with valid templates and rules.
func FuzzRead(f *testing.F) {
	for _, c := range examples {
		f.Add(c[0])
	}
	f.Add("POST /a/{{{x}}}?{{\nA: {{ }}{{$}}\n\n{{{{.Order}}\n###\nPUT /a/{id}")
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := read(text)
		steps := r.Requests
		for _, step := range r.Setup {
			steps = append(steps, step.Request)
		}
		for _, step := range steps {
			saved := map[string]string{}
			for _, name := range request.SavedNames(step) {
				saved[name] = "x"
			}
			sent, templateErr := manifest.NewCall(step, manifest.Addresses{Saved: saved})
			_, ruleErr := manifest.CompileSave(step)
			if err := errors.Join(templateErr, ruleErr); err != nil || !strings.HasPrefix(sent.Path, "/") {
				t.Fatalf("%+v: %v", step, err)
			}
		}
	})
}
