package har

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// record returns a HAR file. An entry has the form "METHOD URL|headers|body|status|headers|body", with & between headers.
func record(lines ...string) string {
	headers := func(text string) (list []map[string]string) {
		for header := range strings.SplitSeq(text, " & ") {
			if name, value, ok := strings.Cut(header, ": "); ok {
				list = append(list, map[string]string{"name": name, "value": value})
			}
		}
		return list
	}
	var entries []string
	for _, line := range lines {
		parts := append(strings.Split(line, "|"), make([]string, 5)...)
		method, address, _ := strings.Cut(parts[0], " ")
		if strings.HasPrefix(address, "/") {
			address = "http://127.0.0.1:3000" + address
		}
		status, _ := strconv.Atoi(parts[3]) // a request without an answer has the status 0
		entry, _ := json.Marshal(map[string]any{
			"request":  map[string]any{"method": method, "url": address, "headers": headers(parts[1]), "postData": map[string]string{"text": parts[2]}},
			"response": map[string]any{"status": status, "headers": headers(parts[4]), "content": map[string]string{"text": parts[5]}},
		})
		entries = append(entries, string(entry))
	}
	return `{"log":{"version":"1.2","entries":[` + "\n" + strings.Join(entries, ",\n") + "\n]}}"
}

func describe(r Recording) string {
	var lines []string
	for _, r := range r.Requests {
		lines = append(lines, strings.Join(strings.Fields(strings.NewReplacer("map[]", "", "map[", "[", " []", "").Replace(fmt.Sprint(r.HTTP, " ", r.Body, " ", r.Headers, " ", r.Accepted, " ", r.Save))), " "))
	}
	return strings.Join(lines, "\n")
}

var browserSession = record(
	`GET /app.js|||200||let a = 1`,
	`POST /register||{"name":"ann","password":"pw"}|201||{"id":1}`,
	`POST /login|Cookie: _ga=GA1.2.3|{"name":"ann","password":"pw"}|200|Set-Cookie: sid=s3cret-one; HttpOnly|{"token":"eyJ.s3cret.1","id":1}`,
	`GET /products|Cookie: sid=s3cret-one||200||[{"id":1,"name":"tea"}]`,
	`POST https://tracker.example/collect||{}|204`,
	`OPTIONS /orders|||204`,
	`POST /orders|Cookie: _ga=GA1.2.3; sid=s3cret-one & authorization: Bearer eyJ.s3cret.1 & sec-ch-ua: x|{"productId":1,"quantity":1}|201|Set-Cookie: sid=s3cret-two|{"id":1,"version":1}`,
	`POST /orders/1/items|Cookie: sid=s3cret-two|{"quantity":1,"version":1}|201|Location: /orders/1/items/1`,
	`POST /orders/1/ship|||409`,
	`DELETE /orders/1/items/1|||204`,
	`POST /orders||{"productId":1,"quantity":2}|201||{"id":2}`,
	`POST /orders/2/cancel|||200`,
	`GET /orders|||200||[]`,
)

