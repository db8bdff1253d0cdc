package story

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// describeFault returns a phrase that says what a fault did to its instance, such as "was killed". For a kind of
// fault without its own phrase, the result contains the name of the kind.
func describeFault(f *history.Fault, v *history.View) string {
	server := map[faults.Server]string{faults.Postgres: v.Database.Noun, faults.Broker: history.NounOf(v.Trial, history.ExactServerOf(f.On)).The(), "": "its servers"}[history.ServerOf(f.On)]
	plan := parseFault(f)
	switch faults.Kind(f.Do) {
	case faults.Kill:
		switch {
		case plan.Later > 0:
			return fmt.Sprintf("was kept waiting, and killed %v later", plan.Later)
		case plan.Lasts == faults.TheWorkload:
			return "was killed, and stayed down for the rest of the workload"
		case plan.Then.Restart == faults.BackendsLinger:
			return "was killed (" + v.Database.Noun + " kept its sessions and locks for a while)"
		}
		return "was killed"
	case faults.Cut:
		if lasted := history.DurationOfFault(v.Events, f.Index); plan.Lasts.AwaitsRetries() && lasted > 0 {
			server += " for " + formatDuration(lasted.Round(time.Second))
		} else if duration := plan.DurationText(); duration != "" {
			server += " for " + duration
		}
		return "was cut off from " + server
	case faults.Silence:
		return "had its connections to " + server + " go silent"
	case faults.RestartServer:
		return describeRestart(plan)
	case faults.Elapse:
		if f.OnClock {
			return "and the target saw " + formatDuration(plan.Elapse) + " pass"
		}
		return "had its timestamps moved back, as if " + formatDuration(plan.Elapse) + " had passed"
	case faults.Failover:
		return describeFailover(plan)
	case faults.KillChild:
		return "lost the child process that was at work, and lived on"
	case faults.Lag:
		return fmt.Sprintf("committed what the replica at %s lacked for %v", plan.Replica, plan.For)
	case faults.HangUp:
		return "saw its client hang up"
	case faults.Pause:
		return "was paused"
	case faults.Stop:
		if plan.Later > 0 {
			return fmt.Sprintf("began a job, and was told to stop %v later", plan.Later)
		}
		return "was told to stop"
	case faults.Refuse:
		text := "had a request refused by " + server
		if plan.With == brokers.SlowAnswer {
			text = "had a publish accepted by " + server + ", which kept back its answer"
		} else if plan.At != nil {
			text = fmt.Sprintf("had %q refused by %s with %s", plan.At.Label, server, plan.With)
		}
		if duration := plan.DurationText(); duration != "" {
			text += " for " + duration
		}
		return text
	case faults.Hang, faults.Hold, "":
		if plan.OneConnection {
			server += " on one connection"
		}
		return "was kept waiting for " + server
	}
	return fmt.Sprintf("was hit by the fault %q", f.Do)
}

// parseFault returns the fault as the scenario planned it. It returns the zero value if the text is from another release and cannot be read.
func parseFault(f *history.Fault) faults.Fault {
	plan, _ := faults.ParseFault(f.Text)
	return plan
}

// endsProcess reports whether the instance has to be restarted after the fault.
func endsProcess(f *history.Fault) bool {
	return faults.Kind(f.Do).Traits().EndsProcess
}
