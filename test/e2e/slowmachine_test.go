package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// violatesExactly overlooks the warning one-owner if a relay's publish may have timed out. That happens on a busy machine, and the
// relay rightly sends the event again.
func violatesExactly(v triage.Trial, want []string) bool {
	j := v.Judgement
	if !slices.Contains(want, properties.OneOwner) && mayHaveTimedOut(v.History) {
		j.Results = slices.DeleteFunc(slices.Clone(j.Results), func(r properties.Result) bool { return r.Property == properties.OneOwner && r.Warning })
	}
	return slices.Equal(triage.ViolatedProperties(j), want)
}

// mayHaveTimedOut reports whether a relay has read rows, and has then stayed away from the database for the references' shortest timeout.
func mayHaveTimedOut(h []history.Event) bool {
	const ackTimeout = 250 * time.Millisecond
	lastByLink := map[string]history.Event{}
	for _, e := range h {
		if e.Wire == nil || !history.PassesBetween(e.Wire, faults.Relay, faults.Postgres) {
			continue
		}
		last := lastByLink[e.Wire.Link]
		if hasRead := last.Wire != nil && last.Wire.Rows > 0 && !last.Wire.Write; hasRead && e.At-last.At >= ackTimeout {
			return true
		}
		lastByLink[e.Wire.Link] = e
	}
	return false
}

func TestOnlyASlowPublishExcusesACopy(t *testing.T) {
	for took, want := range map[time.Duration]bool{time.Millisecond: false, time.Second: true} {
		var v triage.Trial
		v.History = []history.Event{{Wire: &history.Wire{Link: "relay.0/postgres", Rows: 1}}, {At: took, Wire: &history.Wire{Link: "relay.0/postgres"}}}
		v.Judgement.Results = []properties.Result{{Property: properties.OneOwner, Warning: true, Violations: make([]properties.Violation, 1)}}
		if got := violatesExactly(v, nil); got != want {
			t.Errorf("after %v the copy is excused: %t", took, got)
		}
	}
}
