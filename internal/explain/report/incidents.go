package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// VariantStatus says how the trial of an incident's variant ended.
type VariantStatus string

// These constants are the values of [VariantStatus].
const (
	// VariantViolated means that a claimed property was violated, and that this fails the run.
	VariantViolated VariantStatus = "violated"
	// VariantUnknown means that the trial has no verdict, for example because a fault did not fire.
	VariantUnknown VariantStatus = "unknown"
	// VariantNotTried means that the run ended before the trial, that the trial belongs to another shard, or that it has
	// passed with a smaller backlog.
	VariantNotTried VariantStatus = "not_tried"
	// VariantWarning means that a property was violated, and that the manifest lacks the claim in [Variant.WarnsUnless].
	VariantWarning VariantStatus = "warning"
	// VariantSurvived means that every fault fired and that the trial passed.
	VariantSurvived VariantStatus = "survived"
	// VariantNotApplicable means that the target or the servers lack something that the variant needs.
	VariantNotApplicable VariantStatus = "not_applicable"
)

func variantStatusesWorstFirst() []VariantStatus {
	return []VariantStatus{VariantViolated, VariantUnknown, VariantNotTried, VariantWarning, VariantSurvived, VariantNotApplicable}
}

// Incident is the result of one incident.
type Incident struct {
	Name  string `json:"name"`
	Story string `json:"story"`
	// Status is the worst status of the variants. A variant that needs a claim decides it only if no other variant applies.
	Status   VariantStatus `json:"status"`
	Variants []Variant     `json:"variants"`
}

// Variant is the result of one trial of an incident.
type Variant struct {
	// Name begins with the incident's name, as in "errors/publish (nack)".
	Name   string        `json:"name"`
	Status VariantStatus `json:"status"`
	// Reason says why the variant is unknown, not tried or not applicable.
	Reason string `json:"reason,omitempty"`
	// Fault has the faults on one line, with this target's points in place of the anchors.
	Fault string `json:"fault,omitempty"`
	// WarnsUnless names a claim that the manifest lacks. The variant then does not change the run's verdict.
	WarnsUnless string             `json:"warns_unless,omitempty"`
	Violated    []ViolatedProperty `json:"violated,omitempty"`
	// Scenario is the path of an unknown variant's scenario file. Its history and its logs are beside that file.
	Scenario string `json:"scenario,omitempty"`
	// Orders is set if a link or a server was down while the orders came.
	Orders *OrdersTaken `json:"orders,omitempty"`
	// CatchUp is set if the outbox has worked off a backlog.
	CatchUp *story.CatchUp `json:"catch_up,omitempty"`
	// SmallerBacklog is the number of orders in the backlog, if the target is too slow for as many as the story has.
	SmallerBacklog int `json:"smaller_backlog,omitempty"`
	// Notes say what else the trial has shown, such as what became of poison events.
	Notes []string `json:"notes,omitempty"`
}

// ViolatedProperty is a property that a variant's trial has violated, with the outcome of its first violation.
type ViolatedProperty struct {
	Property string              `json:"property"`
	Outcome  properties.Delivery `json:"outcome,omitempty"`
}

// OrdersTaken says how many orders the app was sent during an outage, and how many of them it answered with ok.
type OrdersTaken struct {
	Sent  int `json:"sent"`
	Taken int `json:"taken"`
	// Unknown is the number of orders whose call had no known outcome, for example because the caller stopped waiting.
	Unknown int `json:"unknown,omitempty"`
	// Seconds is how long the outage lasted in real time, without the time that passed only in the database.
	Seconds float64 `json:"seconds"`
}

// variants returns the variants of all incidents.
func (r Result) variants() (list []Variant) {
	for _, in := range r.Incidents {
		list = append(list, in.Variants...)
	}
	return list
}

func (v Variant) belongsToAnotherShard() bool { return v.Reason == ReasonShard }

// cellStatus returns the status with which the variant counts in [Result.Points].
func (v Variant) cellStatus() Status {
	switch v.Status {
	case VariantUnknown:
		return NotReached
	case VariantNotTried:
		return NotTried
	case VariantNotApplicable:
		return NotApplicable
	}
	return Exercised
}

