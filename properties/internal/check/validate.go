package check

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// Validate returns each way in which the history breaks the assumptions of the rules. The rules may
// rely on what Validate checks, and on nothing else.
func Validate(h []history.Event) []string {
	if len(h) == 0 {
		return []string{"the history is empty"}
	}
	for i, e := range h {
		if e.Seq != i+1 {
			return []string{fmt.Sprintf("event %d has the number %d: the order of the history is lost", i+1, e.Seq)}
		}
		if err := history.CheckPayload(e); err != nil {
			return []string{fmt.Sprintf("event %d: %v", i+1, err)}
		}
	}
	if h[0].Kind != history.KindTrial {
		return []string{"the history does not begin with its trial"}
	}
	if v := h[0].Trial.Version; v != history.Version {
		return []string{fmt.Sprintf("the history has version %d, and this checker reads version %d", v, history.Version)}
	}
	var list reasons
	if h[len(h)-1].Kind != history.KindEnd {
		list.addf("the history has no end event: the trial was interrupted")
	}
	for _, e := range h[1:] {
		if e.Kind == history.KindTrial {
			list.addf("event %d is a second trial in one history", e.Seq)
		}
	}
	for _, e := range h[:len(h)-1] {
		if e.Kind == history.KindEnd {
			list.addf("something follows the end of the history")
		}
	}
	if p := h[0].Trial.Promise; p.Polls < 0 || p.Time < 0 {
		list.addf("the delivery deadline is negative")
	}
	for _, e := range h {
		if e.Kind == history.KindProblem {
			list.addf("the harness had a problem: %s", e.Problem)
		}
		if e.Kind == history.KindStall {
			switch s := *e.Stall; {
			case s.From < 0:
				list.addf("event %d is a stall that starts before the trial", e.Seq)
			case s.For <= 0:
				list.addf("event %d is a stall of no length", e.Seq)
			case s.End() > e.At:
				list.addf("event %d is a stall that had not ended when it was recorded", e.Seq)
			}
		}
	}
	return slices.Concat(list, validateCalls(h), validateWire(h), validateFinalReadings(h), validateReadings(h))
}

func validateCalls(h []history.Event) (list reasons) {
	isPlace, isAbort := setOf(h[0].Trial.Orders), setOf(h[0].Trial.Aborts)
	calls, answers := map[string]string{}, map[string]bool{}
	for _, e := range h {
		switch e.Kind {
		case history.KindCall:
			c := e.Call
			if _, twice := calls[c.Order]; twice {
				list.addf("%s was called twice: each order has only one call", c.Order)
			}
			calls[c.Order] = c.Op
			isPlanned := isPlace
			if c.Op == history.OpAbort {
				isPlanned = isAbort
			} else if c.Op != history.OpPlace {
				list.addf("the call for %s has the op %q, which is neither place nor abort", c.Order, c.Op)
			}
			if !isPlanned[c.Order] {
				list.addf("%s was called and is not in the trial's plan", c.Order)
			}
		case history.KindAnswer:
			a := e.Answer
			switch op, called := calls[a.Order]; {
			case !called:
				list.addf("%s was answered before it was called", a.Order)
			case op != a.Op:
				list.addf("the call for %s has the op %s, but its answer has the op %s", a.Order, op, a.Op)
			case answers[a.Order]:
				list.addf("%s was answered twice", a.Order)
			}
			answers[a.Order] = true
			if a.Outcome != history.OK && a.Outcome != history.Failed && a.Outcome != history.Unknown {
				list.addf("%s was answered %q, which is not an outcome", a.Order, a.Outcome)
			}
		}
	}
	return list
}

func setOf(orders []string) map[string]bool {
	set := make(map[string]bool, len(orders))
	for _, order := range orders {
		set[order] = true
	}
	return set
}

func validateWire(h []history.Event) (list reasons) {
	links := map[int]string{}
	requests, replies := map[history.ExchangeKey]bool{}, map[history.ExchangeKey]bool{}
	for _, e := range h {
		if e.Kind != history.KindWire {
			continue
		}
		w := e.Wire
		if link, known := links[w.Conn]; known && link != w.Link {
			list.addf("event %d: connection %d is on %s and on %s", e.Seq, w.Conn, link, w.Link)
		}
		links[w.Conn] = w.Link
		key := history.ExchangeKeyOf(w)
		switch w.What {
		case history.WireRequest:
			requests[key] = true
		case history.WireReply, history.WireAnswered:
			if !requests[key] {
				list.addf("event %d: a reply on %s to a request that was never delivered", e.Seq, w.Link)
			}
			if w.What == history.WireReply && replies[key] {
				list.addf("event %d: a second reply on %s to one request", e.Seq, w.Link)
			}
			replies[key] = replies[key] || w.What == history.WireReply
		case history.WireOpen, history.WireClose, history.WireOneWay, history.WirePush, history.WireHeld, history.WireReleased, history.WireDropped, history.WireOpaque:
		default:
			list.addf("event %d: %q is not a kind of wire event", e.Seq, w.What)
		}
	}
	return list
}

