package natswire

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestALibraryHasHeartbeats(t *testing.T) {
	for options, want := range map[string]bool{`{"lang":"python3","version":"2.9.0"}`: true, `{"verbose":false}`: false} {
		c := New()
		if _, err := c.Read(frame.FromClient, []byte("CONNECT "+options+"\r\n")); err != nil || c.Heartbeats() != want {
			t.Errorf("%s: %v, %v", options, c.Heartbeats(), err)
		}
	}
}
