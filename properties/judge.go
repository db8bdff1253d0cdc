package properties

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties/internal/check"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
	"github.com/outboxtest/outboxtest/properties/internal/rules"
)

// Verdict is pass, fail or unknown. Fail outranks unknown, and unknown outranks pass.
type Verdict string

// These constants are the three possible verdicts.
const (
	Pass          Verdict = "pass"
	Fail          Verdict = "fail"
	UnknownResult Verdict = "unknown"
)

// Worse returns the worse of two verdicts.
func (v Verdict) Worse(other Verdict) Verdict {
	for _, w := range []Verdict{Fail, UnknownResult} {
		if v == w || other == w {
			return w
		}
	}
	return Pass
}

// Violation is one case in which the target broke a property, together with the evidence.
type Violation struct {
	// Summary is one sentence. It has no ids, ports or times, so a replay gives the same sentence.
	Summary string `json:"summary"`
	// Order is the harness's name for the affected order, such as o1. It is empty if the harness could not tell
	// which order is affected.
	Order    string `json:"order,omitempty"`
	EventID  string `json:"event_id,omitempty"`
	Consumer string `json:"consumer,omitempty"`
	// Handler is set if the target has no broker, and the violation is about the effects of one handler.
	Handler string `json:"handler,omitempty"`
	// Destination is set if the violation is about an entry under the manifest's key destinations, such as destinations.mail.
	Destination string `json:"destination,omitempty"`
	// Outcome says what became of a missing event or effect. It is empty for other violations, and in the history of
	// a release that had no probes.
	Outcome Delivery `json:"outcome,omitempty"`
	// State is set if the violation is about the manifest's state queries. It has the rows that differed.
	State *State `json:"state,omitempty"`
	// Evidence is a timeline of the relevant events, followed by notes. A person can use it to check the
	// violation. The list is empty for the violations that follow the first 20 of a property.
	Evidence []string `json:"evidence"`
}

// Note is something that the user should know about a trial, although it breaks no rule.
type Note struct {
	// Text is one sentence. It has no ids, ports or times of day, so a replay gives the same sentence.
	Text string `json:"text"`
	// Outcome is [Late] if the note is about an event or an effect that came late. Fault is then the last fault
	// before it, if there was one.
	Outcome Delivery `json:"outcome,omitempty"`
	Fault   string   `json:"fault,omitempty"`
	// IsAboutTarget means that the note follows from the manifest, and says nothing about this trial in particular.
	IsAboutTarget bool `json:"-"`
}

// Result is the verdict of one property on one history.
type Result struct {
	Property string  `json:"name"`
	Claimed  bool    `json:"claimed"`
	Verdict  Verdict `json:"verdict"`
	// Warning means that the property is violated and not claimed, and that the user should still fix the violation.
	// A warning does not change the overall verdict.
	Warning bool `json:"warning,omitempty"`
	// Why lists the reasons for an unknown verdict.
	Why        []string    `json:"why,omitempty"`
	Violations []Violation `json:"violations,omitempty"`
}

// Judgement is the verdict of all properties on one history.
type Judgement struct {
	Verdict Verdict  `json:"verdict"`
	Results []Result `json:"results"`
	// Why lists the reasons for an unknown verdict that concern the whole trial. Either the history is invalid, or
	// the trial did not test enough to pass.
	Why []string `json:"why,omitempty"`
	// Blame is set if a server lost what it had acknowledged. It names the server, or the setting that allowed the
	// loss. Such a loss is no violation.
	Blame string `json:"blame,omitempty"`
	// Caveat is set if the Postgres WAL could not be read. It says which facts the harness took from the
	// network traffic instead.
	Caveat string `json:"caveat,omitempty"`
	// Notes say what the user should know about the trial, although it breaks no rule.
	Notes []Note `json:"notes,omitempty"`
	// RealTimeToConfirm is set if a claimed property or a warning is unknown because a probe had moved the time before the
	// violation. A trial that waits so long before it moves the time can decide.
	RealTimeToConfirm RealWait `json:"-"`
}

