package isolate

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

type scriptedClient struct {
	stream
	sends io.Reader
}

func (c scriptedClient) Read(p []byte) (int, error) { return c.sends.Read(p) }

func TestOnlyAnHTTPWriteMakesASideServiceAMock(t *testing.T) {
	const lookup = "GET /keys HTTP/1.1\r\n\r\n"
	for second, want := range map[string]bool{"POST /labels HTTP/1.1\r\n\r\n": true, lookup: false, "DELETE key\r\n": false} {
		got, sends := false, io.MultiReader(strings.NewReader(lookup), iotest.DataErrReader(strings.NewReader(second)))
		passed, err := io.ReadAll(&writeSpotter{stream: scriptedClient{sends: sends}, onWrite: func() { got = true }})
		if got != want || err != nil || string(passed) != lookup+second {
			t.Errorf("%q: a write was seen: %v, and %q has passed (%v)", second, got, passed, err)
		}
	}
}