// validateFinalReadings checks that the harness read each ledger exactly once at the end of the trial. It also
// checks that the target was no longer active when the harness did so.
func validateFinalReadings(h []history.Event) (list reasons) {
	quiesced := 0
	for _, e := range h {
		if e.Kind == history.KindQuiesced {
			quiesced = e.Seq
		}
	}
	if quiesced == 0 {
		list.addf("the servers were never seen idle: a transaction may have been open when the ledgers were read")
	}
	finals := map[string]int{}
	for _, e := range h {
		switch {
		case e.Kind == history.KindLedger && e.Ledger.Final:
			finals[e.Ledger.Name]++
			if e.Seq < quiesced {
				list.addf("the final %s ledger was read before the servers were idle", e.Ledger.Name)
			}
		case quiesced == 0 || e.Seq < quiesced:
		case e.Kind == history.KindCall,
			e.Kind == history.KindProcess && facts.IsStartOrReady(e.Process),
			e.Kind == history.KindWire && (e.Wire.What == history.WireRequest || e.Wire.What == history.WireOneWay):
			list.addf("event %d: the target was still active after the servers were idle", e.Seq)
		}
	}
	for _, name := range ledgersThatDecide(h[0].Trial) {
		if n := finals[name]; n != 1 {
			list.addf("the final %s ledger was read %d times, and must be read once", name, n)
		}
	}
	return list
}

func ledgersThatDecide(t *history.Trial) []string {
	names := []string{history.LedgerCommitted, history.LedgerLog, history.LedgerApplied}
	for _, d := range history.FurtherDestinations(t) {
		names = append(names, history.LedgerOf(history.LedgerLog, d.Server))
	}
	return names
}

// isValidNextLogMessage reports whether m is a valid next entry of the broker's log. If a message holds several events, they
// all have the same position, and their Part fields count up from 0.
func isValidNextLogMessage(before []history.Message, m history.Message) bool {
	if len(before) == 0 {
		return m.Part == 0
	}
	last := before[len(before)-1]
	return m.Position > last.Position && m.Part == 0 || m.Position == last.Position && m.Part == last.Part+1
}

// validateReadings checks each reading of a ledger. The three ledgers that decide the verdict must
// not be read again after their final reading.
func validateReadings(h []history.Event) (list reasons) {
	final := map[string]bool{} // has a key for each ledger that was read
	for _, e := range h {
		if e.Kind != history.KindLedger {
			continue
		}
		l := e.Ledger
		report := func(what string) {
			list.addf("event %d: the %s ledger %s", e.Seq, l.Name, what)
		}
		decidesVerdict := l.Name == history.LedgerCommitted || history.BaseNameOf(l) == history.LedgerLog || l.Name == history.LedgerApplied
		if decidesVerdict && final[l.Name] {
			report("was read again after its final reading")
		}
		if _, wasRead := final[l.Name]; l.Partial && (!wasRead || !l.CanBePartial()) {
			report("is partial, although this reading must be complete")
		}
		final[l.Name] = final[l.Name] || l.Final
		switch history.BaseNameOf(l) {
		case history.LedgerLog:
			for i, m := range l.Log {
				if continuesEarlierReading := l.Partial && i == 0; !continuesEarlierReading && !isValidNextLogMessage(l.Log[:i], m) {
					report("does not have its positions in order")
					break
				}
			}
		case history.LedgerApplied:
			for _, a := range l.Applied {
				if a.Count < 0 {
					report("has a negative count")
				}
			}
		case history.LedgerState:
			if l.State == nil {
				report("has no comparison")
			}
		case history.LedgerPending:
			if l.Pending == nil {
				report("has no number")
			} else if *l.Pending < 0 {
				report("has a negative count")
			}
		case history.LedgerSlots:
			for _, slot := range l.Slots {
				if slot.Retained < 0 {
					report("has a slot that keeps a negative number of bytes")
				}
			}
		case history.LedgerWitness: // no verdict may rest on a key that the trial has contradicted
			list.add(l.Disagreements...)
		case history.LedgerGivenUp, history.LedgerDeadLetters, history.LedgerOverlooked, history.LedgerControl, history.LedgerResent:
		case history.LedgerCommitted, history.LedgerBroker, history.LedgerBackends, history.LedgerCommits, history.LedgerUndone, history.LedgerTransactions, history.LedgerRestart:
		default:
			report("is unknown to this checker")
		}
	}
	return list
}
