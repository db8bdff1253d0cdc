package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// severity says what a violation means for the exit status. The worst comes first.
type severity int

const (
	failsRun severity = iota
	knownFailure
	onlyWarns
	onlyInforms
)

// Finding is a violation with its property.
type Finding struct {
	Violation
	Property Property
}

// Bug is a group of violations with one root. It only shortens reports: no verdict depends on the grouping.
type Bug struct {
	// Finding is the violation that shows the bug best.
	Finding
	others []Finding
}

// Bugs groups all violations of a result, the worst bug first.
func Bugs(r Result) (bugs []Bug) {
	var all []Finding
	for _, p := range r.Properties {
		for _, v := range p.Violations {
			all = append(all, Finding{v, p})
		}
	}
	// Only the first violation of a bug is compared, so that a vague violation cannot join two bugs into one.
	slices.SortStableFunc(all, compareAsExample)
	for _, f := range all {
		if i := slices.IndexFunc(bugs, func(b Bug) bool { return b.sharesRootWith(f) }); i >= 0 {
			bugs[i].others = append(bugs[i].others, f)
		} else {
			bugs = append(bugs, Bug{Finding: f})
		}
	}
	slices.SortStableFunc(bugs, func(a, b Bug) int {
		return cmp.Or(cmp.Compare(a.severity(), b.severity()), cmp.Compare(a.harmRank(), b.harmRank()))
	})
	return bugs
}

func (b Bug) findings() []Finding { return append([]Finding{b.Finding}, b.others...) }

// compareAsExample puts the violation first that tells a user most about its bug.
func compareAsExample(a, b Finding) int {
	return cmp.Or(cmp.Compare(a.severity(), b.severity()), lists.TrueFirst(a.causeName() != "", b.causeName() != ""),
		lists.TrueFirst(a.hasSourceLines(), b.hasSourceLines()), cmp.Compare(a.harmRank(), b.harmRank()), a.Compare(b.Violation))
}

func (f Finding) severity() severity {
	switch {
	case !f.Property.Claimed && !f.Property.Warning:
		return onlyInforms
	case f.Property.knownFailureReason(f.Violation) != "":
		return knownFailure
	case f.Property.Warning:
		return onlyWarns
	}
	return failsRun
}

// harmRank is lowest for the worst harm. Wrong data, which has no outcome, is worse than an event that comes in the end.
func (f Finding) harmRank() int {
	return slices.Index([]properties.Delivery{properties.Lost, properties.Stuck, "", properties.Stalled, properties.Late}, f.Outcome)
}

func (f Finding) causeName() string {
	if f.Story == nil || f.Story.Cause == nil {
		return ""
	}
	return f.Story.Cause.Name
}

// orderSighting is what is known of a violation before it has been replayed and given its lines.
type orderSighting struct {
	Sighting
	order string
}

func (f Finding) sighting() orderSighting {
	return orderSighting{Sighting{Fault: f.Fault, Cause: f.causeName(), Outcome: f.Outcome, Route: f.Route}, f.Order}
}

// MayShareRoot reports whether [Bugs] could group two violations, of which only the sighting and the order are known yet.
func MayShareRoot(a, b Violation) bool {
	if a.Sighting.isInOtherRouteThan(b.Sighting) {
		return false
	}
	if a.Sighting.Cause == "" && a.Sighting.Outcome != b.Sighting.Outcome { // without a cause, only the symptom tells bugs apart
		return false
	}
	return orderSighting{a.Sighting, a.Order}.sharesCauseWith(orderSighting{b.Sighting, b.Order}) && !a.Sighting.hitsOtherCodeThan(b.Sighting)
}

func (s orderSighting) sharesCauseWith(other orderSighting) bool {
	isInOtherRequest := slices.Contains(causesInRequests(), s.Cause) && operationOf(s.order) != operationOf(other.order)
	return areRelatedCauses(s.Cause, other.Cause) && !isInOtherRequest
}

// sharesRootWith reports whether the two violations look alike, and nothing shows that they lie in different code.
func (f Finding) sharesRootWith(other Finding) bool {
	switch {
	case f.Property.knownFailureReason(f.Violation) != other.Property.knownFailureReason(other.Violation):
		return false
	case f.sendsUnstoredFromSameLineAs(other):
		return true
	case f.isInOtherRouteThan(other), f.hasOtherLinesThan(other), f.sighting().hitsOtherCodeThan(other.sighting().Sighting):
		return false
	case f.causeName() == "" || other.causeName() == "":
		isSameCode := f.Property.Name == other.Property.Name && f.isAtSameLinesAs(other)
		return isSameCode || f.symptom() == other.symptom() || f.isOtherViewOf(other)
	}
	return f.sighting().sharesCauseWith(other.sighting())
}

// isOtherViewOf reports whether two properties object to what one fault did to one order.
func (f Finding) isOtherViewOf(other Finding) bool {
	isSameCase := f.Fault != "" && f.Fault == other.Fault && f.Order == other.Order
	return isSameCase && f.Property.Name != other.Property.Name
}

var numberedWordPattern = lazyregexp.New(`[\w.-]*\d[\w.-]*`)

// symptom describes the violation without its orders, ids, counts and times.
func (f Finding) symptom() string {
	f.Summary = cmp.Or(f.rawSummary, f.Summary)
	return f.Property.Name + " " + numberedWordPattern.ReplaceAllString(summaryWithOutcome(f.Violation), "N")
}

func operationOf(order string) string {
	name, _ := manifest.SplitToken(order)
	return name
}

func (f Finding) hasSourceLines() bool {
	return slices.ContainsFunc(f.Places, func(p Place) bool { return len(p.Lines) > 0 })
}

