package diagnosis

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Certain returns the step that is wrong in a trial without faults that still goes on, where
// what was seen shows that it stays so: that the outbox has drained, for one, and every event
// is on the broker, and none of them has the field that the manifest names. Where an event may
// yet come, or be lost, nothing is certain.
func Certain(h []properties.Event, f Facts) (Step, bool) {
	f.Whole, f.goesOn = true, true
	step, found := WrongOf(Steps(h, f))
	return step, found && step.Certain
}

// WrongOf is the step that is wrong, if one is.
func WrongOf(steps []Step) (Step, bool) {
	at := slices.IndexFunc(steps, func(s Step) bool { return s.State == Wrong })
	if at < 0 {
		return Step{}, false
	}
	return steps[at], true
}

// certainly is the step, which stays wrong if the condition holds.
func (s Step) certainly(condition bool) Step {
	s.Certain = s.State == Wrong && condition
	return s
}

// refusesAll reports whether the app has refused so many orders, one after another, and taken
// none, that no deadline which ran out on a busy machine explains it.
func (x *sight) refusesAll() bool {
	const many = 3
	refused := 0
	for _, e := range x.history {
		switch {
		case e.Answer == nil || !slices.Contains(x.trial.Orders, e.Answer.Order):
		case e.Answer.Outcome != properties.Failed:
			return false
		default:
			refused++
		}
	}
	return refused >= many
}

// again is how often a relay has to come to the same end for it to be the only one.
const again = 3

// refusals counts how often RabbitMQ had no exchange for what the relays published, after every
// consumer had subscribed, which may be what makes it; 0 where it took something.
func (x *sight) refusals() (refused int) {
	subscribed := 0
	for _, e := range x.history {
		w := e.Wire
		if w == nil || w.What != properties.WireReply && w.What != properties.WireAnswered || history.ServerOf(w.Link) != broker {
			continue
		}
		switch {
		case w.Label == "basic.consume" && history.RoleOf(w.Link) == targets.RoleConsumer:
			subscribed++
		case w.Label != "publish" || history.RoleOf(w.Link) != relayRole(x.m):
		case !strings.HasPrefix(w.Error, "404: NOT_FOUND - no exchange"):
			return 0
		case subscribed >= len(x.trial.Consumers):
			refused++
		}
	}
	return refused
}

// committedMeanwhile reports whether a transaction of the app's committed between the call for
// the order and its answer, ok: what it wrote for the order can be seen by everybody then.
func (x *sight) committedMeanwhile() bool {
	return x.call != nil && x.reply != nil && x.reply.Answer.Outcome == properties.OK && slices.ContainsFunc(x.history, func(e properties.Event) bool {
		return e.Seq > x.call.Seq && e.Seq < x.reply.Seq && e.Wire != nil && e.Wire.Ended == "commit" &&
			joins(e.Wire.Link, targets.RoleApp, postgres)
	})
}

// out reports whether every order that is committed can have its event in the log, and the
// relays look for no more.
func (x *sight) out() bool { return x.facts.Idle && messages(x.log)+x.other >= len(x.rows) }

// foundInVain reports whether the relays found again and again what the app had written, though
// there is nobody at the broker yet to take it.
func (x *sight) foundInVain() bool {
	found := 0
	wrote := tables(x.to(targets.RoleApp, postgres).writes)
	for _, e := range x.history {
		w := e.Wire
		if w == nil || w.What != properties.WireReply || w.Rows == 0 || !joins(w.Link, relayRole(x.m), postgres) {
			continue
		}
		if _, table, _ := strings.Cut(strings.TrimSuffix(w.Label, " idle"), " "); slices.Contains(wrote, table) {
			found++
		}
	}
	return found >= again
}

// sentElsewhere reports whether the relays have sent the order's event where the trial's stream
// does not take it, and do nothing else with it: they are idle, or send it again and again.
func (x *sight) sentElsewhere() bool {
	sent := 0
	for _, m := range x.facts.Published {
		if !takes(x.facts.Subjects, m.Subject) && len(x.orderPlaces(m)) > 0 {
			sent++
		}
	}
	return sent >= again || sent > 0 && x.facts.Idle
}
