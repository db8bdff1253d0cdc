package pgwire

import (
	"bytes"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// FuzzRefusals refuses the requests of an arbitrary conversation that the bits of a number choose. Whatever the two
// sides send, the codec must leave their bytes alone, and put only whole messages in their place.
func FuzzRefusals(f *testing.F) {
	script := func(parts ...any) (s []byte) {
		for _, part := range parts {
			switch part := part.(type) {
			case []pgproto3.FrontendMessage:
				for _, m := range part {
					b, _ := m.Encode(nil)
					s = piece(s, frame.FromClient, b)
				}
			case pgproto3.BackendMessage:
				b, _ := part.Encode(nil)
				s = piece(s, frame.FromServer, b)
			}
		}
		return s
	}
	standInError := &pgproto3.ErrorResponse{Severity: "ERROR", Code: "34000", Message: missingName}
	f.Add(script(pipeline("begin", "commit"), parsed, bound, done("BEGIN"), parsed, bound, parsed, bound, done("ROLLBACK"), &pgproto3.CloseComplete{}, standInError, idle), uint8(2), uint8(0))
	f.Add(script([]pgproto3.FrontendMessage{ask("set a = ';';; commit; begin")}, done("SET"), done("ROLLBACK"), standInError, idle), uint8(1), uint8(0))
	f.Add(script(pipeline("select 1 for update", "delete from t"), parsed, bound, standInError, failed), uint8(3), uint8(1))
	f.Add(script(pipeline("update t set a = 1"), &pgproto3.ErrorResponse{Severity: "FATAL", Code: "08P01"}), uint8(1), uint8(2))
	f.Add(append(piece(nil, frame.FromClient, untyped(3<<16, "user\x00u\x00\x00")), script(broken)...), uint8(1), uint8(3))
	f.Fuzz(func(t *testing.T, script []byte, chosen, code uint8) {
		c, with := New(), []string{"40001", "25006", "57P01", "53300"}[code%4]
		var buffers [2][]byte
		for len(script) > 0 {
			dir, n := frame.Direction(script[0]&1), min(int(script[0]>>1), len(script)-1)
			buffers[dir], script = append(buffers[dir], script[1:1+n]...), script[1+n:]
			for {
				n, err := c.Split(dir, buffers[dir])
				if err != nil {
					return
				}
				if n == 0 || n > len(buffers[dir]) {
					break
				}
				original := buffers[dir][:n:n]
				if buffers[dir] = buffers[dir][n:]; !passFrame(t, c, dir, original, with, chosen) {
					return
				}
			}
		}
	})
}

// passFrame takes one frame through the codec as the proxy does. It returns false if the codec cannot decode it.
func passFrame(t *testing.T, c *Conversation, dir frame.Direction, original []byte, with string, chosen uint8) bool {
	f := bytes.Clone(original)
	if dir == frame.FromClient {
		events, err := c.Read(dir, f)
		if err != nil {
			return false
		}
		if e := events[0]; e.Kind != frame.Part && (c.IsInScope(e, with, "commit") || chosen>>((e.Exchange-1)%8)&1 != 0) {
			_ = c.Refuse(e, frame.Refusal{With: with})
		}
	}
	edited := bytes.Clone(c.Edit(dir, f))
	if !bytes.Equal(f, original) {
		t.Fatalf("Edit has changed its input %q to %q", original, f)
	}
	clear(f) // nothing may be kept
	if dir == frame.FromClient && (bytes.Equal(edited, original) || len(edited) == len(original) && original[0] == 0) {
		return true
	}
	for rest := edited; len(rest) > 0; {
		n, err := typedMessageLength(rest)
		if len(original) == 1 { // the answer to an SSLRequest
			n = 1
		}
		if err != nil || n == 0 || n > len(rest) {
			t.Fatalf("%q became %q, which is no series of whole messages", original, edited)
		}
		if dir == frame.FromServer {
			if _, err := c.Read(dir, rest[:n]); err != nil {
				return false
			}
		}
		rest = rest[n:]
	}
	return true
}