// Judge checks the history against every property. It has no side effects, accepts any events, and never panics. A
// property that Judge cannot decide gets the verdict unknown, with a reason.
func Judge(h []Event) Judgement {
	f, invalid := factsOf(h)
	return judgeFacts(h, f, invalid)
}

// judgeFacts takes the results of [factsOf].
func judgeFacts(h []Event, f *facts.Facts, invalid []string) Judgement {
	var claims []string
	hasProbes, hasHandlers := true, false
	if len(h) > 0 && h[0].Trial != nil {
		claims, hasProbes, hasHandlers = h[0].Trial.Claims, h[0].Trial.Waits != nil, h[0].Trial.HasHandlers()
	}
	j := Judgement{Verdict: Pass, Caveat: unreadPostgresLogCaveat(h)}
	review := rules.NewMoveReview(f)
	for _, rule := range rules.All() {
		if rule.NeedsProbes && !hasProbes || rule.NeedsBroker && hasHandlers {
			continue
		}
		claimed := rule.IsAlwaysRequired || slices.Contains(claims, rule.Name)
		finding := rules.Finding{NotApplicable: true}
		if f == nil {
			finding.UnknownReasons = []string{"nothing can be judged: " + invalid[0]}
		} else {
			finding = j.blameServerFor(applyRule(rule, review), f)
		}
		if slices.Contains(claims, rule.Name) || !rule.MayNotApply || !finding.NotApplicable {
			j.add(rule, claimed, finding)
		}
	}
	if f == nil {
		j.Why = invalid
		return j
	}
	for _, claim := range claims { // a claim that no rule checks must not pass silently
		if !slices.ContainsFunc(j.Results, func(r Result) bool { return r.Property == claim }) {
			j.add(rules.Rule{Name: claim}, true, rules.Finding{UnknownReasons: []string{"no rule judges this claim; `outboxtest list` names the properties that can be claimed"}})
		}
	}
	crash := runCatchingPanic("checking whether a server lost data", func() {
		j.Blame = cmp.Or(j.Blame, check.DescribeUndoneOrders(f), check.DescribeRestartLoss(f), check.DescribeBrokerLoss(f))
	})
	j.Notes = append(j.Notes, notesOf(f)...)
	if j.Why = append(reasonsNotToPass(f), crash...); len(j.Why) > 0 {
		j.Verdict = j.Verdict.Worse(UnknownResult)
	}
	return j
}

// blameServerFor takes a finding's violations away if a server has lost data in its restart.
func (j *Judgement) blameServerFor(finding rules.Finding, f *facts.Facts) rules.Finding {
	if what := f.Restarts.DescribeSweepingLoss(); what != "" && len(finding.Violations) > 0 {
		finding.UnknownReasons = append(finding.UnknownReasons, finding.Violations[0].Summary+", but a server lost data in its restart")
		finding.Violations, j.Blame = nil, what
	}
	return finding
}

func notesOf(f *facts.Facts) (notes []Note) {
	for _, note := range rules.LateNotes(f) {
		notes = append(notes, Note{Text: note.Text, Outcome: Late, Fault: note.Fault})
	}
	for _, text := range slices.Concat(rules.TimerNotes(f), rules.PoisonNotes(f), rules.GivenUpNotes(f), rules.ParkedNotes(f), rules.StateNotes(f), rules.AlarmNotes(f), f.History.LatestReading(history.LedgerWitness).Unlisted) {
		notes = append(notes, Note{Text: text})
	}
	if text := rules.IDOnlyNote(f); text != "" {
		notes = append(notes, Note{Text: text, IsAboutTarget: true})
	}
	return notes
}

