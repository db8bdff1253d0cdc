package story

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

// recorded is a history that outboxtest run wrote of a mutant or a library, with its first violation of a claim.
func recorded(t testing.TB, name string) ([]properties.Event, string, properties.Violation) {
	t.Helper()
	h, err := properties.Read(bytes.NewReader(unpacked(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	results := properties.Judge(h).Results
	r := results[slices.IndexFunc(results, func(r properties.Result) bool { return r.Claimed && len(r.Violations) > 0 })]
	return h, r.Property, r.Violations[0]
}

func unpacked(t testing.TB, name string) []byte {
	t.Helper()
	packed, err := os.ReadFile("testdata/" + name + ".jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func nameOf(s *Story) string { return cmp.Or(s.Cause, &Cause{}).Name }

// Each cause is named by its trace, and is not when a part of that is missing.
func TestCauses(t *testing.T) {
	fault := func(e properties.Event) bool { return e.Fault != nil }
	ledger := func(name string) func(properties.Event) bool {
		return func(e properties.Event) bool { return e.Ledger != nil && e.Ledger.Name == name }
	}
	label := func(label string) func(properties.Event) bool {
		return func(e properties.Event) bool { return e.Wire != nil && strings.HasPrefix(e.Wire.Label, label) }
	}
	// What is left of these histories is the trace of another bug.
	causeOfRest := map[string]string{"lock-timeout-as-repeat": "redelivery-skipped", "effect-outside-dedupe-transaction": deliveriesRunOut}
	for name, c := range map[string]struct {
		cause   string
		without func(properties.Event) bool
	}{
		"save-then-send":                    {"no-outbox-row", fault},
		"mark-before-publish":               {"marked-before-publish", ledger(properties.LedgerPending)},
		"publish-without-ack":               {"marked-without-ack", label("commit")},
		"last-id-cursor":                    {"late-commit-skipped", ledger(properties.LedgerLog)},
		"confirm-while-publishing":          {"position-before-publish", label("status")},
		"faststream-outbox":                 {"no-timeout", fault},
		"send-then-save":                    {"published-uncommitted", label("publish")},
		"send-inside-transaction":           {"published-uncommitted", ledger(properties.LedgerCommits)},
		"dedupe-on-broker-id":               {"repeat-applied", label("deliver")},
		"dedupe-shared-between-consumers":   {"record-shared", label("insert deduplication")},
		"effect-outside-dedupe-transaction": {"recorded-before-effect", label("ack")},
		"slot-made-anew":                    {"slot-made-too-late", label("select pg_create")},
		"loop-ends":                         {"stopped-for-good", fault},
		"row-on-the-pool":                   {"row-without-order", label("publish")},
		"id-made-at-publish":                {"new-id-for-a-repeat", fault},
		"error-of-rows-unread":              {"ack-before-effect", label("ack")},
		"app-writes-twice":                  {"row-written-twice", fault},
		"batch-has-its-first-id":            {"taken-for-a-repeat", ledger(properties.LedgerLog)},
		"go-pq-cdc-in-its-snapshot":         {"no-timeout", fault},
		"recovery-forgets-a-branch":         {"", fault},
		"high-water-mark":                   {"redelivery-skipped", fault},
		"mark-before-transaction":           {"marked-before-broker-commit", fault},
		"overtake-locked-rows":              {"published-out-of-turn", label("publish")},
		"publish-without-key":               {"", fault},
		"flush-cut-short":                   {"marked-without-ack", fault},
		"theschwartz":                       {"dropped-after-broken-connection", ledger(properties.LedgerPending)},
		"confirm-only-own":                  {"", fault},
		"graphile-worker":                   {"", fault},
		"never-reconnects":                  {"", fault},
		"lock-timeout-as-repeat":            {"ack-before-effect", label("insert inbox")},
		"inner-rollback":                    {"row-left-out", ledger(properties.LedgerLog)},
		"row-left-out":                      {"row-left-out", label("update outbox")},
		"confirms-one-byte-more":            {"position-before-publish", label("status")},
		"listener-skips-a-late-commit":      {"late-commit-skipped", ledger(properties.LedgerLog)},
		"purges-at-its-start":               {"deleted-unpublished", ledger(properties.LedgerPending)},
		"forgets-at-its-start":              {"record-deleted", label("deliver")},
		"applies-twice-from-its-inbox":      {"", fault},
		"reaper-ends":                       {"claim-never-ends", ledger(properties.LedgerPending)},
		"failure-overwrites-success":        {"success-overwritten", fault},
		"polls-another-channel":             {"row-never-selected", label("select pgpubsub")},
		"resumes-at-last-received":          {"stream-resumed-past-event", label("xlogdata")},
		"commits-after-an-error":            {"failed-request-committed", ledger(properties.LedgerLog)},
	} {
		h, property, v := recorded(t, name)
		if got := nameOf(ExplainViolation(h, property, v)); got != c.cause {
			t.Errorf("%s: the cause is %q, want %q", name, got, c.cause)
		}
		if got := nameOf(ExplainViolation(slices.DeleteFunc(h, c.without), property, v)); got != causeOfRest[name] {
			t.Errorf("%s: without its trace the cause is %q", name, got)
		}
	}
}

// A broker's name for a consumer tells nothing, so only a lone consumer has its cause named. The lanes show the acknowledgement anyway.
func TestAConsumerThatTheBrokerCallsOtherwise(t *testing.T) {
	for want, others := range map[string][]string{"ack-before-effect": nil, "": {"billing"}} {
		h, property, v := recorded(t, "error-of-rows-unread")
		h[0].Trial.Consumers = append(h[0].Trial.Consumers, others...)
		for _, e := range h {
			if e.Wire != nil && e.Wire.Consumer != "" {
				e.Wire.Consumer = "ctag-1"
			}
		}
		got := ExplainViolation(h, property, v)
		if text := fmt.Sprint(*got); nameOf(got) != want || !strings.Contains(text, "acknowledged o2") || strings.Contains(text, "ctag") {
			t.Errorf("beside %v: cause %q, want %q: %s", others, nameOf(got), want, text)
		}
	}
}

func TestAKillThatComesLaterIsDrawnWhenItComes(t *testing.T) {
	steps := ExplainViolation(recorded(t, "flush-cut-short")).Steps
	at := func(text string) int {
		return slices.IndexFunc(steps, func(s Step) bool { return strings.HasPrefix(s.Text, text) })
	}
	if order := []int{0, at("was kept waiting"), at("committed update"), at("was killed"), at("was restarted")}; !slices.IsSorted(order) {
		t.Errorf("%v of %v", order, steps)
	}
}

func TestAFaultThatNeverFiredIsNotBlamed(t *testing.T) {
	for name, want := range map[string]bool{"save-then-send": true, "last-id-cursor": false} {
		h, property, v := recorded(t, name)
		h = slices.DeleteFunc(h, func(e properties.Event) bool { return e.Fault != nil })
		if got := ExplainViolation(h, property, v).Sentences[1]; strings.Contains(got, "had not fired") != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAStory(t *testing.T) {
	ms := time.Millisecond
	got := ExplainViolation(recorded(t, "mark-before-publish"))
	for i := range got.Steps {
		got.Steps[i].At = got.Steps[i].At.Truncate(ms)
	}
	none := map[string]int{"billing": 0, "kitchen": 0}
	want := &Story{
		Sentences: []string{
			"o1 was committed at +127 ms (insert orders, insert outbox).",
			"At +278 ms relay.0 was killed, after it had committed update outbox (o1).",
			"o1's event did not arrive within 2s, with everything running and 153 polls; nothing is pending.",
		},
		Cause: got.Cause,
		Steps: []Step{
			{70 * ms, "app.0", "app", "app", "was asked to place o1", "", 0},
			{127 * ms, "app.0", "app", "postgres", "committed insert orders, insert outbox (o1)", "", 0},
			{277 * ms, "relay.0", "relay", "postgres", "committed update outbox (o1), reply lost", "", 0},
			{278 * ms, "relay.0", "relay", "relay", "was killed", Fault, 0},
			{299 * ms, "relay.0", "relay", "relay", "was restarted", "", 0},
		},
		Ledgers: []Account{{"o1", true, 0, none}, {"x1", false, 0, none}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

// In this history a relay and a consumer commit at the same moment.
func TestACommitIsOfWhoeverAskedForItsChanges(t *testing.T) {
	steps := ExplainViolation(recorded(t, "effect-outside-dedupe-transaction")).Steps
	if i := slices.IndexFunc(steps, func(s Step) bool { return strings.Contains(s.Text, "update outbox") }); i < 0 || steps[i].Who != "relay.0" {
		t.Errorf("the relay does not mark the row in %+v", steps)
	}
}

// The relay's upsert commits while the app's commit is held in the server.
func TestAnUpsertAsksForAnUpdate(t *testing.T) {
	steps := ExplainViolation(recorded(t, "listener-skips-a-late-commit")).Steps
	if i := slices.IndexFunc(steps, func(s Step) bool { return strings.Contains(s.Text, "update notification_tracking") }); i < 0 || steps[i].Who != "relay.0" {
		t.Errorf("the relay does not move its position in %+v", steps)
	}
}

func TestTheStepsThatDecideAreTold(t *testing.T) {
	for name, c := range map[string]struct{ told, untold string }{
		"inner-rollback":             {"rolled back to a savepoint", "deallocate"},
		"lock-timeout-as-repeat":     {"Postgres kept its sessions and locks", "before it got the reply"},
		"reaper-ends":                {"was cut off from Postgres for 8s, after it had committed update outbox (o1) but before it got the reply", "nothing is pending"},
		"send-inside-transaction":    {"o1 was never committed", "Before that"},
		"two-consumers-in-a-process": {"after it had committed insert effects (o1) as kitchen.", "effects (o1) as billing"},
		"slot-made-after-a-batch":    {"No fault fired, but relay.0 was stopped by the harness", "polls"},
		"flush-cut-short":            {"was killed", "stopped by the harness"},
		"second-event-of-a-row":      {"Not all of o1's events arrived", "failed to insert orders"},
		"late-confirm":               {"ms, relay.0 was kept waiting for the broker.", "Before that"},
		"mark-before-publish":        {"was killed, after it had committed update outbox (o1).", "earlier"},
		"rejects-then-dies":          {"consumer.0 broker consumer received o1  0}", "pending"},
	} {
		if text := fmt.Sprint(*ExplainViolation(recorded(t, name))); !strings.Contains(text, c.told) || strings.Contains(text, c.untold) {
			t.Errorf("%s: want %q and not %q: %s", name, c.told, c.untold, text)
		}
	}
}

// What a hold did to o1 makes the loss of o2.
func TestAnEarlierOrderThatAHoldMetIsDrawn(t *testing.T) {
	h, property, v := recorded(t, "late-confirm")
	drawn := func() bool {
		return slices.ContainsFunc(ExplainViolation(h, property, v).Steps, func(s Step) bool { return s.Text == "published o1" })
	}
	if !drawn() {
		t.Error("o1 is left out")
	}
	h = slices.DeleteFunc(h, func(e properties.Event) bool { return e.Fault != nil && e.Fault.Do == "hold" })
	if drawn() {
		t.Error("o1 is drawn, and no fault hit it")
	}
}

// Whatever history outboxtest check reads, its stories are short and in the order of time.
func FuzzTell(f *testing.F) {
	f.Add(unpacked(f, "dedupe-on-broker-id"))
	f.Add(unpacked(f, "send-then-save"))
	old, _ := filepath.Glob("../../../properties/testdata/*.jsonl")
	for _, path := range old {
		text, _ := os.ReadFile(path)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		h, err := properties.Read(bytes.NewReader(text))
		if err != nil {
			return
		}
		for _, r := range properties.Judge(h).Results {
			for _, v := range r.Violations {
				s := ExplainViolation(h, r.Property, v)
				if len(s.Sentences) < 2 || len(s.Steps) > maxSteps || !slices.IsSortedFunc(s.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) }) {
					t.Errorf("%+v", s)
				}
			}
		}
	})
}
