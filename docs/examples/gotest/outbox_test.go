// Package gotest_test shows how a Go project tests its outbox: copy the file
// and replace the built-in polling target with your own target.
package gotest_test

import (
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/targets/reference/polling"
)

// target describes the outbox under test. Read your own target from its manifest with
// targets.Load, or build a targets.Target whose roles are Go functions.
func target() targets.Target { return polling.Target() }

// The harness starts the test binary again for each process under test, so the
// package needs this TestMain.
func TestMain(m *testing.M) { harness.Main(m, target()) }

// Scenario files in testdata/outboxtest are replayed before the sweep. Keep earlier
// failures there as regression tests.
func TestOutbox(t *testing.T) {
	if testing.Short() {
		t.Skip("needs PostgreSQL and a broker")
	}
	harness.Test(t, target(), harness.Options{
		Quick: os.Getenv("WHOLE_SWEEP") == "", // set this variable in your nightly job
		Out:   t.TempDir(),
	})
}
