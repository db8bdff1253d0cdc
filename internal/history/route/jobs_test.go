package route

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAJobOwesTheRowsOfItsWorker(t *testing.T) {
	const payload = `{"type":"bill","order":1001}`
	order, job := rowOf(outboxrow.Insert, "orders", "1001"), rowOf(outboxrow.Insert, "jobs", "2001", "args", payload)
	work := []Commit{
		commitOf(20, faults.Relay, rowOf(outboxrow.Insert, "claims", "4001", "job_id", "2001")),
		commitOf(21, faults.Relay, rowOf(outboxrow.Insert, "invoices", "3001", "order_id", "1001")),
		commitOf(22, faults.Relay, rowOf(outboxrow.Delete, "claims", "4001"), rowOf(outboxrow.Delete, "jobs", "2001")),
	}
	for name, c := range map[string]struct {
		request []Commit
		sent    []Message
		want    string
	}{
		"in one transaction":     {[]Commit{commitOf(1, faults.App, order, job)}, nil, "[insert orders] [job insert invoices] [jobs]"},
		"after the commit":       {[]Commit{commitOf(1, faults.App, order), commitOf(2, faults.App, job)}, nil, "[insert orders] [job insert invoices] [jobs]"},
		"in memory":              {[]Commit{commitOf(1, faults.App, order)}, nil, "[insert orders] [job insert invoices] []"},
		"a sender's bookkeeping": {[]Commit{commitOf(1, faults.App, order, job)}, []Message{messageOf(21, payload)}, "[] [] []"},
	} {
		work := work
		if name == "in memory" {
			work = work[1:2]
		}
		l := Lesson{Activity: Activity{Commits: append(c.request, work...), Sent: c.sent}, Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		r, err := LearnJobs(withBackground(l), manifest.Route{})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Outputs) == 0 {
			r.Outbox = nil
		}
		wantEqual(t, name, fmt.Sprint(r.Entry().Decides, r.Entry().Owes, r.Outbox), c.want)
	}
}

func TestAJobThatSendsOwesTheRowsThatCannotRecordItsAttempt(t *testing.T) {
	const payload, line = `{"type":"bill","order":1001}`, "job insert invoices"
	for _, c := range []struct {
		name, column, value string
		sentAt              time.Duration
		listed              []string
		want                string
	}{
		{"before the message", "order_id", "1001", 25, nil, "[job insert invoices] 0"},
		{"before the answer", "order_id", "1001", 35, nil, "[job insert invoices] 0"},
		{"after the message", "order_id", "1001", 15, nil, "[] 1"},
		{"after the message, and listed", "order_id", "1001", 15, []string{line}, "[job insert invoices] 0"},
		{"about nothing", "worker", "w1", 25, nil, "[] 1"},
		{"about the job", "job_id", "2001", 25, nil, "[] 0"},
	} {
		l := Lesson{Sent: []Message{messageOf(c.sentAt, payload)}, Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "orders", "1001"), rowOf(outboxrow.Insert, "jobs", "2001", "args", payload)),
			commitOf(20, faults.Relay, rowOf(outboxrow.Insert, "invoices", "3001", c.column, c.value)),
			commitOf(30, faults.Relay, rowOf(outboxrow.Delete, "jobs", "2001")),
		}
		if c.name == "before the answer" {
			l.Commits[1].At, l.Commits[1].Program, l.Commits[1].LastRead = 5, faults.App, "select jobs"
		}
		r, err := LearnJobs(withBackground(l), manifest.Route{Owes: c.listed})
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, c.name, fmt.Sprint(r.Entry().Owes, len(r.LeftOut)), c.want)
	}
}

