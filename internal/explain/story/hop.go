package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// hopChecks holds the checks that are the same at every hop. A cause has another name at each kind of hop, because lists of known
// failures have these names: marked-before-publish, marked-before-handler and ack-before-effect are one bug.
type hopChecks struct {
	trace *orderTrace
	role  faults.Role
	// learned is the hop as a fault-free trial has shown it.
	learned history.LearnedHop
	// seen is the hop as the failing trial shows it. Its outputs are attempts, and it has a settlement only if that has ended the work.
	seen eventpath.Hop
	// lacksOutput is false if the violation is known to be about something else.
	lacksOutput bool
	// firstFault is the first fault on the hop's process, or nil.
	firstFault *history.Event
}

func newHopChecks(t *orderTrace, role faults.Role) hopChecks {
	learned := history.HopOf(t.view.Trial, role)
	role = learned.Role
	return hopChecks{trace: t, role: role, learned: learned, seen: eventpath.Hop{Kind: learned.Kind, Process: role}, lacksOutput: true, firstFault: t.firstFault(role)}
}

func stepsOf(kind eventpath.Kind, list ...*history.Exchange) (steps []eventpath.Step) {
	for _, x := range list {
		steps = append(steps, eventpath.Step{Kind: kind, Exchanges: history.Exchanges{x}})
	}
	return steps
}

func (h hopChecks) inCrashLoop() bool { return h.lacksOutput && h.trace.inCrashLoop(h.role) }

func (h hopChecks) waitsOnSilentLink() bool {
	return h.lacksOutput && h.trace.waitsOnSilentLink(h.role)
}

// settledWithoutOutput reports whether the hop is done with its input, although the output is missing.
func (h hopChecks) settledWithoutOutput() bool { return h.lacksOutput && len(h.seen.Settlement) > 0 }

// lostOutputToFault reports whether a fault has hit such a hop. Its output was not safe when it settled the input.
func (h hopChecks) lostOutputToFault() bool { return h.firstFault != nil && h.settledWithoutOutput() }

// hasFailedAt reports whether a server refused the hop's process, or was cut off from it, between the last input and an event.
func (h hopChecks) hasFailedAt(server faults.Server, untilSeq int) bool {
	input := h.seen.Input[len(h.seen.Input)-1].Last()
	link := input.Instance() + "/" + string(server)
	wasCutOff := slices.ContainsFunc(h.trace.view.Faults, func(f history.FaultRecord) bool {
		if f.Fired == nil || !failsRequests(f, link) {
			return false
		}
		return f.Fired.Seq < untilSeq && (f.Healed == nil || f.Healed.Seq > input.Sent().Seq)
	})
	return wasCutOff || h.trace.exchanges.Any(func(x *history.Exchange) bool {
		isOwn := x.LinkName == link && x.Role() == h.role && x.First.Seq > input.Sent().Seq
		return isOwn && x.Refused() && x.Answer.Seq < untilSeq
	})
}

// failsRequests leaves out a refusal, which the traffic shows. A call usually has a timeout, so any other fault on its link may fail it.
func failsRequests(f history.FaultRecord, link string) bool {
	isOnCalls := f.On == link && history.ExactServerOf(link).DestinationName() != ""
	return breaksLink(f.Fired.Fault, link) || isOnCalls && f.Kind != faults.Refuse
}
