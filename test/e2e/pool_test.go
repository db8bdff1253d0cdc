package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// openOwnSession marks the test as parallel, and opens a session that ends with it.
func openOwnSession(t *testing.T, o session.Options) *harness.Session {
	t.Helper()
	turns.Take(t)
	return openUntilCleanup(t, o)
}
