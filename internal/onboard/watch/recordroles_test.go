package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAWorkerKeepsItsOwnNetworkIfTheRelayHasItsPort(t *testing.T) {
	const key = "consumers.expirer"
	for port, want := range map[int]bool{9090: true, 9091: false} {
		in, seen := preparedInit(t, true, nil), newActivity()
		in.proposedConsumers[key] = hints.Proposal{Text: "expirer"}
		seen.change(manifest.RoleRelay, func(p *programActivity) { p.listeningPorts = []int{9090} })
		seen.change(key, func(p *programActivity) { p.listeningPorts = []int{port} })
		if got := in.staysConsumer(manifest.ConsumerProgram{Key: key}, seen); got != want {
			t.Errorf("on port %d, it stays a consumer: %t", port, got)
		}
	}
}
