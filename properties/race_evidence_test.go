package properties

import (
	"strings"
	"testing"
)

// manyPolls is more than the evidence shows on one side of a commit.
const manyPolls = 12

// The evidence for a missing event shows a truncate of the outbox, however late it came.
func TestAnEmptiedTableIsTold(t *testing.T) {
	b := begin("o1").place("o1")
	for range manyPolls {
		b.sql(relay, "select outbox", "commit")
	}
	h := b.sql(relay, "truncate outbox").drain(BasisPromise).end()
	for _, r := range Judge(h).Results {
		if r.Property == NoLostEvent && (len(r.Violations) != 1 || !has(r.Violations[0].Evidence, "truncate outbox")) {
			t.Errorf("%s: %+v", r.Verdict, r.Violations)
		}
	}
}

// The evidence shows the write that marked the row, after any number of reads. It does not mistake the commit of
// an overlapping order for the order's own.
func TestTheWriteBesideACommitIsTold(t *testing.T) {
	b := begin("o1", "o2").call("o1").sql(app, "begin", work, "insert outbox")
	b.add(Event{Kind: KindCall, Call: &Call{Op: "place", Order: "o2", Customer: "c1", Instance: "app.1"}}).sql("app.1/postgres", "begin", work, "commit").answer("o2", OK).row("o2")
	for range manyPolls {
		b.sql(relay, "select outbox")
	}
	b.sql(relay, "select horizon").sql(app, "commit").answer("o1", OK).row("o1")
	for range manyPolls {
		b.sql(relay, "select outbox")
	}
	h := b.next(relay, "update outbox", request, Wire{What: WireReply, Write: true, Rows: 2}).publish(broker, "o2").drain(BasisPromise).end()
	for _, r := range Judge(h).Results {
		if r.Property != NoLostEvent {
			continue
		}
		if len(r.Violations) != 1 {
			t.Fatalf("%s: %+v", r.Verdict, r.Violations)
		}
		for _, want := range []string{"select horizon", "2 rows written"} {
			if !has(r.Violations[0].Evidence, want) {
				t.Errorf("no %s in:\n%s", want, strings.Join(r.Violations[0].Evidence, "\n"))
			}
		}
	}
}
