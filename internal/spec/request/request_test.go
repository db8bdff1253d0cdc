package request_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

var folder = fstest.MapFS{"order.json": {Data: []byte("{\"a\":\r\n\"$b {{c\"}\n")}, "note.txt": {Data: []byte("x y")}, "logo.png": {Data: []byte("\x89PNG")}}

func parse(text string) (request.Parsed, error) {
	return request.Parse(text, request.Options{Folder: folder, HasEarlierAnswers: true})
}

// summary writes the parts of a parsed request that are set.
func summary(p request.Parsed) string {
	r := p.Request
	if r.Headers = maps.Clone(r.Headers); r.Headers["origin"] == "" {
		delete(r.Headers, "Host") // it has a test of its own
	}
	var parts []string
	for _, part := range []any{p.Port, r.HTTP, r.GRPC, r.Proto, strings.Join(r.Run, "·"), r.Headers, r.Body, slices.Compact(slices.Sorted(slices.Values(request.SavedNames(r))))} {
		if text := strings.TrimPrefix(fmt.Sprint(part), "map"); text != "" && text != "[]" {
			parts = append(parts, text)
		}
	}
	return strings.Join(parts, " | ")
}

const form = "[Content-Type:application/x-www-form-urlencoded]"

var readable = [][2]string{
	{`curl -X POST localhost:8080/orders -d '{"sku":"a","note":"x"}'`, `8080 | POST /orders | {"sku":"a","note":"x"}`},
	{"$ curl -sSiLk -XPUT \\\r\n --url \"http://127.0.0.1:81/a?b=1&c\" \\\n -H 'A: 1' -H A:2 -H 'Content-Length: 2' --data-raw \"{\\\"a\\\":1}\" | jq .", `81 | PUT /a?b=1&c | [A:1, 2] | {"a":1}`},
	{`curl \ 'http://[::1]' \  --json $'{"a":"it\'s 100%\\n"}'`, `0 | POST / | {"a":"it's 100%\n"}`},
	{`curl 0.0.0.0:1/o -d a=1 --data-urlencode 'b=x y{{.Order}}' -u me:pw -b s=1 -b t=2`, `1 | POST /o | [Authorization:Basic bWU6cHc= Content-Type:application/x-www-form-urlencoded Cookie:s=1; t=2] | a=1&b=x+y{{.Order}}`},
	{`curl http://localhost:81/o -H 'origin: http://localhost:81'`, `81 | GET /o | [Host:localhost:81 origin:http://localhost:81]`},
	{`curl localhost:81 -H 'Origin: http://a.test' -H 'host: a.test'`, `81 | GET / | [Origin:http://a.test host:a.test]`},
	{`curl 'localhost/o?a\[0\]=\{b\}'`, `0 | GET /o?a[0]={b}`},
	{`curl --globoff 'localhost/o?a[0]=\['`, `0 | GET /o?a[0]=\[`},
	{`curl localhost -d @order.json`, `0 | POST / | {"a":"$b {{"{{"}}c"}`},
	{`curl localhost --json @order.json`, "0 | POST / | {\"a\":\r\n\"$b {{\"{{\"}}c\"}\n"},
	{`curl localhost --data-raw @order.json --data-urlencode a@note.txt`, `0 | POST / | ` + form + ` | @order.json&a=x+y`},
	{`curl -G localhost/o?a=1 -d b=2`, `0 | GET /o?a=1&b=2`},
	{`curl localhost/o -H 'content-type: text/plain' -d hello`, `0 | POST /o | [content-type:text/plain] | hello`},
	{`curl localhost/o -d ref=$(uuidgen) -d n=$RANDOM`, `0 | POST /o | ` + form + ` | ref={{.UUID}}&n={{.Number}}`},
	{`curl $BASE/o/${ID} -H "Authorization: Bearer $token" -d '{"a":"$ID","b":"'$B'"}'`, `0 | POST /o/{{.Saved.ID}} | [Authorization:Bearer {{.Saved.token}}] | {"a":"{{.Saved.ID}}","b":"{{.Saved.B}}"} | [B ID token]`},
	{`curl localhost:$PORT/g -d '{"$type":"Pa$s $5","q":"mutation($in: X){a(b:$in)}"}'`, `0 | POST /g | {"$type":"Pa$s $5","q":"mutation($in: X){a(b:$in)}"}`},
	{`curl localhost/o -d '{"a":"{{name}} {{.UUID}} {$A}"}'`, `0 | POST /o | {"a":"{{"{{"}}name}} {{.UUID}} {{"{"}}{{.Saved.A}}}"} | [A]`},
	{`POST /orders {"ref": "{{.Order}}", "note": "it's"}`, `0 | POST /orders | {"ref": "{{.Order}}", "note": "it's"}`},
	{`POST http://localhost:3000/orders/{{ .Order }}`, `3000 | POST /orders/{{ .Order }}`},
	{`grpcurl -plaintext -import-path api -proto shop.proto -H 'k: v' -d '{"a":1}' localhost:50051 shop.v1.Orders.Create`, `50051 | shop.v1.Orders/Create | api/shop.proto | [k:v] | {"a":1}`},
	{`grpcurl --plaintext :9 shop.Orders/Create`, `9 | shop.Orders/Create`},
	{`./shop place --note "a b" --to http://localhost:81/x $SKU`, `81 | ./shop·place·--note·a b·--to·http://127.0.0.1:{{.Port}}/x·{{.Saved.SKU}} | [SKU]`},
	{`n=1; ./place $n $SKU > $HOME/log`, `0 | sh·-c·n=1; ./place $n {{.Saved.SKU}} > $HOME/log | [SKU]`},
}

