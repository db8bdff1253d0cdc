package report

import (
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestEachStartHasItsCause(t *testing.T) {
	process := func(instance, what string) history.Event {
		return history.Event{Process: &history.Process{Instance: instance, What: what}}
	}
	fault := func(kind faults.Kind, what string) history.Event {
		return history.Event{Fault: &history.Fault{Do: string(kind), What: what, On: "relay.0"}}
	}
	restartProbe := func(role faults.Role) history.Event {
		return history.Event{Probe: &history.Probe{Kind: history.ProbeRestart, Role: role}}
	}
	killed := process("relay.0", history.ProcessKilled)
	for name, c := range map[string]struct {
		between []history.Event
		cause   StartCause
		kills   int
	}{
		"a kill":                   {[]history.Event{fault(faults.Kill, history.FaultFired), killed}, StartAfterFault, 1},
		"a stop":                   {[]history.Event{fault(faults.Stop, history.FaultFired), killed}, StartAfterFault, 0},
		"a kill that did not fire": {[]history.Event{fault(faults.Kill, history.FaultNotFired), killed}, StartForBatch, 0},
		"an exit after a cut":      {[]history.Event{fault(faults.Cut, history.FaultFired), process("relay.0", history.ProcessExited)}, StartAfterExit, 0},
		"a probe":                  {[]history.Event{restartProbe(faults.Relay), killed}, StartForProbe, 0},
		"a probe of another role":  {[]history.Event{restartProbe(faults.Consumer), killed}, StartForBatch, 0},
	} {
		events := []history.Event{
			{Trial: &history.Trial{Roles: []string{"app", "relay"}}},
			process("app.0", history.ProcessStarted),
			process("consumer.0", history.ProcessStarted), // the harness's own
			process("relay.0", history.ProcessStarted),
			process("relay.1", history.ProcessStarted),
		}
		got := StartsOf(append(append(events, c.between...), process("relay.0", history.ProcessStarted)))
		want := Starts{Total: 4, Kills: c.kills, Counts: []StartCount{{faults.App, StartForTrial, 1}, {faults.Relay, c.cause, 1}, {faults.Relay, StartForTrial, 2}}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestMergeAddsUpTheStarts(t *testing.T) {
	shard := func(index int, counts ...StartCount) Result {
		return Result{Target: "shop", Shard: &Shard{index, 3}, Starts: Starts{Kills: len(counts), Counts: counts}}
	}
	parts := []Result{
		shard(1, StartCount{faults.Relay, StartForTrial, 2}),
		shard(2, StartCount{faults.App, StartAfterFault, 1}, StartCount{faults.Relay, StartForTrial, 4}),
		shard(3), // as an older release writes it
	}
	merged, err := Merge(parts, []string{"a", "b", "c"})
	want := Starts{Total: 7, Kills: 3, Counts: []StartCount{{faults.App, StartAfterFault, 1}, {faults.Relay, StartForTrial, 6}}}
	if err != nil || !reflect.DeepEqual(merged.Starts, want) {
		t.Errorf("got %+v and %v, want %+v", merged.Starts, err, want)
	}
	if n := parts[0].Starts.Counts[0].Processes; n != 2 {
		t.Errorf("the merge has changed a shard's count to %d", n)
	}
}
