package httpwire

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/wiretest"
)

const ok = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"

func request(methodAndURL, body string) string {
	return fmt.Sprintf("%s HTTP/1.1\r\nHost: a.test\r\nContent-Length: %d\r\n\r\n%s", methodAndURL, len(body), body)
}

func inChunks(headers, body string) string {
	return fmt.Sprintf("POST /hooks HTTP/1.1\r\n%sTransfer-Encoding: chunked\r\n\r\n1\r\n%s\r\n%x\r\n%s\r\n0\r\n\r\n", headers, body[:1], len(body)-1, body[1:])
}

// describe decodes what the client and the server send in turn, and returns a line for each request and reply.
func describe(c *Conversation, turns ...string) (lines []string, err error) {
	for i, text := range turns {
		for dir, p := frame.Direction(i%2), []byte(text); len(p) > 0; {
			n, err := c.Split(dir, p)
			if err != nil || n == 0 || n > len(p) {
				return append(lines, "incomplete"), err
			}
			events, err := c.Read(dir, p[:min(n, frame.MaxRead)])
			if err != nil {
				return lines, err
			}
			for _, e := range events {
				switch m := e.Message; {
				case m != nil:
					lines = append(lines, fmt.Sprintf("%s %s?%s %s", e.Label, m.Subject, m.Key, m.Data))
				case e.Kind == frame.Request:
					lines = append(lines, e.Label)
				case e.Kind == frame.Reply:
					lines = append(lines, fmt.Sprintf("#%d stored=%t %s", e.Exchange, e.ChangedRows, e.Error))
				}
			}
			p = p[n:]
		}
	}
	return lines, nil
}

func TestRequestsAndTheirAnswers(t *testing.T) {
	for name, c := range map[string]struct{ paths, turns, want []string }{
		"a webhook":          {nil, []string{request("POST /hooks?a=1", "x"), ok}, []string{"publish /hooks?a=1 x", "#1 stored=true "}},
		"a change of state":  {nil, []string{request("DELETE /orders/o1", ""), "HTTP/1.1 204 No Content\r\n\r\n"}, []string{"publish /orders/o1? ", "#1 stored=true "}},
		"through HTTP_PROXY": {nil, []string{request("PUT http://a.test", "x")}, []string{"publish /? x"}},
		"a health check":     {nil, []string{request("GET /health", ""), ok}, []string{"api get", "#1 stored=false "}},
		"another path":       {[]string{"/hooks/*"}, []string{request("POST /token", "x") + request("POST /hooks/a/b", "y")}, []string{"api post", "publish /hooks/a/b? y"}},
		"a redirect":         {nil, []string{request("POST /", "x"), "HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n"}, []string{"publish /? x", "#1 stored=false 302: Found"}},
		"chunks":             {nil, []string{inChunks("", "abc"), "HTTP/1.1 100 Continue\r\n\r\n" + ok}, []string{"publish /hooks? abc", "#1 stored=true "}},
		"a long body":        {nil, []string{request("POST /", strings.Repeat("x", frame.MaxRead)), ok}, []string{"publish", "#1 stored=true "}},
		"HEAD has no body": {
			nil, []string{request("HEAD /", "") + request("POST /", "x"), strings.TrimSuffix(ok, "{}") + ok},
			[]string{"api head", "publish /? x", "#1 stored=false ", "#2 stored=true "},
		},
	} {
		if got, err := describe(New(c.paths), c.turns...); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestOtherProtocolsAreNamedWithTheFix(t *testing.T) {
	for text, want := range map[string]string{
		"\x16\x03\x01\x02\x00":                "uses TLS",
		"CONNECT a.test:443 HTTP/1.1\r\n\r\n": "not as its proxy",
		"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n":    "let the client use HTTP/1.1",
	} {
		if _, err := describe(New(nil), text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestOnlyARefusedRequestGetsTheHeader(t *testing.T) {
	d := &wiretest.Driver{Codec: New(nil)}
	for _, c := range []struct{ request, with string }{
		{request("POST /", "!503"), "503"},
		{request("POST /", "x"), ""},
		{inChunks("", "!slow"), "slow"},
		{inChunks("Expect: 100-continue\r\n", "!503"), "503"},
		{request("POST /", "!nack"), ""},
	} {
		want := strings.Replace(c.request, "Expect: 100-continue\r\n", "", 1)
		if c.with != "" {
			want = strings.Replace(want, "\r\n", "\r\n"+RefusalHeader+": "+c.with+"\r\n", 1)
		}
		if err := d.Send(frame.FromClient, []byte(c.request)); err != nil {
			t.Fatal(err)
		}
		if got := d.Take(frame.FromClient); got != want {
			t.Errorf("the endpoint gets %q, want %q", got, want)
		}
	}
	if len(d.WhyNotRefused) != 1 {
		t.Errorf("want one reason: %q", d.WhyNotRefused)
	}
}

func FuzzConversation(f *testing.F) {
	f.Add(request("POST /hooks", "!429")+request("HEAD /", ""), ok+ok)
	f.Add(inChunks("", "!slow"), "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 500 A\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\nA: b\r\n\r\n")
	f.Add("POST /hooks HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n!503"+request("GET /", ""), ok+ok)
	f.Fuzz(func(t *testing.T, requests, responses string) {
		d := &wiretest.Driver{Codec: New([]string{"/hooks*"})}
		if d.Send(frame.FromClient, []byte(requests)) == nil {
			_ = d.Send(frame.FromServer, []byte(responses)) // an error is fine, and a panic is not
		}
		if got := d.Take(frame.FromClient); !strings.Contains(requests, "!") && !strings.Contains(requests, "100-") && !strings.HasPrefix(requests, got) {
			t.Errorf("nothing was refused, and the endpoint gets %q", got)
		}
	})
}
