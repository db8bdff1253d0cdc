//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// The consumer also has a database of its own, although it logs in as the app does.
func TestAnIsolatedConsumerCallsTheAppAtItsUsualAddress(t *testing.T) {
	wantOnlyTheCarelessConsumerToFail(t, func(target targets.Target) targets.Target {
		target = withOwnDatabase(isolatedOnNATS(target), "")
		target.App.Port, target.Consumer.Env[appURLVariable] = 8080, "http://orders.test:8080"
		return target
	})
}
