//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestAConsumerCallsTheAppByATemplate(t *testing.T) {
	wantOnlyTheCarelessConsumerToFail(t, func(target targets.Target) targets.Target {
		target.Consumer.Env = map[string]string{appURLVariable: "{{.App.URL}}"}
		return target
	})
}
