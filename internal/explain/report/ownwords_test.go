package report

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

func TestOurWordsAreReplacedAndTheUsersStay(t *testing.T) {
	w := wording{noun: "request", nameByProcess: map[faults.Role]string{faults.App: "api"}}
	for text, want := range map[string]string{
		"o1 was committed (insert orders). o1's event is late.": "The request was committed (insert orders). The request's event is late.",
		"At +3 ms app.0 was killed, and relay.0 too.":           "At +3 ms api was killed, and the relay too.",
		"consumers.mailer.0 waits for relay.1 (o1).":            "mailer waits for another relay (the request).",
		"retry(o1) has waited for the next order.":              "The copy of the request has waited for the next request.",
		"An order waits in the order's transaction.":            "A request waits in the request's transaction.",
		`It fired at app.0/postgres "update the order o1".`:     `It fired at api/postgres "update the order o1".`,
		"Run replay 'kill at app.0/postgres for o1'.":           "",
		"It had published o1.":                                  "It had published the event of the request.",
		"It came in the order of ids, in the same order.":       "",
		"It sent the order.placed of POST /orders/o1 to go1.":   "",
		"It has the order_id, and the order-service.":           "",
	} {
		if want == "" {
			want = text
		}
		if got := w.sentence(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNoReportOfARouteSpeaksOfOrdersOrInstances(t *testing.T) {
	ours := regexp.MustCompile(`\bo1\b|app\.0|\b(the|an) order\b[^.]`)
	for route, hasOurWords := range map[string]bool{"POST /mails": false, "": true} {
		r := resultWithLossIn(killOfApp, "no-outbox-row", route)
		r.Properties[0].Violations[0].Story = &story.Story{
			Sentences: []string{"app.0 was asked to place o1."}, Steps: []story.Step{{Who: "app.0", Text: "commits o1"}}, Ledgers: []story.Account{{Order: "o1"}},
			Cause: &story.Cause{Name: "no-outbox-row", Mend: "Write the order and its outbox row in one transaction."},
		}
		screen := func(w io.Writer, r Result) error { return WriteScreen(w, r, false) }
		for name, write := range map[string]func(io.Writer, Result) error{"screen": screen, "page": WriteHTML, "JUnit": WriteJUnit, "summary": WriteMarkdown} {
			var b strings.Builder
			if err := write(&b, r); err != nil || ours.MatchString(b.String()) != hasOurWords {
				t.Errorf("%s of the route %q has %q: %v", name, route, ours.FindString(b.String()), err)
			}
		}
		if got := r.Properties[0].Violations[0].Summary; got != "o1 has no event" {
			t.Errorf("the result itself has changed to %q", got)
		}
	}
}

func TestABugNamesTheMailsOfItsOwnRoute(t *testing.T) {
	for route, isNamed := range map[string]bool{"POST /signup": true, "POST /likes": false} {
		r := resultWithLossIn(killOfApp, "no-outbox-row", route)
		r.Routes = []Route{{Name: "POST /signup", Subjects: []string{"Confirm the order"}}, {Name: "POST /likes"}}
		r.Properties[0].Violations[0].Story = &story.Story{Sentences: []string{"o1 was committed."}}
		var b strings.Builder
		if err := WriteScreen(&b, r, false); err != nil || strings.Contains(b.String(), `mails "Confirm the order".`) != isNamed {
			t.Errorf("%s: %v in\n%s", route, err, &b)
		}
	}
}

func TestDualWritesFromOneLineAreOneBug(t *testing.T) {
	for secondLine, want := range map[int]int{138: 1, 150: 2} {
		r := resultWithLossIn(killOfApp, "published-uncommitted", "POST /a", "POST /b")
		for i, line := range []int{138, secondLine} {
			caller := SourceLine{File: "views.py", Number: i}
			r.Properties[0].Violations[i].Places = []Place{
				{Action: "published", Lines: []SourceLine{{File: "mail.py", Number: line}, caller}}, {Action: "committed", Lines: []SourceLine{caller}},
			}
		}
		screen := strings.Join(BugLines(r, false), "\n")
		if got := len(Bugs(r)); got != want || strings.Contains(screen, "also:   POST /b") != (want == 1) {
			t.Errorf("line %d: got %d bugs:\n%s", secondLine, got, screen)
		}
	}
}

func TestTheMapShowsEachBugAtItsProcess(t *testing.T) {
	const atRelay, atMailer = `kill at relay.0/broker "publish" #1 before`, `kill at consumers.mailer.0/broker "ack" #1 after`
	for _, c := range []struct{ fault, cause, want string }{
		{killOfApp, "two-transactions", "[POST /a broken 1 POST /b clean 0 POST /c untested 0 relay clean 0 mailer untested 0]"},
		{atRelay, "marked-before-publish", "[POST /a clean 0 POST /b clean 0 POST /c untested 0 relay broken 1 mailer untested 0]"},
		{atMailer, "ack-before-effect", "[POST /a clean 0 POST /b clean 0 POST /c untested 0 relay clean 0 mailer broken 1]"},
	} {
		r := resultWithLossIn(c.fault, c.cause, "POST /a")
		ways := []Way{{Outbox: []string{"outbox"}, Sender: faults.Relay, Destination: "NATS", Consumers: []faults.Role{"consumers.mailer"}}}
		r.Routes = []Route{
			{Name: "POST /c", Ways: ways}, {Name: "POST /a", Ways: ways, CellsByProcess: map[faults.Role]int{faults.App: 1, faults.Relay: 2}},
			{Name: "POST /b", Ways: ways, CellsByProcess: map[faults.Role]int{faults.App: 1}},
		}
		rows := newSystemMap(r, htmlPageViolations(r))
		nodes := append(append(rows[0].Routes, rows[0].Senders...), rows[0].Consumers...)
		got := fmt.Sprint(lists.Map(nodes, func(n mapNode) string { return fmt.Sprint(n.Name, " ", n.Status, " ", n.Violation) }))
		if len(rows) != 1 || got != c.want {
			t.Errorf("%s: got %d rows, and %s", c.cause, len(rows), got)
		}
	}
}
