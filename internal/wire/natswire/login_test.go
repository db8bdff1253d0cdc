package natswire

import (
	"bytes"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestLogin(t *testing.T) {
	for _, c := range []struct{ name, says, passes string }{
		{"without credentials", "CONNECT {\"verbose\":false}\r\nPING\r\n", "CONNECT {\"pass\":\"p\\\"\",\"user\":\"u\",\"verbose\":false}\r\nPING\r\n"},
		{"with empty ones", "connect {\"user\":\"\",\"pass\":null}\r\n", "CONNECT {\"pass\":\"p\\\"\",\"user\":\"u\"}\r\n"},
		{"with its own", "CONNECT {\"user\":\"me\",\"pass\":\"wrong\"}\r\nPING\r\n", "CONNECT {\"user\":\"me\",\"pass\":\"wrong\"}\r\nPING\r\n"},
		{"with a token", "CONNECT {\"auth_token\":\"t\"}\r\n", "CONNECT {\"auth_token\":\"t\"}\r\n"},
		{"options that cannot be read", "CONNECT {\r\nPING\r\n", "CONNECT {\r\nPING\r\n"},
		{"something else first", "PING\r\nCONNECT {}\r\n", "PING\r\nCONNECT {}\r\n"},
		{"no NATS at all", "GET / HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\n\r\n"},
		{"a line that does not end", "CONNECT {\"verb", "CONNECT {\"verb"},
		{"a verb that does not end", "CON", "CON"},
	} {
		for _, size := range []int{1, 3, len(c.says)} {
			l := NewCredentialInjector("u", `p"`)
			var passed []byte
			for p := []byte(c.says); len(p) > 0; p = p[min(size, len(p)):] {
				passed = append(passed, l.Rewrite(frame.FromClient, p[:min(size, len(p))])...)
			}
			passed = append(passed, l.Rest(frame.FromClient)...)
			if string(passed) != c.passes {
				t.Errorf("%s, in pieces of %d: %q passes, want %q", c.name, size, passed, c.passes)
			}
		}
	}
	if l, p := NewCredentialInjector("u", "p"), []byte("INFO {}\r\n"); !bytes.Equal(l.Rewrite(frame.FromServer, p), p) || l.Rest(frame.FromServer) != nil {
		t.Error("it changes what the server says")
	}
}

// FuzzLogin: a client's bytes are changed in its first line or not at all, however they
// arrive.
func FuzzLogin(f *testing.F) {
	f.Add([]byte("CONNECT {\"verbose\":false}\r\nPUB a 1\r\nx\r\n"), 3)
	f.Add([]byte("CONNECT {\"user\":\"a\"}\r\n"), 100)
	f.Add([]byte{0x16, 3, 1}, 1)
	f.Fuzz(func(t *testing.T, says []byte, size int) {
		size = max(1, size)
		pass := func(size int) []byte {
			l := NewCredentialInjector("u", "p")
			var passed []byte
			for p := says; len(p) > 0; p = p[min(size, len(p)):] {
				passed = append(passed, l.Rewrite(frame.FromClient, p[:min(size, len(p))])...)
			}
			return append(passed, l.Rest(frame.FromClient)...)
		}
		whole := pass(max(1, len(says)))
		if pieces := pass(size); !bytes.Equal(whole, pieces) {
			t.Fatalf("%q passes whole, %q in pieces", whole, pieces)
		}
		_, behind, _ := bytes.Cut(says, []byte("\n"))
		if !bytes.Equal(whole, says) && !bytes.HasSuffix(whole, behind) {
			t.Fatalf("%q became %q", says, whole)
		}
	})
}
