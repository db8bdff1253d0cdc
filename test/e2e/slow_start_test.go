package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// withAppThatNeverStarts returns the reference with an app that runs the script, and that has ten minutes to become ready.
// So a test passes only if something gives up on the app.
func withAppThatNeverStarts(t *testing.T, script string) targets.Target {
	t.Helper()
	target := reference(t)
	target.Dir = t.TempDir()
	target.Go = map[string]targets.RoleFunc{targets.RoleRelay: target.Go[targets.RoleRelay], targets.RoleConsumer: target.Go[targets.RoleConsumer]}
	target.App.Start, target.App.Ready, target.App.ReadyWithin = []string{"sh", "-c", script}, targets.Ready{Log: "never written"}, 600
	return target
}