func TestValuesFlowFromAnswersIntoLaterRequests(t *testing.T) {
	for name, c := range map[string]struct {
		file, want, note string
		hasLogin         bool
	}{
		"a browser, where every first id is 1": {file: browserSession, note: "POST /orders/1/ship (line 10, entry 9) is left out, because it failed with the status 409", want: `
POST /register {"name":"ann","password":"pw"}
POST /login {"name":"ann","password":"pw"} [sid:header:Set-Cookie ~ ^sid=([^;]+) token:body:$.token]
GET /products [Cookie:sid={{.Saved.sid}}] [product_id:body:$[0].id]
POST /orders {"productId":{{.Saved.product_id}},"quantity":1} [Authorization:Bearer {{.Saved.token}} Cookie:sid={{.Saved.sid}}] [order_id:body:$.id version:body:$.version]
POST /orders/{{.Saved.order_id}}/items {"quantity":1,"version":{{.Saved.version}}} [Cookie:sid={{.Saved.sid}}] [item_id:header:Location ~ ([^/]+)$]
DELETE /orders/{{.Saved.order_id}}/items/{{.Saved.item_id}}
POST /orders {"productId":{{.Saved.product_id}},"quantity":2} [order_id2:body:$.id]
POST /orders/{{.Saved.order_id2}}/cancel`},
		"names that the client chose": {want: `
POST /orders {"ref":"order-1001"}
POST /orders/order-1001/pay
POST /orders {"ref":"order-1002"}
POST /orders/order-1002/cancel`, file: record(
			`POST /orders||{"ref":"order-1001"}|201||{"ref":"order-1001"}`, `POST /orders/order-1001/pay|||200`,
			`POST /orders||{"ref":"order-1002"}|201||{"ref":"order-1002"}`, `POST /orders/order-1002/cancel|||200`)},
		"GraphQL, a customer first, and a read in between": {want: `
POST /graphql {"query":"mutation { addCustomer { id } }"} [graphql_id:body:$.data.addCustomer.id]
POST /graphql {"query":"mutation { addOrder(customer: \"{{.Saved.graphql_id}}\") { id } }"} [graphql_id2:body:$.data.addOrder.id]
POST /graphql {"query":"mutation { pay(id: \"{{.Saved.graphql_id2}}\") }"}
POST /graphql {"query":"{ order(id: \"{{.Saved.graphql_id2}}\") { lineId } }"} [lineId:body:$.data.order.lineId]
POST /graphql {"query":"mutation { refund(order: \"{{.Saved.graphql_id2}}\", line: \"{{.Saved.lineId}}\") }"}`, file: record(
			`POST /graphql||{"query":"mutation { addCustomer { id } }"}|200||{"data":{"addCustomer":{"id":"cus_00000001"}}}`,
			`POST /graphql||{"query":"mutation { addOrder(customer: \"cus_00000001\") { id } }"}|200||{"data":{"addOrder":{"id":"ord_00000001"}}}`,
			`POST /graphql||{"query":"mutation { pay(id: \"ord_00000001\") }"}|200`,
			`POST /graphql||{"query":"{ order(id: \"ord_00000001\") { lineId } }"}|200||{"data":{"order":{"lineId":"lin_00000001"}}}`,
			`POST /graphql||{"query":"mutation { refund(order: \"ord_00000001\", line: \"lin_00000001\") }"}|200`)},
		"a form with a token against forgery": {want: `
GET /orders/new [csrf_token:body ~ name="csrf_token"[^<>]*? (?:value|content)="([^"]+)"]
POST /orders csrf_token={{urlquery .Saved.csrf_token}}&note=x [302]`, file: record(
			`GET /orders/new|||200||<form><input name="csrf_token" type="hidden" value="s3cret/1=="></form>`, `POST /orders||csrf_token=s3cret%2F1%3D%3D&note=x|302`)},
		"the user's own login": {hasLogin: true, want: `
POST /orders [Authorization:Bearer {{.Saved.TOKEN}} Cookie:{{.Saved.COOKIE}}]`,
			file: record(`POST /orders|Authorization: Bearer s3cret & Cookie: a=b; session=s3cret & X-CSRF-Token: s3cret||201`)},
		"an origin": {want: `POST /orders [Host:localhost:3000 Origin:http://localhost:3000]`,
			file: record(`POST http://localhost:3000/orders|origin: http://localhost:3000||201`)},
		"an origin with TLS": {want: `POST /orders [Origin:http://127.0.0.1:{{.Port}}]`,
			file: record(`POST https://localhost:3000/orders|origin: https://localhost:3000||201`)},
		"a token from an encoded cookie that each answer renews": {want: `
GET / [XSRF:header:Set-Cookie ~ ^XSRF=([^;]+)]
POST /orders [Cookie:XSRF={{.Saved.XSRF}} X-Xsrf:{{urldecode .Saved.XSRF}}]
POST /pay [Cookie:XSRF={{.Saved.XSRF}} X-Xsrf:{{urldecode .Saved.XSRF}}]`, file: record(`GET /|||200|Set-Cookie: XSRF=s3cret%3D`,
			`POST /orders|Cookie: XSRF=s3cret%3D & X-XSRF: s3cret=||201|Set-Cookie: XSRF=s3cret2`, `POST /pay|Cookie: XSRF=s3cret2 & X-XSRF: s3cret2||200`)},
		"a sanitized token": {note: "sanitized", want: `
POST /login password=pw [token:body:$.token]
POST /orders [Authorization:Bearer {{.Saved.token}}]`,
			file: record(`POST /login||password=pw|200||{"token":"s3cret"}`, `POST /orders|Authorization: [REDACTED]||201`)},
		"a sanitized cookie": {note: "sanitized", want: `
POST /login password=pw
POST /orders [Cookie:{{.Saved.COOKIE}}]`, file: record(`POST /login||password=pw|200`, `POST /orders|||201`)},
		"credentials from before the recording": {want: `
POST /orders [Authorization:Bearer fixed]`, file: record(`POST /orders|Authorization: Bearer fixed||201`)},
		"a session from before the recording": {want: `
POST /orders [Cookie:session=fixed]`, file: record(`POST /orders|Cookie: session=fixed; _ga=s3cret||201`)},
		"credentials that no answer has issued": {note: "kept as it was sent", want: `
POST /orders csrf=c [Authorization:Bearer t Cookie:session=s X-Api-Key:k X-Csrf:c]`,
			file: record(`POST /orders|X-Api-Key: k & Authorization: Bearer t & X-CSRF: c & Cookie: theme=dark; session=s|csrf=c|201`)},
		"a session with a name of its own": {want: `POST /orders [Cookie:shop=0123456789abcdef0123]`,
			file: record(`POST /orders|Cookie: theme=dark; shop=0123456789abcdef0123||201`)},
		"an old session that a login replaces": {want: `
POST /login password=pw [sid:header:Set-Cookie ~ ^sid=([^;]+)]
POST /orders [Cookie:sid={{.Saved.sid}}]`,
			file: record(`POST /login|Cookie: sid=old|password=pw|200|Set-Cookie: sid=s3cret`, `POST /orders|Cookie: sid=s3cret||201`)},
		"an old session that a page renews": {want: `
GET / [Cookie:sid=old] [sid:header:Set-Cookie ~ ^sid=([^;]+)]
POST /orders [Cookie:sid={{.Saved.sid}}]`,
			file: record(`GET /|Cookie: sid=old||200|Set-Cookie: sid=s3cret`, `POST /orders|Cookie: sid=s3cret||201`)},
		"a form that is filled in": {want: `
GET / [cart:body ~ name="cart"[^<>]*? (?:value|content)="([^"]+)"]
POST /orders ref=first&idempotency_key=key-00001&cart={{.Saved.cart}}`, file: record(
			`GET /|||200||<input name="ref" value="first"><input name="idempotency_key" value="key-00001"><input name="cart" value="cart-0001">`,
			`POST /orders||ref=first&idempotency_key=key-00001&cart=cart-0001|201`)},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := Read(strings.NewReader(c.file), c.hasLogin)
			if got := describe(r); err != nil || got != strings.TrimSpace(c.want) || r.Port != 3000 {
				t.Errorf("got port %d, the error %v and\n%s\nwant%s", r.Port, err, got, c.want)
			}
			if !strings.Contains(fmt.Sprint(r.Notes), c.note) || strings.Contains(fmt.Sprint(r), "s3cret") {
				t.Errorf("the notes lack %q, or a secret was copied: %v", c.note, r)
			}
		})
	}
}