func TestAWorkerInTheAppMayBeQuickerThanTheAnswer(t *testing.T) {
	for read, want := range map[label.Label]string{"select jobs": "[job insert invoices]", "select orders": "[]"} {
		l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		l.Commits = []Commit{
			commitOf(1, faults.App, rowOf(outboxrow.Insert, "orders", "1001"), rowOf(outboxrow.Insert, "jobs", "2001")),
			commitOf(5, faults.App, rowOf(outboxrow.Insert, "invoices", "3001", "order_id", "1001")), commitOf(20, faults.App, rowOf(outboxrow.Delete, "jobs", "2001")),
		}
		l.Commits[1].LastRead = read
		r, err := LearnJobs(withBackground(l), manifest.Route{})
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, string(read), fmt.Sprint(r.Entry().Owes), want)
	}
}

func TestAMarkAloneIsNoWorkOfAJob(t *testing.T) {
	mark := rowOf(outboxrow.Update, "flips", "1001", "state", "done")
	for want, work := range map[int][]outboxrow.Change{0: {mark}, 2: {mark, rowOf(outboxrow.Insert, "bills", "3001", "flip_id", "1001")}} {
		l := Lesson{Calls: []Call{{Token: "o1", AnsweredAt: 10}}}
		l.Commits = []Commit{commitOf(1, faults.App, rowOf(outboxrow.Insert, "flips", "1001", "state", "new")), commitOf(20, faults.Relay, work...)}
		r, err := LearnJobs(withBackground(l), manifest.Route{})
		if err != nil || len(r.Outputs) != want {
			t.Errorf("got %v and %v, want %d outputs", r.Entry().Owes, err, want)
		}
	}
}

func TestAJobMayMoveANumberInAnOldRow(t *testing.T) {
	shelf := func(copies string) outboxrow.Change {
		row := outboxrow.Change{Summary: outboxrow.Summary{Kind: outboxrow.Update}, Text: "id[integer]:1 copies[integer]:" + copies}
		return row.In(&outboxrow.Table{Name: "shelf", BareName: "shelf", Key: []string{"id"}})
	}
	for before, want := range map[string]string{"8": "[job adjust shelf.copies] 0", "7": "[] 1"} {
		l := Lesson{Calls: []Call{{Token: "o1", SentAt: 1, AnsweredAt: 10}}, EarlierRows: []outboxrow.Change{shelf(before)}}
		l.Commits = []Commit{
			commitOf(2, faults.App, rowOf(outboxrow.Insert, "loans", "1001"), rowOf(outboxrow.Insert, "jobs", "2001")),
			commitOf(20, faults.Relay, shelf("7"), rowOf(outboxrow.Delete, "jobs", "2001")),
		}
		r, err := LearnJobs(withBackground(l), manifest.Route{})
		if err != nil {
			t.Fatal(err)
		}
		wantEqual(t, before, fmt.Sprint(r.Entry().Owes, len(r.LeftOut)), want)
	}
}

func TestAGuestOwesOnlyWhatItsHostHasNotShown(t *testing.T) {
	for when, want := range map[time.Duration]string{4: "insert invoices", 30: "insert invoices, insert tallies"} {
		l := shopLesson(1)
		tally := func(at time.Duration) Commit {
			return commitOf(at, faults.App, rowOf(outboxrow.Insert, "tallies", fmt.Sprint(5000+at), "order_id", "1001"))
		}
		l.Delivered[0].Program, l.Delivered[0].At, l.Commits[1].Program, l.Commits[1].At = faults.App, 10, faults.App, 20
		l.Commits = append(l.Commits, tally(when))
		if when < 20 {
			l.Commits[1], l.Commits[2] = l.Commits[2], l.Commits[1]
		}
		l.TimeOfHosts = map[faults.Role][]footprint.Span{faults.App: {{To: 10}}}
		r := mustLearn(t, l)
		got := strings.ReplaceAll(strings.Join(r.Entry().Owes[1:], ", "), placed+" -> consumers.in-app ", "")
		wantEqual(t, fmt.Sprint(when), got, want)
		wantEqual(t, "host", manifest.ConsumerIn(r.Target(manifest.Target{}).Manifest, manifest.RoleApp).Key, "consumers.in-app")
	}
}
