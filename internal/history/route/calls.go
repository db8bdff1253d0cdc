package route

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the calls that a request must not repeat without a key.

// lookupPathPattern matches a call that changes nothing, although it is a POST.
var lookupPathPattern = lazyregexp.New(`(?i)(^|[/_-])(token|login|auth|search|query|lookup|verify|validate|check|quotes?|rates?|estimates?|calculat\w+|preview|score|graphql)(/|$)`)

// CallOf returns a message as a call. The first destination has no name, so its kind stands for it.
func CallOf(m Message) footprint.Call {
	return footprint.Call{At: m.At, Destination: cmp.Or(m.Destination.Name, string(m.Destination.Kind)), Message: m.Message}
}

func (r *Route) callsOf(l Lesson) (effects []manifest.Effect) {
	counts := map[manifest.Effect]int{}
	for _, m := range l.Sent {
		if r.mustNotRepeat(m, l) {
			counts[new(CallOf(m)).Effect()]++
		}
	}
	for _, e := range slices.SortedFunc(maps.Keys(counts), func(a, b manifest.Effect) int { return strings.Compare(a.String(), b.String()) }) {
		e.Times = counts[e]
		effects = append(effects, e)
	}
	return effects
}

// mustNotRepeat is false for what a relay sends, because its outbox row is counted. Without a key, only an HTTP call counts: a
// second message or mail belongs to a second order, but a provider may have paid for an attempt that then failed.
func (r *Route) mustNotRepeat(m Message, l Lesson) bool {
	events := eventsIn(m)
	if len(events) == 0 || m.Destination.takesCalls() && lookupPathPattern.MatchString(m.Topic) {
		return false
	}
	o, isOfApp := r.outputOf(events[0].eventType), m.Program == faults.App && l.Background.followsRequests(events[0])
	isRelayed := o != nil && !o.IsDirect
	isDirect, hasNoRow := isOfApp && l.Calls[0].isOpenAt(m.At) && !isRelayed, isOfApp && !r.hasOutboxTable()
	switch {
	case !r.Resend.Key.Kind.IsSent():
		return isDirect && m.Destination.takesCalls()
	case !m.Destination.isFinal() && len(r.Effects) > 0: // a job counts by the effects of its consumer
		return false
	}
	return isDirect || m.isCallOfConsumer() || hasNoRow
}

// hasOutboxTable is false if the outputs wait only in a business row, or in memory.
func (r *Route) hasOutboxTable() bool { return slices.ContainsFunc(r.Outbox, r.isOutboxOnly) }