func TestParse(t *testing.T) {
	for _, c := range readable {
		if p, err := parse(c[0]); err != nil || summary(p) != c[1] {
			t.Errorf("%s\ngot  %s (error: %v)\nwant %s", c[0], summary(p), err, c[1])
		}
	}
}

func TestParseNamesTheFixAndNoSecret(t *testing.T) {
	for text, want := range map[string]string{
		``:                              "empty",
		`curl localhost -d 'secret`:     "no partner",
		`curl https://localhost/secret`: "http://localhost:PORT",
		`curl shop.example/secret | jq`: "http://localhost:PORT",
		`curl localhost.example:80/`:    "http://localhost:PORT",
		`curl http://localhost:secret@shop.example`: "http://localhost:PORT",
		`POST http://shop.example/orders`:           "http://localhost:PORT",
		`grpcurl shop.example:1 a.B/C`:              "http://localhost:PORT",
		`curl localhost:99999`:                      "http://localhost:PORT",
		`grpcurl localhost:1 list`:                  "the address and the method",
		`curl localhost -d @secret.json`:            "a file that is missing",
		`curl localhost -d @logo.png`:               "not readable text",
		`curl localhost -b jar`:                     "file's content",
		`curl localhost -Fsecret`:                   "has no value",
		`curl localhost -Fa=secret -d b`:            "leave one of them out",
		`curl localhost -Tsecret`:                   "'T'",
		`curl localhost --cert=secret`:              "--cert",
		`curl localhost -H secret`:                  "no colon",
		`curl localhost -u me:$PASS`:                "Authorization",
		`curl localhost/o?a=1&b=secret`:             "URL in quotes",
		`curl localhost -d "$(cat secret)"`:         "needs a shell",
		`curl -d secret`:                            "exactly one URL",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v, want %q and no secret", text, err, want)
		}
	}
}

func TestSplitCommand(t *testing.T) {
	for text, want := range map[string]string{
		`A=1 B='x y' C= ./shop --port {{.Port}} "a*" b\ c`: `["./shop" "--port" "{{.Port}}" "a*" "b c"] map[A:1 B:x y C:]`,
		`./shop '$A {{x'`: `["./shop" "$A {{\"{{\"}}x"] map[]`,
	} {
		if argv, env, err := request.SplitCommand(text); err != nil || fmt.Sprintf("%q %v", argv, env) != want {
			t.Errorf("%s: got %q %v (error: %v), want %s", text, argv, env, err, want)
		}
	}
	for _, text := range []string{"cd a && ./b", "a | b", "a -p $PORT", "java -jar *.jar", `java -jar "my dir"/*.jar`, "~/a", "A=$B a", "A=~/b a", "a > log", "a; b", "exec a", "A=1"} {
		if argv, env, err := request.SplitCommand(text); err != nil || env != nil || !reflect.DeepEqual(argv, []string{"sh", "-c", text}) {
			t.Errorf("%s: got %q %v (error: %v), want a shell", text, argv, env, err)
		}
	}
}

