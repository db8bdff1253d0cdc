package target

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const graphQLErrors = `{"data":null,"errors":[{"message":"sold out"}]}`

func TestTheBodyDecidesWhetherARequestHasWorked(t *testing.T) {
	for _, c := range []struct {
		success, body string
		want          properties.Outcome
	}{
		{"", graphQLErrors, properties.Failed},
		{"", `{"jsonrpc":"2.0","id":1,"error":{"code":-32603}}`, properties.Failed},
		{"", `{"jsonrpc":"2.0","id":1,"result":{"order":7},"error":null}`, properties.OK},
		{"", `{"id":1,"error":"no mail was sent"}`, properties.OK},
		{"status", graphQLErrors, properties.OK},
		{"", `{"data":{"id":1},"errors":[]}`, properties.OK},
		{"", `{"id":1,"errors":[{"message":"no mail was sent"}]}`, properties.OK},
		{"body:$.ok == true", `{"ok":true}`, properties.OK},
		{"body:$.ok == true", `{"ok":false}`, properties.Failed},
		{"body:$.ok == true", `<html>`, properties.Unknown},
		{"body:$.data.id and body:$.code != 7", `{"data":{"id":1},"errors":[{"message":"late"}]}`, properties.OK},
		{"body:$.data.id and body:$.code != 7", `{"data":{"id":null}}`, properties.Failed},
	} {
		app := targets.App{Place: []targets.Request{{HTTP: "POST /orders", Success: c.success}}}
		a := driverFor(t, &shop{answer: status(200, c.body)}, app).must(t, history.OpPlace, "o1")
		if a.Outcome != c.want || a.Status != "HTTP 200" || !strings.HasSuffix(a.BodyExcerpt+a.Reason, c.body) || (a.TargetError == nil) != (c.want == properties.OK) {
			t.Errorf("%s with success %q: got %+v, want %s", c.body, c.success, a, c.want)
		}
	}
}

func TestErrorsThatTheManifestExpectsAreNoFailure(t *testing.T) {
	app := targets.App{Place: []targets.Request{{HTTP: "POST /orders", Accepted: []int{409}}}, AbortBy: []targets.Request{plain}}
	for op, code := range map[string]int{history.OpPlace: 409, history.OpAbort: 200} {
		if a := driverFor(t, &shop{answer: status(code, graphQLErrors)}, app).must(t, op, "o1"); a.Outcome != properties.OK {
			t.Errorf("%s: got %+v", op, a)
		}
	}
}

func TestTheExcerptOfAnAnswerHasNoSecrets(t *testing.T) {
	app := targets.App{Place: []targets.Request{{HTTP: "POST /orders", Headers: map[string]string{"Authorization": "Basic bWU6cHc="}}}}
	for body, want := range map[string]string{
		`{"id": 7, "note": "tea"}`:                    `{"id": 7, "note": "tea"}`,
		`{"accessToken": "a\"b", "id": 7}`:            `{"accessToken": "***", "id": 7}`,
		`{"user":"{\"password\":\"pw\"}"}`:            `{"user":"{\"password\":\"***\"}"}`,
		`/pay?api_key=abc&order=7`:                    `/pay?api_key=***&order=7`,
		`s3cret, bWU6cHc= and eyJhbGc.eyJzdWI.c2ln`:   `***, *** and ***`,
		`{"secret":"` + strings.Repeat("x", 9000):     `{"secret":"***`,
		strings.Repeat("x ", maxBodyExcerptBytes/2+9): strings.Repeat("x ", maxBodyExcerptBytes/2) + "...",
	} {
		if a := driverFor(t, &shop{answer: status(201, body)}, app).must(t, history.OpPlace, "o1"); a.BodyExcerpt != want {
			t.Errorf("got %s, want %s", a.BodyExcerpt, want)
		}
	}
}
