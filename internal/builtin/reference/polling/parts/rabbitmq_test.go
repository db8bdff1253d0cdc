package parts

import (
	"context"
	"errors"
	"testing"
)

// A round that was spent on connecting leaves the session to the next one.
func TestASessionOutlivesTheRoundThatMadeIt(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	session := &rabbitSession{}
	c := &rabbitClient{session: session}
	if err := c.publish(over, "e1", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if c.session != session {
		t.Error("the session was dropped")
	}
}
