//go:build containers

package natsbroker

import (
	"cmp"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
)

func TestContainerNATS(t *testing.T) {
	o := options(t)
	var err error
	if o.Engine, err = engine.Connect(t.Context(), engine.Options{RunID: "natstest"}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := o.Engine.Close(); err != nil {
			t.Error(err)
		}
	}()
	o.RoleCommand, o.Image = nil, cmp.Or(os.Getenv("OUTBOXTEST_TEST_NATS_IMAGE"), "nats:2")
	n, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Run("streams", func(t *testing.T) { testStreams(t, n) })
	t.Run("consumers", func(t *testing.T) { testConsumers(t, n) })
	t.Run("hasten", func(t *testing.T) { testHasten(t, n) })
	if list, err := n.UnproxiedConnections(t.Context(), nil); err != nil || len(list) > 0 {
		t.Errorf("got %q, %v", list, err)
	}
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}