func TestFieldsAreRankedAndKeepTheirForm(t *testing.T) {
	const id = "0b0e7a52-6c1e-4d0e-9c57-0d5b1f6f3a11"
	for _, c := range []struct{ text, names, fresh string }{
		{
			`curl localhost/v1/shops/7/orders?tag=a -H 'Idempotency-Key: k' -H 'Accept: x' -d '{ "currency":"EUR", "qty":2, "customerId" : 42, "items":[{"id":"` + id + `"}], "email":"a@b.c", "name":"A \"B\"", "note":"", "orderRef":"r", "at":"{{.Customer}}"}'`,
			"field orderRef, field note, field name, header Idempotency-Key, field customerId, field items[0].id, field email, parameter tag, id after shops, field currency",
			`0 | POST /v1/shops/{{.Number}}/orders?tag={{.Order}} | [Accept:x Idempotency-Key:{{.Order}}] | { "currency":"{{.Order}}", "qty":2, "customerId" : {{.Number}}, "items":[{"id":"{{.UUID}}"}], "email":"{{.Order}}@example.com", "name":"{{.Order}}", "note":"{{.Order}}", "orderRef":"{{.Order}}", "at":"{{.Customer}}"}`,
		},
		{`curl localhost/orders/o-1/items/` + id + ` -d "to=a%40b.c&note=it's"`, "parameter note, id after items, id after orders, parameter to",
			`0 | POST /orders/{{.Order}}/items/{{.UUID}} | ` + form + ` | to={{.Order}}@example.com&note={{.Order}}`},
		{`python3 place.py --sku=a --note 'x y' '{"id":"12"}'`, "field id, argument --note, parameter sku", `0 | python3·place.py·--sku={{.Order}}·--note·{{.Order}}·{"id":"{{.Number}}"}`},
		{`cd a && ./place --ref 'x y' --sku=b`, "parameter ref, parameter sku", `0 | sh·-c·cd a && ./place --ref '{{.Order}}' --sku={{.Order}}`},
	} {
		p, _ := parse(c.text)
		before, fields := summary(p), request.Fields(p.Request)
		var names []string
		for _, f := range fields {
			names = append(names, strings.TrimPrefix(f.Name, "the "))
			if f.IsIdempotencyKey != strings.Contains(f.Name, "Idempotency") {
				t.Errorf("the traits are wrong: %+v", f)
			}
		}
		fresh := request.WithFresh(p.Request, append(fields, fields...)...)
		if got := summary(request.Parsed{Request: fresh}); strings.Join(names, ", ") != c.names || got != c.fresh {
			t.Errorf("%s\nfields: %s\ngot  %s\nwant %s", c.text, strings.Join(names, ", "), got, c.fresh)
		}
		if summary(p) != before || request.NamesOrder(p.Request) || !request.NamesOrder(fresh) {
			t.Errorf("%s: only the copy may name the order", c.text)
		}
	}
}

func TestAJSONBodyIsSentAsTypedButForOneFreshValue(t *testing.T) {
	if flag.Lookup("rapid.seed").Value.String() == "0" {
		_ = flag.Set("rapid.seed", "36")
	}
	text := rapid.StringOfN(rapid.RuneFrom([]rune("aZ {}[]\"'\\:,&=/%@#*\né")), 0, 8, -1)
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.MapOfN(text, rapid.SliceOfN(text, 1, 2), 1, 3).Draw(t, "values")
		body, _ := json.MarshalIndent(values, "", " ")
		p, err := parse("curl localhost/o -d '" + strings.ReplaceAll(string(body), "'", `'\''`) + "'")
		if sent, _ := manifest.Expand(p.Request.Body, manifest.Addresses{}); err != nil || sent != string(body) {
			t.Fatalf("%s is sent as %s (error: %v)", body, sent, err)
		}
		for _, f := range request.Fields(p.Request) {
			sent, err := manifest.Expand(request.WithFresh(p.Request, f).Body, manifest.Addresses{Order: "o1"})
			if err != nil || !json.Valid([]byte(sent)) || strings.Count(sent, `"o1`) != 1 {
				t.Fatalf("with %s, %s is sent as %s (error: %v)", f.Name, body, sent, err)
			}
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, c := range readable {
		f.Add(c[0])
	}
	f.Add(`curl localhost -F 'a="b";type=c' -F d=@note.txt -F 'e={"f":"g"}'`)
	f.Fuzz(func(t *testing.T, text string) {
		if argv, _, err := request.SplitCommand(text); err == nil && len(argv) == 0 {
			t.Error("the command has no words")
		}
		if p, err := parse(text); err == nil {
			if p.Request.Kind() == "" {
				t.Errorf("the request has no kind: %+v", p)
			}
			request.WithFresh(p.Request, request.Fields(p.Request)...)
		}
	})
}

func TestANumberNamesTheOrder(t *testing.T) {
	if p, err := parse(`POST /orders {"no":{{.Number}}}`); err != nil || !request.NamesOrder(p.Request) {
		t.Errorf("%+v does not name the order (%v)", p.Request, err)
	}
}

func TestSavedValuesReplaceTheirNames(t *testing.T) {
	p, err := parse(`POST /o/$ID {"a":{{json .Saved.ID2}}}`)
	r := request.WithSaved(p.Request, map[string]string{"ID": "1", "ID2": `$1"`})
	if err != nil || r.HTTP != `POST /o/{{"1"}}` || r.Body != `{"a":{{json "$1\""}}}` {
		t.Errorf("the request is %+v (%v)", r, err)
	}
}
