package natswire

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const clustered = `INFO {"client_id":1,"connect_urls":["b:4222"],"ws_connect_urls":["b:80"]} ` + "\r\n"

// heard is what a client gets of what a server says in pieces of a size.
func heard(r frame.Rewriter, says string, size int) string {
	var passed []byte
	for piece := range slices.Chunk([]byte(says), max(1, size)) {
		passed = append(passed, r.Rewrite(frame.FromServer, piece)...)
	}
	return string(append(passed, r.Rest(frame.FromServer)...))
}

func TestAClustersAddressesAreLeftOut(t *testing.T) {
	const alone = `INFO {"client_id":1}` + "\r\n"
	payload := data("MSG a 1", "", "\r\n"+clustered)
	for says, want := range map[string]string{
		clustered + "PONG\r\n" + payload + clustered + "PI": alone + "PONG\r\n" + payload + alone + "PI",
		"\x16" + clustered: "\x16" + clustered,
	} {
		for _, size := range []int{1, 7, len(says)} {
			for _, r := range []frame.Rewriter{New(), NewCredentialInjector("u", "p")} {
				if got := heard(r, says, size); got != want {
					t.Errorf("%T in pieces of %d: %q, want %q", r, size, got, want)
				}
			}
		}
	}
}

func FuzzCluster(f *testing.F) {
	f.Add(clustered+data("MSG a 1", "", "x")+clustered, 3)
	f.Add("INFO {}\r\n"+data("HMSG a 1", "NATS/1.0 503\r\n\r\n", "")+"PING", 1)
	f.Fuzz(func(t *testing.T, says string, size int) {
		whole := heard(New(), says, len(says))
		if pieces := heard(New(), says, size); pieces != whole || whole != says && !strings.Contains(says, "connect_urls") {
			t.Fatalf("%q passes as %q, and in pieces as %q", says, whole, pieces)
		}
	})
}
