package grpcwire

import (
	"bytes"
	"io"
	"testing"
)

func FuzzARequestLosesNoByte(f *testing.F) {
	for _, seed := range []string{"", "\x00\x00\x00\x00\x02ab", "\x00\x00\x00\x00\x01a\x00\x00\x00\x00\x00", "\x00\x00\x00\x00\x09a", "\x00\xff\xff\xff\xff"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		got, stream, err := ReadRequest(bytes.NewReader(body))
		if stream != nil {
			got, err = io.ReadAll(stream)
		}
		if err == nil && !bytes.Equal(got, body) {
			t.Errorf("got %q", got)
		}
	})
}