func (in Incident) worstStatus() VariantStatus {
	variants := in.Variants
	for _, isLessTelling := range []func(Variant) bool{
		func(v Variant) bool { return v.Status == VariantNotApplicable },
		Variant.belongsToAnotherShard,
		func(v Variant) bool { return v.WarnsUnless != "" },
	} {
		if rest := slices.DeleteFunc(slices.Clone(variants), isLessTelling); len(rest) > 0 {
			variants = rest
		}
	}
	for _, status := range variantStatusesWorstFirst() {
		if slices.ContainsFunc(variants, func(v Variant) bool { return v.Status == status }) {
			return status
		}
	}
	return VariantNotTried
}

// WhyNoIncidentWasJudged returns a reason for the verdict unknown if the run has tried all its variants and none of them
// has a verdict. Otherwise it returns "". A single shard may well have no variant.
func (r Result) WhyNoIncidentWasJudged() string {
	if len(r.Incidents) == 0 || r.Shard != nil || r.Points.Exercised > 0 || len(r.NotTried) > 0 {
		return ""
	}
	return "no variant of these incidents was applicable and had a verdict, so the run shows no more than a fault-free run"
}

// FaultOfVariant returns the text that stands for a variant where a [Sighting] has its fault. A sweep has no such fault,
// so it never calls an incident's known failure gone.
func FaultOfVariant(name string) string { return "incident " + name }

// HasSurvived reports whether the target has survived every variant that the fault of a [Sighting] stands for, and at
// least one.
func (r Result) HasSurvived(fault string) bool {
	named := slices.DeleteFunc(r.variants(), func(v Variant) bool { return NewSighting(FaultOfVariant(v.Name), "").Fault != fault })
	return len(named) > 0 && !slices.ContainsFunc(named, func(v Variant) bool { return v.Status != VariantSurvived })
}

// isIncidentClaim reports whether the name is that of a claim which a variant lacked.
func (r Result) isIncidentClaim(name string) bool {
	return slices.ContainsFunc(r.variants(), func(v Variant) bool { return v.WarnsUnless == name })
}

// mergeIncidents joins the incidents of all shards. It takes each variant from the shard that has tried it.
func mergeIncidents(parts []Result) (merged []Incident) {
	// A shard that ended before its first variant does not know how many trials each variant has, so it comes last.
	parts = slices.SortedStableFunc(slices.Values(parts), func(a, b Result) int { return len(b.variants()) - len(a.variants()) })
	for _, part := range parts {
		for _, in := range part.Incidents {
			i := slices.IndexFunc(merged, func(have Incident) bool { return have.Name == in.Name })
			if i < 0 {
				i, merged = len(merged), append(merged, Incident{Name: in.Name, Story: in.Story})
			}
			for _, v := range in.Variants {
				variants := merged[i].Variants
				if j := slices.IndexFunc(variants, func(have Variant) bool { return have.Name == v.Name }); j < 0 {
					merged[i].Variants = append(variants, v)
				} else if variants[j].belongsToAnotherShard() {
					variants[j] = v
				}
			}
		}
	}
	return merged
}

// checkIncidents returns an error if a stored result has a variant that it cannot have.
func (r Result) checkIncidents() error {
	for _, v := range r.variants() {
		if !slices.Contains(variantStatusesWorstFirst(), v.Status) {
			return fmt.Errorf("its variant %q is %q: no such status", v.Name, v.Status)
		}
		if r.Verdict == properties.Pass && (v.Status == VariantViolated || v.Status == VariantUnknown && v.WarnsUnless == "") {
			return fmt.Errorf("its verdict is pass, and its variant %q is %s", v.Name, v.Status)
		}
	}
	return nil
}

// shown words the status, and gives the verdict whose color it takes.
func (s VariantStatus) shown() shownVerdict {
	shown := shownVerdict{Word: strings.ReplaceAll(string(s), "_", " "), Style: properties.UnknownResult}
	switch s {
	case VariantSurvived:
		shown.Style = properties.Pass
	case VariantViolated:
		shown.Style = properties.Fail
	}
	return shown
}