func (f Finding) hasOtherLinesThan(other Finding) bool {
	return f.hasSourceLines() && other.hasSourceLines() && !slices.ContainsFunc(f.Places, func(p Place) bool {
		return len(p.Lines) > 0 && slices.ContainsFunc(other.Places, func(q Place) bool { return slices.Equal(p.Lines, q.Lines) })
	})
}

// hitsOtherCodeThan reports whether something went missing in both violations, after faults in different programs. That
// says nothing about a duplicate, which a fault in the relay provokes as well as one in the consumer.
func (s Sighting) hitsOtherCodeThan(other Sighting) bool {
	if s.Outcome == "" || other.Outcome == "" {
		return false
	}
	// Each client has its own timeouts, and its own way to connect again.
	stallsInTwoWays := s.Outcome != properties.Lost && other.Cause != "" && s.Cause != other.Cause
	byServer := stallsInTwoWays || strings.HasPrefix(s.Fault, string(faults.Silence))
	mine, others := faultedPrograms(s.Fault, byServer), faultedPrograms(other.Fault, byServer)
	return len(mine) > 0 && len(others) > 0 && !slices.ContainsFunc(mine, func(name string) bool { return slices.Contains(others, name) })
}

// linkPattern also matches the fault of a [Sighting], which lacks the numbers that the parser of faults needs.
var linkPattern = lazyregexp.New(` (app|relay|consumer|consumers\.[\w-]+)(?:\.[\d*]+)?(/\w+)? `)

func faultedPrograms(fault string, withServer bool) (names []string) {
	for _, m := range linkPattern.FindAllStringSubmatch(fault, -1) {
		if withServer {
			m[1] += m[2]
		}
		names = append(names, m[1])
	}
	return names
}

// relatedCauses lists the groups of causes that one mistake gets, depending on the fault or the property that shows it.
func relatedCauses() [][]string {
	return [][]string{
		{"no-outbox-row", "two-transactions", "change-without-event", "outbox-write-rolled-back"},
		{"row-without-order", "two-transactions"},
		{"consumer-dual-write", "two-transactions"},
		{"no-outbox-row", "published-uncommitted"},
		{"marked-without-ack", "gave-up-after-error", "retries-run-out"},
		{"marked-before-publish", "marked-without-ack"},
		{"ack-before-effect", "ack-after-error", "auto-ack", "offset-skipped", "taken-before-effect"},
		{"claim-never-ends", "row-not-taken-up"},
		{"gave-up-after-error", "row-not-taken-up"},
		{"recorded-before-effect", "redelivery-skipped"},
		{"stopped-for-good", "stopped-after-error", "idle-after-error", "publishing-stopped", "stopped-after-restart", "channel-not-reopened", "not-subscribed-again"},
		{"row-not-claimed", "polls-overlap", "two-senders", "sent-row-taken-again"},
		{"duplicate-taken-for-error", "duplicate-requeued"},
		{"event-overtaken", "published-out-of-turn"},
	}
}

// areRelatedCauses reports whether one bug may show by both causes.
func areRelatedCauses(a, b string) bool {
	return a == b || slices.ContainsFunc(relatedCauses(), func(group []string) bool { return slices.Contains(group, a) && slices.Contains(group, b) })
}

// causesInRequests lists the causes that lie in the code of one operation, so that each operation needs its own fix.
func causesInRequests() []string {
	return []string{"no-outbox-row", "two-transactions", "change-without-event", "outbox-write-rolled-back", "outbox-write-fails", "row-without-order",
		"row-left-out", "published-uncommitted", "check-without-lock", "event-for-a-retry"}
}

// explains reports whether a sighting of the property, which may not have been replayed, belongs to this bug.
func (b Bug) explains(property string, s Sighting) bool {
	seen := Sighting{Fault: s.Fault, Outcome: s.Outcome}
	return slices.ContainsFunc(b.findings(), func(f Finding) bool {
		isAlike := areRelatedCauses(f.causeName(), s.Cause) && !f.sighting().hitsOtherCodeThan(seen) && !f.sighting().isInOtherRouteThan(s)
		return f.Property.Name == property && (f.Sighting == s || isAlike)
	})
}

// countFurtherFaults counts the kinds of fault that showed the bug, besides that of its example. It leaves out a sighting
// that could belong to another of the bugs.
func (b Bug) countFurtherFaults(bugs []Bug) int {
	kindOf := func(f Finding) string { return cmp.Or(f.Sighting.Fault, NewSighting(f.Fault, "").Fault) }
	kinds := map[string]bool{}
	for _, f := range b.findings() {
		kinds[kindOf(f)] = true
	}
	for _, s := range b.Property.Seen {
		if b.explains(b.Property.Name, s.Sighting) && countExplanations(bugs, b.Property.Name, s.Sighting) == 1 {
			kinds[s.Fault] = true
		}
	}
	delete(kinds, kindOf(b.Finding))
	delete(kinds, NewSighting("", "").Fault)
	return len(kinds)
}

func countExplanations(bugs []Bug, property string, s Sighting) (n int) {
	for _, b := range bugs {
		if b.explains(property, s) {
			n++
		}
	}
	return n
}

// unreplayedCauses returns the causes that fail the run and that no bug shows. A sweep replays only some violations.
func unreplayedCauses(r Result, bugs []Bug) (names []string) {
	for _, p := range r.Properties {
		for _, s := range p.Seen {
			isNewFailure := p.Claimed && s.Known == "" && s.Cause != ""
			if isNewFailure && countExplanations(bugs, p.Name, s.Sighting) == 0 {
				names = append(names, withRoute(s.Route, s.Cause))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
