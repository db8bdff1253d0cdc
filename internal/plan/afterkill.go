package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// The races of this file need a kill first, so only the trial with that kill shows their two points.

// Unheard derives, from a trial in which a relay was killed when it had nothing left to
// do, the cell in which the next order commits between the relay's look at what is there
// and its LISTEN: a relay that reads first and listens afterwards misses that order. None where the
// relay listens first, or not at all.
func Unheard(rec Recording) []Cell {
	s := rec.Run.Scenario
	struck, at, ok := strike(rec.History)
	if !ok || len(s.Faults) != 1 || s.Faults[0].Do != faults.Kill || struck.Role != "relay" || s.Replicas > 1 {
		return nil
	}
	seen, listens := looked(rec.History, faults.Link{Instance: struck.Instance, Server: faults.Postgres}, at)
	commit := nextCommit(rec.History, at, "")
	if seen == nil || commit == nil || repeated(rec.History, at) {
		return nil
	}
	if commit.before.N != commit.after.N { // the request of an earlier order had that name, and would be held
		return nil
	}
	s.Faults = slices.Insert(commit.between(seen, listens), 1, s.Faults[0])
	return []Cell{{Run: afterFirst(rec), Fault: s.Faults[2], Scenario: s, Rank: rankLate}}
}

// looked finds the reading of a relay that was started again, as it is when nothing is
// there, and the LISTEN behind it.
func looked(h []properties.Event, link faults.Link, at int) (seen, listens *faults.Point) {
	label, idle := "", map[string]int{}
	for i, e := range h {
		w := e.Wire
		if w == nil || w.Link != link.String() {
			continue
		}
		base, isIdle := strings.CutSuffix(w.Label, " idle")
		switch {
		case i < at:
			if isIdle && w.What == properties.WireReply {
				idle[base]++
			}
		case w.What != properties.WireRequest:
		case w.Label == "listen":
			if label == "" {
				return nil, nil
			}
			return &faults.Point{Link: link, Label: label + " idle", N: idle[label] + 1, Moment: faults.After},
				&faults.Point{Link: link, Label: w.Label, N: w.N, Moment: faults.Before}
		case label == "" && strings.HasPrefix(base, "select "):
			label = base
		}
	}
	return nil, nil
}

// repeated reports whether an order from before a place of the history is published
// after it.
func repeated(h []properties.Event, at int) bool {
	asked := map[string]bool{}
	for i, e := range h {
		switch {
		case e.Call != nil && i < at:
			asked[e.Call.Order] = true
		case e.Wire != nil && i > at && e.Wire.Label == "publish" && asked[e.Wire.Order]:
			return true
		}
	}
	return false
}

// Parallel reports whether a consumer was seen to end a transaction while it had another one
// open: it works on more than one message at a time.
func Parallel(rec Recording) bool {
	return slices.ContainsFunc(exchanges(rec.History), func(e exchange) bool {
		return e.withPostgres("consumer") && e.ended && e.inTransaction
	})
}

// Twice derives, from a trial in which a role was killed and an event was delivered once more,
// the cell in which a consumer has both deliveries at hand at once: the first one's effect
// waits until the second has looked whether there is one. A consumer that looks first, and
// writes then, applies both.
//
// None where a consumer writes without a look, so that Postgres tells the second of the
// first, and where nobody is seen to have two deliveries at a time: both went to one instance,
// as those of a partition do, and it is not parallel.
func Twice(rec Recording, parallel bool) []Cell {
	s := rec.Run.Scenario
	if len(s.Faults) != 1 || s.Faults[0].Do != faults.Kill || s.Faults[0].Instance().Role == "consumer" {
		return nil
	}
	first, again := deliveredTwice(rec.History)
	if again < 0 || !parallel && history.InstanceOf(rec.History[first].Wire.Link) == history.InstanceOf(rec.History[again].Wire.Link) {
		return nil
	}
	all := exchanges(rec.History)
	look, effect := decides(all, history.InstanceOf(rec.History[first].Wire.Link), first)
	if effect == nil {
		return nil
	}
	until := look.point(faults.After, true)
	until.N = 1 // behind those that were there when it was delivered again
	for _, e := range all {
		if e.withPostgres("consumer") && e.label == look.label && e.sent < again {
			until.N++
		}
	}
	return []Cell{rec.cell(s.Faults[0], hold(effect.point(faults.Before, true), until))}
}

// deliveredTwice finds the first two deliveries of one event to one consumer, by their places
// in the history; again is -1 when there are none.
func deliveredTwice(h []properties.Event) (first, again int) {
	type delivery struct{ event, consumer string }
	seen := map[delivery]int{}
	for i, e := range h {
		w := e.Wire
		if w == nil || w.EventID == "" || history.RoleOf(w.Link) != "consumer" {
			continue
		}
		d := delivery{w.EventID, w.Consumer}
		if at, known := seen[d]; known {
			return at, i
		}
		seen[d] = i
	}
	return -1, -1
}

// decides finds what an instance read last before it wrote first, from a place of the history
// on, and that write. None when it writes without a look.
func decides(all []exchange, instance string, delivery int) (look, effect *exchange) {
	for _, e := range all {
		if e.sent < delivery || e.link.Instance.String() != instance || e.link.Server != faults.Postgres {
			continue
		}
		switch {
		case e.effect():
			if look == nil || e.blind {
				return nil, nil
			}
			return look, &e
		case strings.HasPrefix(e.label, "select "):
			look = &e
		case strings.HasSuffix(e.label, " idle"): // a write that met its like
			return nil, nil
		}
	}
	return nil, nil
}