// add appends the result of one property, and updates the overall verdict.
func (j *Judgement) add(rule rules.Rule, claimed bool, finding rules.Finding) {
	r := Result{Property: rule.Name, Claimed: claimed, Verdict: Pass, Why: finding.UnknownReasons}
	if len(r.Why) > 0 {
		r.Verdict = UnknownResult
	}
	for _, v := range finding.Violations {
		r.Verdict, r.Violations = Fail, append(r.Violations, Violation(v))
	}
	r.Warning = rule.Warns && !claimed && r.Verdict == Fail
	if claimed || rule.Warns {
		j.RealTimeToConfirm = cmp.Or(j.RealTimeToConfirm, finding.RealTime)
	}
	if j.Results = append(j.Results, r); claimed {
		j.Verdict = j.Verdict.Worse(r.Verdict)
	}
}

// Earned returns the reasons why a history without a violation has not tested enough to pass. The list is empty if
// the history can pass. A fault-free run must have produced all the data that the rules read. A run with faults
// must have injected every planned fault.
func Earned(h []Event) []string {
	f, invalid := factsOf(h)
	if f == nil {
		return invalid
	}
	return reasonsNotToPass(f)
}

// BaselineOf returns the baseline of a fault-free history, or nil if the history does not pass.
func BaselineOf(h []Event) *Baseline {
	f, invalid := factsOf(h)
	if judgeFacts(h, f, invalid).Verdict != Pass || len(h[0].Trial.Faults) > 0 {
		return nil
	}
	baseline := f.Baseline()
	finder := eventpath.NewFinder(f.History)
	baseline.Outbox, baseline.Cursor, baseline.ConsumerOutboxes = finder.Tables(), finder.Cursor(), finder.ConsumerOutboxes()
	baseline.Sources, baseline.Hops = eventpath.Sources(h), finder.LearnedHops()
	return baseline
}

// PositionShown reports whether a relay confirmed a slot's WAL position at some time after the broker had stored
// an event. Without such a confirmation, a fault-free run cannot test [PositionNeverPassesDelivery]. The result is
// also true if no client streams from a replication slot.
func PositionShown(h []Event) bool {
	f := facts.New(h)
	replication := f.Traffic.Replication()
	return replication.StreamCount == 0 || replication.HasConfirmationSinceFirstStoredEvent(f.Publishes.StoredSeqByEvent())
}

// factsOf returns the facts of a valid history. For an invalid history, it returns nil and the reasons why the
// history is invalid.
func factsOf(h []Event) (f *facts.Facts, invalid []string) {
	crash := runCatchingPanic("checking the history", func() {
		if invalid = check.Validate(h); len(invalid) == 0 {
			f = facts.New(h)
		}
	})
	return f, append(invalid, crash...)
}

func applyRule(rule rules.Rule, review rules.MoveReview) (finding rules.Finding) {
	crash := runCatchingPanic("judging "+rule.Name, func() { finding = review.JudgeAtEachDestination(rule) })
	finding.UnknownReasons = append(finding.UnknownReasons, crash...)
	return finding
}

func reasonsNotToPass(f *facts.Facts) (reasons []string) {
	crash := runCatchingPanic("checking whether a pass was earned", func() { reasons = check.ReasonsNotToPass(f) })
	return append(reasons, crash...)
}

// runCatchingPanic calls run. If run panics, the result is a reason for the verdict unknown, because a check that crashed has
// proved nothing.
func runCatchingPanic(step string, run func()) (reasons []string) {
	defer func() {
		if p := recover(); p != nil {
			reasons = []string{fmt.Sprintf("%s failed, which is a defect of outboxtest: %v", step, p)}
		}
	}()
	run()
	return nil
}

// unreadPostgresLogCaveat returns the text for [Judgement.Caveat], or "" if the Postgres WAL was readable.
func unreadPostgresLogCaveat(h []Event) string {
	for _, e := range h {
		if l := e.Ledger; l != nil && l.Name == LedgerCommits && l.Unread != "" {
			return l.Unread + ". So the harness has only the SQL text and its replies to tell which request commits an order, which exchanges are idle, " +
				"whether a deleted order was committed, and in which order the commits happened. It may miss a write by a function or a trigger"
		}
	}
	return ""
}
