// Package story explains a violation to a person: in a few sentences, with the name of its cause, and with a
// diagram of the few steps that led to it. A story is derived from the history and never decides a verdict.
//
// An [orderTrace] collects what the history shows about the violation, up to the harness's probes. The checks of
// [causeChecks] use that trace to find the cause. Then a [narrator] writes the sentences, and a [diagram] lists the
// steps. Last, [probeResults] adds what the probes showed.
package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/properties"
)

// Story explains one violation.
type Story struct {
	// Sentences say what happened to the order, which fault fired, and what is wrong in the end. They also quote a
	// server's error that concerns the order, and say what the probes showed.
	Sentences []string `json:"sentences"`
	// Cause is nil if the history does not show a cause with certainty.
	Cause   *Cause    `json:"cause,omitempty"`
	Steps   []Step    `json:"steps"`
	Ledgers []Account `json:"ledgers"`
	// Database is the kind of the database. It is empty for PostgreSQL.
	Database databases.Kind `json:"database,omitempty"`
	// OmittedSteps counts the steps that did not fit into the diagram.
	OmittedSteps int `json:"omitted_steps,omitempty"`
}

// ExplainViolation returns the story of a violation of a property. It returns nil if the history lacks its trial event.
func ExplainViolation(h []properties.Event, property string, v properties.Violation) *Story {
	if len(h) == 0 || h[0].Trial == nil {
		return nil
	}
	if property == properties.AlarmFires {
		return explainAlarm(h, v)
	}
	allDestinations := h
	if h = history.At(h, faults.Server(v.Destination)); property == properties.NoGhostEvent {
		h = withGhostNamed(h, v)
	}
	view, mistake := history.NewView(historyToExplain(h, v.Outcome)), history.ConsumerMistake{}
	if v.State != nil && v.Outcome == "" { // the story is about the event that spoiled the state, if the history shows it
		mistake = view.FindConsumerMistake()
		v.Order, v.EventID = mistake.Order, mistake.EventID
	}
	t := newTrace(view, property, v)
	t.whole, t.mistake, v.Handler = history.NewView(h), mistake, t.handler
	t.acceptedElsewhere = acceptedElsewhere(allDestinations, view.Trial.Focus, v.Order)
	t.hop = t.findLastHop()
	c := newCauseChecks(t, v, readProbes(h, t, v))
	d := diagram{t, c.consumer, c.errors.serverError}
	actions := d.actions()
	n := narrator{t, c, v.Summary}
	sentences := []string{n.orderSentence(), c.operation.raceSentence(), n.faultSentence(actions, d.processActions()), c.poison.sentence(), c.errors.sentence(), resentChecks{t}.retrySentence(), n.outcomeSentence(), n.missingEventSentence(), t.elsewhereSentence(), n.otherLossesSentence(), c.consumer.copiesSentence(), c.rows.sentence(), c.probes.sentence(t.owingRole), alarmSentence(t)}
	if t.isAboutCopies() {
		sentences = resentChecks{t}.sentences(n, n.faultSentence(actions, d.processActions()))
	}
	ledgers := t.ledgers
	if len(c.probes.list) > 0 || t.handler != "" {
		ledgers = readLedgers(t.whole) // the accounts show the real end, at which a stalled event has arrived
	}
	steps, omitted := d.selectSteps(actions, c.probes.steps())
	return &Story{
		Sentences: slices.DeleteFunc(sentences, func(s string) bool { return s == "" }),
		Cause:     findCause(t, c), Steps: steps, OmittedSteps: omitted, Database: view.Trial.Database, Ledgers: ledgers.summarizeOrdersAround(v.Order),
	}
}
