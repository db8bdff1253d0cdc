//go:build containers

package kafkabroker

import (
	"cmp"
	"errors"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
)

func TestContainerKafka(t *testing.T) {
	o := options(t)
	var err error
	if o.Engine, err = engine.Connect(t.Context(), engine.Options{RunID: "kafkatest"}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := o.Engine.Close(); err != nil {
			t.Error(err)
		}
	}()
	o.Image = cmp.Or(os.Getenv("OUTBOXTEST_TEST_KAFKA_IMAGE"), "apache/kafka:4.1.1")
	k, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("Kafka %s at %s", k.Version(), k.Addr())
	t.Run("log", func(t *testing.T) { testLog(t, k) })
	if err := errors.Join(k.Kill(), k.Restart(t.Context()), k.Check(), k.Close()); err != nil {
		t.Error(err)
	}
}
