package trial

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/targets"
)

// PlannedStarts returns how many processes of each role a trial of the scenario starts on a boot, if every fault fires and no
// process exits by itself.
func PlannedStarts(t targets.Target, s scenario.Scenario) map[faults.Role]int {
	instances, starts := InstanceCountByRole(t, s), map[faults.Role]int{}
	for role, n := range instances {
		if starts[faults.Role(role)] = n; setupNeedsProcesses(t) {
			starts[faults.Role(role)] += InstanceCountByRole(t, scenario.Scenario{Replicas: s.Replicas})[role]
		}
	}
	if t.Relay.Debezium.IsSet() { // its first deployment
		starts[faults.Relay]++
	}
	for role, n := range PlannedRestarts(t, s) {
		starts[role] += n
	}
	return starts
}

// PlannedRestarts is [PlannedStarts] for a trial in a standing system.
func PlannedRestarts(t targets.Target, s scenario.Scenario) map[faults.Role]int {
	instances, starts := InstanceCountByRole(t, s), map[faults.Role]int{}
	for _, segment := range s.Segments {
		if segment.Pace == scenario.Batch {
			starts[faults.Relay] += instances[targets.RoleRelay]
		}
	}
	for _, f := range s.AllFaults() {
		if f.Do.Traits().EndsProcess {
			starts[faults.Role(f.Instance().Role)]++
		}
	}
	return starts
}
