//go:build containers

package rabbitbroker

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func TestContainerRabbitMQ(t *testing.T) {
	o := options(t)
	var err error
	if o.Engine, err = engine.Connect(t.Context(), engine.Options{RunID: "rabbittest"}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := o.Engine.Close(); err != nil {
			t.Error(err)
		}
	}()
	o.Image = cmp.Or(os.Getenv("OUTBOXTEST_TEST_RABBITMQ_IMAGE"), "rabbitmq:3.13")
	r, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Run("log", func(t *testing.T) { testLog(t, r) })
	t.Run("consumers", func(t *testing.T) { testConsumers(t, r) })
	t.Run("strangers", func(t *testing.T) { testStrangers(t, r) })
	t.Run("crash", func(t *testing.T) { testContainedCrash(t, r) })
	if err := errors.Join(r.Check(), r.Close()); err != nil {
		t.Error(err)
	}
}

// testContainedCrash kills the server while somebody tries to publish all the time.
func testContainedCrash(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	publish(t, client(t, s), "events", "", "before")
	addr := r.Addr()
	if err := r.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := r.Check(); err == nil || !strings.Contains(err.Error(), "the container of rabbitmq was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	early := make(chan error, 1)
	go func() { early <- insist(t, s, "early") }()
	if err := errors.Join(r.Restart(t.Context()), <-early); err != nil {
		t.Fatal(err)
	}
	publish(t, client(t, s), "events", "", "after")
	log := logOf(t, s, 0)
	if !slices.Equal(dataOf(log.Messages), []string{"before", "early", "after"}) || r.Addr() != addr {
		t.Errorf("after the crash: %q at %s", dataOf(log.Messages), r.Addr())
	}
}