func TestABrokenFileGetsItsLineAndItsFix(t *testing.T) {
	good := `POST /orders|||201`
	for _, c := range []struct{ file, want string }{
		{"", "line 1: the file ends too early; export"},
		{browserSession[:strings.Index(browserSession, "/products")], "line 5: the file ends too early; export"},
		{strings.Replace(record(good, good), ",\n", "\n", 1), "line 3: this is not JSON (invalid character '{' after array element); export"},
		{strings.Replace(record(good, `POST /a|||202`), "202", "\n\"202\"", 1), "line 4: the value response.status must be a whole number in a HAR file; export"},
		{`{"log":` + "\n" + `{"entries":{}}}`, "line 2: the value log.entries must be an array"},
		{`{"info":{"name":"a collection of Postman"}}`, "line 1: this JSON has no log.entries"},
		{"PK\x03\x04", "line 1: the file is compressed; unpack it"},
		{record(good, good, " /a"), "line 4, entry 3: it needs a request.method such as POST, and a request.url; remove"},
		{record(good, "POST orders"), "line 3, entry 2: request.url is no whole HTTP address; write"},
		{record("GET /orders|||200", "POST /orders|||500"), "none of the 2 recorded requests is a POST"},
		{record(strings.Split(strings.Repeat(good+"\n", MaxWrites)+good, "\n")...), "line 202, entry 201: the file has more than 200 writing requests; record"},
	} {
		if _, err := Read(strings.NewReader(c.file), false); err == nil || !strings.HasPrefix(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

type endlessSpaces struct{}

func (endlessSpaces) Read(p []byte) (int, error) { return copy(p, strings.Repeat(" ", len(p))), nil }

func TestAnEndlessFileIsRefused(t *testing.T) {
	if _, err := Read(io.MultiReader(strings.NewReader("{"), endlessSpaces{}), false); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestAFileFromWindowsReadsTheSame(t *testing.T) {
	want, _ := Read(strings.NewReader(browserSession), false)
	utf16 := "\xff\xfe" + strings.Join(strings.Split(browserSession, ""), "\x00") + "\x00"
	for _, file := range []string{"\ufeff" + strings.ReplaceAll(browserSession, "\n", "\r\n"), utf16} {
		if got, err := Read(strings.NewReader(file), false); err != nil || describe(got) != describe(want) {
			t.Errorf("got %v and\n%s", err, describe(got))
		}
	}
}

// FuzzRead checks that each file is refused, or gives requests whose templates and rules a manifest can have.
func FuzzRead(f *testing.F) {
	f.Add(browserSession)
	f.Add(record(`POST /a/{{x}}?b={{|A: {{|{{{"a":"{{"}|200|Set-Cookie: {{=1|{"{{":"abcdefgh1"}`, `PUT /a/abcdefgh1|Cookie: {{=1|{abcdefgh1=abcdefgh1|200`))
	f.Add(`{"log":{"entries":[{"request":{"method":"post","url":"http://a/","postData":{"mimeType":"urlencoded","params":[{"name":"a"}]}},"response":{"status":200,"content":{"text":"e30=","encoding":"base64"}}},null]}}`)
	f.Fuzz(func(t *testing.T, file string) {
		r, err := Read(strings.NewReader(file), true)
		if err != nil {
			return
		}
		for _, step := range r.Requests {
			saved := map[string]string{}
			for _, name := range manifest.SavedNamesIn(fmt.Sprint(step)) {
				saved[name] = "x"
			}
			_, templateErr := manifest.NewCall(step, manifest.Addresses{Saved: saved})
			if _, ruleErr := manifest.CompileSave(step); templateErr != nil || ruleErr != nil {
				t.Fatalf("%+v: %v", step, errors.Join(templateErr, ruleErr))
			}
		}
	})
}
