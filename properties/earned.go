package properties

import (
	"fmt"
	"slices"
)

// Earned returns the reasons why a history without a violation does not earn a
// pass; empty when it does. A fault-free run must have used everything that
// the rules read. A run with faults must have done each of them.
func Earned(h []Event) []string {
	if broken := checkItself(h); len(broken) > 0 {
		return broken
	}
	var reasons []string
	if why := guard("asking whether a pass was earned", func() { reasons = newIndex(h).unearned() }); why != "" {
		reasons = append(reasons, why)
	}
	return reasons
}

func (ix *index) unearned() []string {
	reasons := ix.undone()
	if why := ix.lostByLog(); why != "" {
		reasons = append(reasons, why)
	}
	if len(ix.trial.Faults) > 0 {
		if len(reasons) > 0 && len(ix.committed) == 0 && ix.refusal() != "" {
			reasons = append(reasons, "no order was committed"+ix.refusal())
		}
		return append(reasons, ix.skipped()...)
	}
	return slices.Concat(reasons, ix.emptyLedgers(), ix.unfound(), ix.unproxied())
}

// undone says which planned faults were not done as planned.
func (ix *index) undone() []string {
	var reasons []string
	told := 0
	for _, f := range ix.faults {
		switch {
		case f.notFired != nil:
			reasons = append(reasons, because(f.text+" did not fire", f.why))
		case f.fired == nil:
			continue
		case f.do == "hold" && (f.released == nil || f.why != ""):
			reasons = append(reasons, because(f.text+" was not released by its point", f.why))
		}
		told++
	}
	if told < len(ix.trial.Faults) {
		reasons = append(reasons, fmt.Sprintf("%d faults were planned, and the history tells of %d", len(ix.trial.Faults), told))
	}
	return reasons
}

// skipped says what a run with faults left out that no fault can be the reason of.
// What its ledgers have to hold depends on the faults; that the fault-free run of the
// same workload used them is known.
func (ix *index) skipped() []string {
	var reasons []string
	if ix.drain == nil {
		reasons = append(reasons, "the trial did not wait for the outbox to drain")
	} else if ix.drain.Drain.Looping != "" {
		reasons = append(reasons, ix.drain.Drain.Why)
	}
	for _, order := range slices.Concat(ix.trial.Orders, ix.trial.Aborts) {
		if ix.calls[order] == nil {
			reasons = append(reasons, order+" was never asked for")
		}
	}
	for _, order := range ix.trial.Orders {
		_, committed := ix.committed[order]
		if ix.answeredOK(order) && !committed && len(ix.byOrder[order]) == 0 {
			reasons = append(reasons, order+" was answered ok, and there is neither a row nor an event of it: the app answers before it commits")
		}
	}
	if len(ix.bypassed) > 0 {
		reasons = append(reasons, ix.bypassing())
	}
	return reasons
}

// bypassing says that a server has connections that no proxy carries.
func (ix *index) bypassing() string {
	return "connections came past the proxies, as " + ix.bypassed[0] + ": an address other than the one handed to the target is in use"
}

func (ix *index) emptyLedgers() []string {
	var reasons []string
	if len(ix.committed) == 0 {
		reasons = append(reasons, "the committed ledger is empty: the manifest's committed query finds no order")
	}
	events := len(ix.final[LedgerLog].Ledger.Log)
	switch {
	case events > 0:
	case ix.others > 0:
		reasons = append(reasons, fmt.Sprintf("the when rule of the manifest leaves all %d messages of the log out: no event was read", ix.others))
	default:
		reasons = append(reasons, "the broker's log is empty: no event reached the place where the manifest looks for them")
	}
	if len(ix.unread) > 0 {
		reasons = append(reasons, "the log holds messages whose order could not be read: "+ix.unread[0].Unread)
	}
	for _, consumer := range ix.trial.Consumers {
		// A log without events is a reason already, and has left a consumer nothing to apply.
		if events > 0 && !slices.ContainsFunc(ix.final[LedgerApplied].Ledger.Applied, func(a Effect) bool {
			return a.Consumer == consumer && a.Count > 0
		}) {
			why := "the links show that it committed no effect"
			if !slices.Contains(ix.trial.Roles, "consumer") {
				why = "it is the harness's own consumer, since the manifest has none"
			} else if ix.overlooked() || !ix.carried("consumer", "postgres") {
				why = "it did not run, or the applied query does not find its effects"
			}
			reasons = append(reasons, consumer+" applied nothing: "+why)
		}
	}
	if len(ix.trial.Consumers) == 0 {
		reasons = append(reasons, "no consumer's effects were read")
	}
	return reasons
}

