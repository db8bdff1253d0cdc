//go:build containers

package redisbroker

import (
	"cmp"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestContainerRedis(t *testing.T) {
	e, err := engine.Connect(t.Context(), engine.Options{RunID: "redistest"})
	check(t, err)
	t.Cleanup(func() { check(t, e.Close()) })
	image := cmp.Or(os.Getenv("OUTBOXTEST_TEST_REDIS_IMAGE"), brokers.Of(brokers.Redis).DefaultImage)
	testRestarts(t, startServer(t, server.Options{Engine: e, Image: image}))
}
