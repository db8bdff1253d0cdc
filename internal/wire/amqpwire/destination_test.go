package amqpwire

import (
	"bytes"
	"testing"
)

// contentHeader returns the header frame of a message of one byte.
func contentHeader(properties string) []byte {
	return []byte(write(2, 1, "\x00\x3c\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01"+properties))
}

func longText(s string) string { return string(appendLongBytes(nil, []byte(s))) }

func FuzzWithBlindCopy(f *testing.F) {
	const contentType, persistent, bcc = "\x04json", "\x02", "\x03BCCA"
	ours, theirs, header := "S"+longText("q"), "S"+longText("audit"), "\x02idS"+longText("e1")
	for before, after := range map[string]string{
		"\x00\x00": "\x20\x00" + longText(bcc+longText(ours)),
		"\xb0\x00" + contentType + longText(header) + persistent: "\xb0\x00" + contentType + longText(header+bcc+longText(ours)) + persistent,
		"\x20\x00" + longText(bcc+longText(theirs)+header):       "\x20\x00" + longText(header+bcc+longText(theirs+ours)),
		"\x20\x00" + longText("\x09cut"):                         "\x20\x00" + longText("\x09cut"),
	} {
		if got, want := withBlindCopy(contentHeader(before), "q"), contentHeader(after); !bytes.Equal(got, want) {
			f.Errorf("the properties %q give the frame %q, want %q", before, got, want)
		}
		f.Add([]byte(before))
	}
	f.Fuzz(func(t *testing.T, properties []byte) {
		withBlindCopy(properties, "q") // arbitrary bytes must not cause a panic
		before := contentHeader(string(properties))
		after := withBlindCopy(before, "q")
		if !bytes.Equal(before, contentHeader(string(properties))) {
			t.Error("the client's frame was changed in place")
		}
		if p, err := parseFrame(after); !bytes.Equal(after, before) && (err != nil || len(p.payload) != p.payloadSize || !bytes.Contains(p.payload, []byte(ours))) {
			t.Errorf("%q became %q: %v", before, after, err)
		}
	})
}
