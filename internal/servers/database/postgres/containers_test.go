//go:build containers

package postgres

import (
	"cmp"
	"context"
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// A server in a container must behave like one on this machine.
func TestContainerPostgres(t *testing.T) {
	e, err := engine.Connect(t.Context(), engine.Options{RunID: "postgres"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	for image := range strings.FieldsSeq(cmp.Or(os.Getenv("OUTBOXTEST_TEST_POSTGRES_IMAGES"), "postgres:14 postgres:17")) {
		t.Run(image, func(t *testing.T) {
			o := serverOptions(t)
			o.URLOrStartMethod, o.Image = server.Container, image
			o.FindEngine = func(context.Context) (*engine.Engine, error) { return e, nil }
			p := startServer(t, o)
			t.Run("databases", func(t *testing.T) { testDatabases(t, p) })
			t.Run("slots and prepared transactions", func(t *testing.T) { testLeftovers(t, p) })
			t.Run("slots", func(t *testing.T) { testSlots(t, p) })
			t.Run("commits", func(t *testing.T) { testCommits(t, p) })
		})
	}
}
