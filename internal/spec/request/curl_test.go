package request_test

import (
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

func TestADollarInSingleQuotesIsTextWithoutAnEarlierAnswer(t *testing.T) {
	const text = `curl '$BASE/o?$top=1' -H "A: it's $B" -H $'C: \'$c' -d '{"price":"$USD ${x}","n":$RANDOM}'`
	p, err := request.Parse(text, request.Options{})
	if want := `0 | POST /o?$top=1 | [A:it's {{.Saved.B}} C:'$c] | {"price":"$USD ${x}","n":{{.Number}}} | [B]`; err != nil || summary(p) != want {
		t.Errorf("got  %s (error: %v)\nwant %s", summary(p), err, want)
	}
	if p, _ = parse(text); !slices.Equal(p.QuotedNames, []string{"top", "c", "USD", "x"}) || !strings.Contains(p.Request.Body, ".Saved.USD") {
		t.Errorf("after an answer: %+v", p)
	}
}

func TestAFormIsSentAsCurlSendsIt(t *testing.T) {
	p, err := parse(`curl --location localhost/o -H 'content-type: multipart/form-data' --form 'ref="a;\"b\""' -F 'meta={"note":"n"};type=application/json' ` +
		`-F 'doc=@"note.txt";type=text/csv' -F 'kind=<note.txt' --form-string 'status=@x'`)
	if err != nil {
		t.Fatal(err)
	}
	describe := func(r manifest.Request) (parts []string) {
		call, _ := manifest.NewCall(r, manifest.Addresses{Order: "o1"})
		_, parameters, _ := mime.ParseMediaType(call.Headers["Content-Type"])
		for reader := multipart.NewReader(strings.NewReader(call.Body), parameters["boundary"]); ; {
			part, err := reader.NextPart()
			if err != nil {
				return append(parts, call.Method, err.Error())
			}
			content, _ := io.ReadAll(part)
			parts = append(parts, fmt.Sprintf("%s(%s %s)=%s", part.FormName(), part.FileName(), part.Header.Get("Content-Type"), content))
		}
	}
	const rest = ` doc(note.txt text/csv)=x y kind( )=x y status( )=@x POST EOF]`
	if got := fmt.Sprint(describe(p.Request)); got != `[ref( )=a;"b" meta( application/json)={"note":"n"}`+rest || len(p.Request.Headers) != 2 {
		t.Errorf("the form is %s, with %v", got, p.Request.Headers)
	}
	if got := fmt.Sprint(describe(request.WithFresh(p.Request, request.Fields(p.Request)[:2]...))); got != `[ref( )=o1 meta( application/json)={"note":"o1"}`+rest {
		t.Errorf("with fresh values, the form is %s", got)
	}
}

func TestTheHeadersAreThoseThatCurlSends(t *testing.T) {
	for text, want := range map[string]string{
		`curl localhost:81/o`:                        "map[Host:localhost:{{.Port}}]",
		`POST http://localhost:81/o`:                 "map[Host:localhost:{{.Port}}]",
		`curl localhost:81 -H 'host: a.test'`:        "map[host:a.test]",
		`curl localhost:81 -e http://localhost:81`:   "map[Host:localhost:81 Referer:http://localhost:81]",
		`curl 127.0.0.1:81 -H 'a;' -H 'b: c;' -H d:`: "map[a: b:c;]",
		`curl $BASE/o`:                               "map[]",
		`grpcurl localhost:81 a.B/C`:                 "map[]",
	} {
		if p, err := parse(text); err != nil || fmt.Sprint(p.Request.Headers) != want {
			t.Errorf("%s: got %v (error: %v), want %s", text, p.Request.Headers, err, want)
		}
	}
}

func TestARequestSurvivesItsCurlCommand(t *testing.T) {
	r := manifest.Request{HTTP: "PUT /a/{{.Saved.a_id}}?b=1&c=2", Body: `{"note":"it's $5","n":{{.Saved.n}}}`, Headers: map[string]string{"Authorization": "Bearer {{.Saved.token}}"}}
	p, err := request.Parse(request.AsCurl(r, 3000), request.Options{HasEarlierAnswers: true})
	if got, want := fmt.Sprint(p.Port, p.Request.HTTP, p.Request.Body, p.Request.Headers["Authorization"]), fmt.Sprint(3000, r.HTTP, r.Body, r.Headers["Authorization"]); err != nil || got != want {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}

func TestAnIdempotencyKeyGetsNoShorter(t *testing.T) {
	for key, want := range map[string]string{"k1": "{{.Order}}", "purchase-001": "purchase-001-{{.Order}}"} {
		r := manifest.Request{HTTP: "POST /orders", Headers: map[string]string{"Idempotency-Key": key}}
		if got := request.WithFresh(r, request.Fields(r)...).Headers["Idempotency-Key"]; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
