//go:build whole

package harness

import (
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// A target says what it speaks to, and a broker by URL is what it is.
func TestBrokerOfAnotherKind(t *testing.T) {
	s := borrow(t)
	given, err := begin(t.Context(), Options{Broker: directBroker(s)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := given.Close(); err != nil {
			t.Error(err)
		}
	}()
	target := find(t, "polling").Target
	target.Broker = targets.Broker{Kind: "rabbitmq"}
	_, err = given.Run(t.Context(), target, Options{Out: t.TempDir()})
	if _, ok := errors.AsType[*InputError](err); !ok {
		t.Errorf("got %v", err)
	}
}