// statusText says in one line how the variant ended, such as "violated: no-stall (stalled)".
func (v Variant) statusText() string {
	var violated []string
	for _, p := range v.Violated {
		violated = append(violated, strings.TrimSuffix(fmt.Sprintf("%s (%s)", p.Property, p.Outcome), " ()"))
	}
	text := appendReason(v.Status.shown().Word, cmp.Or(v.Reason, strings.Join(violated, ", ")))
	if v.WarnsUnless != "" && (v.Status == VariantWarning || v.Status == VariantUnknown) {
		text += "; it counts only with the claim " + v.WarnsUnless
	}
	return text
}

// facts returns the sentences that say what the variant's trial has shown besides its verdict.
func (v Variant) facts() (sentences []string) {
	if o := v.Orders; o != nil {
		sentences = append(sentences, fmt.Sprintf("The app answered %d of %s with ok during the outage, which lasted %.0f s in real time.", o.Taken, lists.Count(o.Sent, "order"), o.Seconds))
		if o.Unknown > 0 {
			sentences = append(sentences, fmt.Sprintf("For %s the caller got no definite answer in time, which is not a refusal.", lists.Count(o.Unknown, "order")))
		}
	}
	if v.CatchUp != nil {
		sentences = append(sentences, v.CatchUp.String())
	}
	if v.Scenario != "" {
		sentences = append(sentences, "The history and the logs are beside its scenario: "+v.Scenario)
	}
	return append(sentences, v.Notes...)
}

// shownIncident is the result of one incident as people read it.
type shownIncident struct {
	Name, Story string
	Shown       shownVerdict
	// Details has a line for each variant that did not simply survive. Variants with the same words share a line.
	Details []string
}

func (r Result) shownIncidents() (list []shownIncident) {
	for _, in := range r.Incidents {
		var texts []string
		namesByText := map[string][]string{}
		for _, v := range in.Variants {
			text, facts := v.statusText(), v.facts()
			if len(facts) > 0 {
				text += ". " + strings.Join(facts, " ")
			}
			if text != string(VariantSurvived) && (!v.belongsToAnotherShard() || r.Shard == nil || in.Status == VariantNotTried) {
				if namesByText[text] == nil {
					texts = append(texts, text)
				}
				namesByText[text] = append(namesByText[text], strings.TrimPrefix(v.Name, in.Name+"/"))
			}
		}
		shown := shownIncident{Name: in.Name, Story: in.Story, Shown: in.Status.shown()}
		for _, text := range texts {
			if names := namesByText[text]; len(names) < len(in.Variants) {
				text = strings.Join(names, ", ") + ": " + text
			} else if rest, ok := strings.CutPrefix(text, shown.Shown.Word); ok { // all variants ended alike, as the incident's line says
				text = strings.TrimLeft(rest, ":. ")
			}
			shown.Details = append(shown.Details, text)
		}
		list = append(list, shown)
	}
	return list
}

// IncidentLines returns the table of the incidents for a text report, or nil for a sweep. Its last line is empty.
func IncidentLines(r Result, color bool) (lines []string) {
	width := 0
	for _, in := range r.Incidents {
		width = max(width, len(in.Name))
	}
	for _, in := range r.shownIncidents() {
		lines = append(lines, in.Shown.line(replaceControlChars(in.Name), width, color))
		lines = append(lines, wrapEach("    ", in.Details...)...)
	}
	if lines == nil {
		return nil
	}
	return append(lines, "")
}

// junitCasesForIncidents returns a test for each variant. A violated variant is skipped, because the suite of its property
// has the failure, and knows whether that is a known one.
func junitCasesForIncidents(r Result) (cases []junitCase) {
	for _, v := range r.variants() {
		if v.belongsToAnotherShard() && r.Shard != nil {
			continue
		}
		c, message := junitCase{Name: v.Name}, newJUnitMessage(string(v.Status), append([]string{v.statusText()}, v.facts()...)...)
		switch {
		case v.Status == VariantUnknown && v.WarnsUnless == "":
			c.Error = message
		case v.Status != VariantSurvived:
			c.Skipped = message
		}
		cases = append(cases, c)
	}
	return cases
}