// unfound says which orders that the app accepted are not where the manifest
// says. Losses that are proved are left to their rule.
func (ix *index) unfound() []string {
	lost := judgeLost(ix).violations
	var reasons []string
	accepted := 0
	for _, order := range ix.trial.Orders {
		if !ix.answeredOK(order) {
			continue
		}
		accepted++
		if _, ok := ix.committed[order]; !ok {
			reasons = append(reasons, order+" was answered ok and is in no committed reading: the committed query does not find it, the app answers before it commits, or the row was deleted before it could be read")
			continue
		}
		proved := slices.ContainsFunc(lost, func(v Violation) bool { return v.Order == order })
		if len(ix.byOrder[order]) == 0 && !proved {
			reasons = append(reasons, order+" was answered ok and no event of it could be read from the log")
		}
	}
	if accepted == 0 {
		reasons = append(reasons, "no order was answered ok"+ix.refusal())
	}
	return reasons
}

// refusal is the first error with which the app answered an order, to follow a reason.
func (ix *index) refusal() string {
	for _, order := range ix.trial.Orders {
		if a := ix.answers[order]; a != nil && a.Answer.Error != "" {
			return "; the answer for " + order + " was: " + a.Answer.Error
		}
	}
	return ""
}

// unproxied says what may have passed where neither a fault nor the history
// reaches.
func (ix *index) unproxied() []string {
	var reasons []string
	if ix.backends == 0 {
		reasons = append(reasons, "the servers were not asked for connections that came past the proxies")
	}
	if len(ix.bypassed) > 0 {
		reasons = append(reasons, ix.bypassing())
	}
	if why := ix.opaqueLinks("", ""); why != "" {
		reasons = append(reasons, why)
	}
	expected := [][2]string{{"app", "postgres"}, {"relay", "postgres"}, {"relay", "broker"}}
	if ix.relayInApp {
		expected = [][2]string{{"app", "postgres"}, {"app", "broker"}}
	}
	if slices.Contains(ix.trial.Roles, "consumer") {
		expected = append(expected, [2]string{"consumer", "broker"})
	}
	for _, e := range expected {
		switch {
		case ix.carried(e[0], e[1]):
		case e[0] == ix.publisher() && ix.carried(e[0], "postgres") && len(ix.log)+ix.others == 0:
			// A client may connect at its first publish, and nothing in the log came another way.
			reasons = append(reasons, "the "+e[0]+" talked to Postgres and never to the broker: it found nothing to publish, or it publishes to another broker")
		default:
			reasons = append(reasons, fmt.Sprintf("nothing passed between the %s and the %s proxy: it did not run, or it uses another address", e[0], e[1]))
		}
	}
	// What committed, or may have, on the app's links.
	commits := count(ix.exchanges, func(x *exchange) bool { return x.on("app", "postgres") && (x.committed() || x.Answer == nil) })
	// A consumer may have its effects written by the app.
	if slices.Contains(ix.trial.Roles, "consumer") && !ix.carried("consumer", "postgres") && commits <= len(ix.committed) && len(ix.final[LedgerApplied].Ledger.Applied) > 0 {
		reasons = append(reasons, "the applied query finds effects, and nothing passed between the consumer and the postgres proxy: it reads what others wrote, or the consumer uses another address")
	}
	if commits < len(ix.committed) && !ix.throughApp() {
		reasons = append(reasons, fmt.Sprintf("%d orders are committed and only %d commits were seen on the app's links: the others were written past the proxies",
			len(ix.committed), commits))
	}
	for _, order := range ix.placed() {
		if len(ix.byOrder[order]) > 0 && len(ix.publishesOf(order)) == 0 {
			reasons = append(reasons, "an event of "+order+" is in the log and was seen on no link: it was published past the proxies")
		}
	}
	return reasons
}
