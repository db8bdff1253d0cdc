//go:build whole

package e2e

import (
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/targets"
)

// A target for one kind of broker cannot run against the URL of another kind.
func TestBrokerOfAnotherKind(t *testing.T) {
	s := borrowSession(t)
	given, err := openSession(t.Context(), session.Options{Broker: directBroker(s)})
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
	_, err = given.Run(t.Context(), target, harness.Options{Out: t.TempDir()})
	if _, ok := errors.AsType[*harness.InputError](err); !ok {
		t.Errorf("got %v", err)
	}
}

// On NATS, a relay may publish before the stream exists.
func TestPublishingBeforeTheStreamExists(t *testing.T) {
	testUnroutable(t, borrowSession(t), "api stream.create")
}
