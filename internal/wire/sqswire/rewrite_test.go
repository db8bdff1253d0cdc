package sqswire

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// A client is told the proxy's address wherever it is told the URL of a queue, and
// nothing else is changed.
func TestRewrite(t *testing.T) {
	const here, there = "http://" + proxy + "/0/orders", "https://sqs.example:9324/0/orders"
	for name, c := range map[string]struct{ before, after string }{
		"JSON": {answer(200, `{"QueueUrl":"`+there+`"}`).text, answer(200, `{"QueueUrl":"`+here+`"}`).text},
		"a list, with what we do not know": {
			answer(200, `{"NextToken":"x","QueueUrls":["`+there+`","`+there+`2"]}`).text, answer(200, `{"NextToken":"x","QueueUrls":["`+here+`","`+here+`2"]}`).text,
		},
		"sources of dead letters": {answer(200, `{"queueUrls":["`+there+`"]}`).text, answer(200, `{"queueUrls":["`+here+`"]}`).text},
		"XML": {
			answer(200, `<?xml version="1.0"?><ListQueuesResponse><QueueUrl>`+there+`</QueueUrl><QueueUrl>`+there+`2</QueueUrl></ListQueuesResponse>`).text,
			answer(200, `<?xml version="1.0"?><ListQueuesResponse><QueueUrl>`+here+`</QueueUrl><QueueUrl>`+here+`2</QueueUrl></ListQueuesResponse>`).text,
		},
		"in chunks": {chunked("HTTP/1.1 200 OK\r\nServer: x", `{"Queue`, `Url":"`+there+`"}`), sized("HTTP/1.1 200 OK\r\nServer: x", `{"QueueUrl":"`+here+`"}`)},
		"with sums of the body": {
			sized("HTTP/1.1 200 OK\r\nx-amz-crc32: 1\r\ncontent-md5: x\r\nServer: x", `{"QueueUrl":"`+there+`"}`),
			// By Python's zlib.crc32 and hashlib.md5.
			sized("HTTP/1.1 200 OK\r\nX-Amz-Crc32: 3877026021\r\nContent-MD5: WXs8Aru86488ikReG4VFdg==\r\nServer: x", `{"QueueUrl":"`+here+`"}`),
		},
		"the proxy's already":   {answer(200, `{"QueueUrl":  "`+here+`"}`).text, ""},
		"in a message":          {answer(200, `{"Messages":[{"Body":"{\"QueueUrl\":\"`+there+`\"}"}]}`).text, ""},
		"in a message, in XML":  {answer(200, `<ReceiveMessageResponse><Body><QueueUrl>`+there+`</QueueUrl></Body></ReceiveMessageResponse>`).text, ""},
		"packed":                {sized("HTTP/1.1 200 OK\r\nContent-Encoding: x", `{"QueueUrl":"`+there+`"}`), ""},
		"no URL":                {answer(200, `{"QueueUrl":"orders","QueueUrls":7}`).text, ""},
		"long":                  {answer(200, `{"QueueUrl":"`+there+`","x":"`+strings.Repeat("x", maxBufferedResponseBytes)+`"}`).text, ""},
		"long chunks":           {chunked("HTTP/1.1 200 OK", `{"QueueUrl":"`+there+`","x":"`, strings.Repeat("x", maxBufferedResponseBytes), `"}`), ""},
		"no HTTP":               {"hello\r\n\r\n" + there, ""},
		"a response that stops": {answer(200, `{"QueueUrl":"`+there+`"}`).text[:60], ""},
	} {
		t.Run(name, func(t *testing.T) {
			if c.after == "" {
				c.after = c.before
			}
			for _, size := range []int{len(c.before), 7, 1} {
				if size < len(c.before)/1000 {
					continue // of a long one every piece is as every other
				}
				talk := New()
				talk.SetProxyAddress(proxy)
				var got []byte
				for rest := []byte(c.before); len(rest) > 0; {
					n := min(size, len(rest))
					got = append(got, talk.Rewrite(frame.FromServer, rest[:n:n])...)
					rest = rest[n:]
				}
				if got = append(got, talk.Rest(frame.FromServer)...); string(got) != c.after {
					t.Errorf("in pieces of %d got\n%.500q\nwant\n%.500q", size, got, c.after)
				}
			}
		})
	}
}

// Once a client cannot be followed its responses pass as they come.
func TestRewriteIsLost(t *testing.T) {
	c := New()
	c.SetProxyAddress(proxy)
	if _, err := c.Read(frame.FromClient, []byte("HEAD / HTTP/1.1\r\n\r\n")); err == nil {
		t.Fatal("HEAD can be followed")
	}
	// Its response has a length and no body.
	const text = "HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\n"
	if got := c.Rewrite(frame.FromServer, []byte(text)); string(got) != text {
		t.Errorf("%q passes of %q", got, text)
	}
}
