package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/test/internal/turns"
)

var limiter = turns.NewLimiter()

// needsServers skips a test that starts servers under -short.
func needsServers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a server")
	}
}

// takeTurn is t.Parallel for a test that starts processes.
func takeTurn(t *testing.T) {
	t.Helper()
	needsServers(t)
	t.Parallel()
	t.Cleanup(limiter.Wait())
}
