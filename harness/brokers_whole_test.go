//go:build whole

package harness

import (
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// A target for one kind of broker cannot run against the URL of another kind.
func TestBrokerOfAnotherKind(t *testing.T) {
	s := borrowSession(t)
	given, err := openSession(t.Context(), Options{Broker: directBroker(s)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := given.Close(); err != nil {
			t.Error(err)
		}
	}()
	target := findBuiltin(t, "polling").Target
	target.Broker = targets.Broker{Kind: "rabbitmq"}
	_, err = given.Run(t.Context(), target, Options{Out: t.TempDir()})
	if _, ok := errors.AsType[*InputError](err); !ok {
		t.Errorf("got %v", err)
	}
}
