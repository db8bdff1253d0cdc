package route

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// placement says where a step stands, seen from the commit of the business row.
type placement string

const (
	nowhere      placement = "nowhere"
	beforeCommit placement = "before"
	withCommit   placement = "with"
	afterCommit  placement = "after"
)

// service is a drawn handler. It changes some items, and each has one output. Only an output withCommit is correct.
type service struct {
	Kind, Outbox                         string
	Items, ItemsPerCommit                int
	Output, Audit                        placement
	IsMail, HasTableForEach, HasLimit    bool
	HasEventID, HasStatus, HasUUIDs      bool
	IsRelayEager, DuplicatesWithoutFault bool
}

func drawService(t *rapid.T) service {
	is := func(name string) bool { return rapid.Bool().Draw(t, name) }
	s := service{
		Kind:   rapid.SampledFrom([]string{outboxrow.Insert, outboxrow.Update, outboxrow.Delete}).Draw(t, "kind"),
		Outbox: rapid.SampledFrom([]string{"outbox", "domain_events"}).Draw(t, "outbox"),
		Output: rapid.SampledFrom([]placement{withCommit, afterCommit, beforeCommit}).Draw(t, "output"),
		Audit:  rapid.SampledFrom([]placement{nowhere, beforeCommit, withCommit, afterCommit}).Draw(t, "audit"),
		Items:  rapid.IntRange(1, 3).Draw(t, "items"),

		HasTableForEach: is("tables"), HasLimit: is("rate limit"), HasEventID: is("event id"), HasStatus: is("status"),
		HasUUIDs: is("uuids"), IsRelayEager: is("eager relay"), DuplicatesWithoutFault: is("duplicates"),
	}
	s.ItemsPerCommit = rapid.IntRange(1, s.Items).Draw(t, "items per commit")
	s.IsMail = s.Output != withCommit && is("mail")
	if s.IsMail && s.Output == beforeCommit && s.HasTableForEach {
		// A mail that shares a value with an earlier row looks like that row's mail, and its own row like a record of the sending.
		s.HasStatus = false
	}
	return s
}

// step is a commit or a direct mail. The model's truth is which items it changes, and for which it sets off an output.
type step struct {
	rows           []outboxrow.Change
	changes, sends []int
}

// execution is one run of a service. Each has other ids.
type execution struct {
	service
	number int
}

func (x execution) id(table, item int) string {
	if x.HasUUIDs {
		return fmt.Sprintf("7c9e66a%d-742b-40de-944b-e07fc%df90ae%d", table, x.number, item)
	}
	return fmt.Sprintf("%d%d00%d", table, x.number, item)
}

func (s service) tableOf(item int) string {
	if s.HasTableForEach {
		return []string{"orders", "payments", "parcels"}[item]
	}
	return "orders"
}

func (x execution) businessRow(item int) outboxrow.Change {
	if x.Kind == outboxrow.Delete {
		return rowOf(x.Kind, x.tableOf(item), x.id(1, item))
	}
	return rowOf(x.Kind, x.tableOf(item), x.id(1, item), "status", "ready")
}

func (x execution) payload(item int) string {
	fields := fmt.Sprintf(`"type":"%s.changed","item":%q`, x.tableOf(item), x.id(1, item))
	if x.HasStatus {
		fields += `,"status":"ready"`
	}
	return fields
}

func (x execution) message(item int, at time.Duration) Message {
	fields := fmt.Sprintf(`"at":%q,%s`, time.Unix(1700000000, 0).Add(at).UTC().Format(time.RFC3339Nano), x.payload(item))
	if x.HasEventID {
		fields += fmt.Sprintf(`,"id":%q`, x.id(2, item))
	}
	m := messageOf(at, "{"+fields+"}")
	if x.IsMail {
		m.Destination, m.Program = mailServer, faults.App
	}
	return m
}

func place(steps []step, extra step, where placement) []step {
	switch where {
	case beforeCommit:
		return append([]step{extra}, steps...)
	case afterCommit:
		return append(steps, extra)
	case withCommit:
		i := slices.IndexFunc(steps, func(s step) bool { return len(s.changes) > 0 })
		steps[i].rows, steps[i].sends = append(extra.rows, steps[i].rows...), append(extra.sends, steps[i].sends...)
	case nowhere:
	}
	return steps
}

