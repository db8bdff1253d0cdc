package properties

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

// droppedEvent returns a history in which the event of o2 never arrives. A step that is no keyword is a statement of the relay.
func droppedEvent(steps string) []Event {
	const later = "cancel(o2)"
	b := begin("o1", "o2", later)
	b.trial.Outbox, b.trial.OrderTable = []string{"outbox"}, "orders"
	log, laterEvents := Ledger{Name: LedgerCommits, Final: true}, []string(nil)
	commit := func(link, call, token string, changes ...string) {
		b.sql(link, changes...).sql(link, "commit")
		c := Commit{Position: uint64(len(log.Commits) + 1), At: b.h[len(b.h)-2].At + b.step/2, Call: call}
		for _, change := range changes {
			kind, table, _ := strings.Cut(change, " ")
			c.Rows = append(c.Rows, Changed{Table: table, Kind: kind, Orders: []string{token}})
		}
		log.Commits = append(log.Commits, c)
	}
	call := func(token string, changes ...string) {
		b.call(token)
		commit(app, token, token, changes...)
		b.answer(token, OK).row(token)
	}
	call("o1", work, "insert outbox")
	b.relay("o1").apply("o1")
	call("o2", work, "insert outbox")
	for step := range strings.SplitSeq(steps, "; ") {
		switch step {
		case "cancel":
			call(later, "update orders")
		case "cancel the row":
			call(later, "update outbox")
		case "delete the row":
			call(later, "update orders", "delete outbox")
		case "announce":
			call(later, "update orders", "insert outbox")
			laterEvents = []string{history.AnyType}
			b.publish(broker, later).apply(later)
		case "mark":
			commit(relay, "", "o2", "update outbox")
		case "refused":
			b.next(broker, "publish", Wire{What: WireRequest, Order: "o2", EventID: "e-o2"}, Wire{What: WireReply, Error: "no"})
		case "kill":
			b.trial.Faults, b.trial.Baseline = []string{`kill at relay.0/postgres "commit" #2 after`}, &Baseline{Events: map[string]int{"o1": 1, "o2": 1}}
			b.killRelay()
		default:
			b.sql(relay, step)
		}
	}
	for _, e := range history.NewView(b.h).Calls {
		e.Call.Operation = &history.Operation{Name: "place", Order: e.Call.Order, Events: []string{history.AnyType}}
		if e.Call.Order == later {
			e.Call.Operation = &history.Operation{Name: "cancel", Order: "o2", Events: laterEvents}
		}
	}
	b.drain(BasisPendingZero).end()
	b.h = b.h[:len(b.h)-1]
	return b.reading(log).add(Event{Kind: KindEnd}).h
}

func TestAnEventThatALaterRequestTakesBackIsOnlyAWarning(t *testing.T) {
	for steps, want := range map[string]string{
		"cancel; select orders; mark":          EveryChangeHasEvent,
		"cancel; mark":                         EveryChangeHasEvent,
		"cancel the row; select outbox":        EveryChangeHasEvent,
		"announce; select orders; mark":        EveryChangeHasEvent,
		"refused; cancel; select orders; mark": EveryChangeHasEvent,
		"kill; cancel; select orders; mark":    EveryChangeHasEvent,
		"select orders; mark; cancel":          NoLostEvent,
		"cancel; select outbox":                NoLostEvent,
		"announce; mark":                       NoLostEvent,
		"delete the row; select orders":        NoLostEvent,
		"cancel; select orders; refused; mark": NoLostEvent,
		"cancel; select orders; mark; kill":    NoLostEvent,
	} {
		h := droppedEvent(steps)
		wantVerdict := map[string]Verdict{EveryChangeHasEvent: Pass, NoLostEvent: Fail}[want]
		if got, j := violatedBy(h), Judge(h); !slices.Equal(got, []string{want}) || j.Verdict != wantVerdict {
			t.Errorf("%s: %s with %q, want %s: %q", steps, j.Verdict, got, want, reasons(j))
		}
	}
}