func (x execution) steps() (steps []step) {
	if x.HasLimit {
		steps = []step{{rows: []outboxrow.Change{rowOf(outboxrow.Insert, "rate_limits", x.id(4, 0))}}}
	}
	for items := range slices.Chunk([]int{0, 1, 2}[:x.Items], x.ItemsPerCommit) {
		business, output := step{changes: items}, step{sends: items}
		for _, item := range items {
			business.rows = append(business.rows, x.businessRow(item))
			if !x.IsMail {
				output.rows = append(output.rows, rowOf(outboxrow.Insert, x.Outbox, x.id(2, item), "payload", "{"+x.payload(item)+"}"))
			}
		}
		audit := step{rows: []outboxrow.Change{rowOf(outboxrow.Insert, "audit", x.id(3, items[0]), "target", x.id(1, items[0]))}}
		steps = append(steps, place(place([]step{business}, audit, x.Audit), output, x.Output)...)
	}
	return steps
}

// play returns what the steps leave once the relay has caught up.
func (x execution) play(steps []step, hasDuplicates bool) Lesson {
	l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: time.Duration(len(steps)+1) * time.Second}}}
	for i, s := range steps {
		at := time.Duration(i+1) * time.Second
		if len(s.rows) > 0 {
			l.Commits = append(l.Commits, commitOf(at, faults.App, s.rows...))
		}
		if at += time.Millisecond; !x.IsMail && !x.IsRelayEager {
			at += time.Minute
		}
		for _, item := range s.sends {
			if l.Sent = append(l.Sent, x.message(item, at)); hasDuplicates {
				l.Sent = append(l.Sent, x.message(item, at+time.Millisecond))
			}
			if !x.IsMail {
				l.Commits = append(l.Commits, commitOf(at, faults.Relay, rowOf(outboxrow.Delete, x.Outbox, x.id(2, item))))
			}
		}
	}
	slices.SortStableFunc(l.Commits, func(a, b Commit) int { return int(a.At - b.At) })
	slices.SortStableFunc(l.Sent, func(a, b Message) int { return int(a.At - b.At) })
	return l
}

type verdict struct{ hasLoss, hasGhost bool }

func truthOf(steps []step) (_ verdict, changed, sent int) {
	for _, s := range steps {
		changed, sent = changed+len(s.changes), sent+len(s.sends)
	}
	return verdict{hasLoss: changed > sent, hasGhost: sent > changed}, changed, sent
}

func judge(r *Route, trial Lesson) (v verdict, distinct int) {
	a, isSeen, settled := r.Attribute(trial.Calls, trial.Commits), map[string]bool{}, map[string]int{}
	for _, m := range trial.Sent {
		for _, e := range r.Reader(m.Destination, "o1")(m.Message) {
			if !isSeen[e.ID] {
				settled[e.Type]++
			}
			isSeen[e.ID] = true
		}
	}
	if !a.IsCommitted("o1") {
		return verdict{hasGhost: len(isSeen) > 0}, len(isSeen)
	}
	for _, eventType := range a.NotDue("o1", len(isSeen) > 0) {
		settled[eventType]++
	}
	return verdict{hasLoss: slices.ContainsFunc(r.Outputs, func(o Output) bool { return settled[o.Type] < len(o.Due) })}, len(isSeen)
}

func checkCrashes(t *rapid.T) {
	s := drawService(t)
	first, trial := execution{s, 1}, execution{s, 2}
	lesson := withBackground(first.play(first.steps(), s.DuplicatesWithoutFault))
	lesson.Background.Changes[Change{outboxrow.Insert, "rate_limits"}] = true
	r, steps := mustLearn(t, lesson), trial.steps()
	for count := range len(steps) + 1 {
		want, changed, sent := truthOf(steps[:count])
		// A request that has committed its first item may have any of its outputs.
		want.hasGhost = want.hasGhost && changed == 0
		if got, distinct := judge(r, trial.play(steps[:count], true)); got != want || distinct != sent {
			t.Fatalf("%+v\nafter %d steps: got %+v with %d events, want %+v with %d\n%+v", s, count, got, distinct, want, sent, r.Entry())
		}
	}
}

func TestEachCrashOfADrawnServiceGetsTheModelsVerdict(t *testing.T) {
	if flag.Lookup("rapid.seed").Value.String() == "0" {
		if err := flag.Set("rapid.seed", "1"); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, checkCrashes)
}
