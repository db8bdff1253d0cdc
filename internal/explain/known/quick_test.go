package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func quick(seen ...report.Sighting) report.Result {
	r := swept(seen...)
	r.Quick = &report.Quick{CellsLeft: 500}
	return r
}

func TestOneListServesBothDepths(t *testing.T) {
	const atFirstOrder, cause = `kill at relay.0/postgres "commit" #1 unanswered`, "marked-before-publish"
	const longTransaction = `hold at app.0/postgres "commit" #2 before until app.1/postgres "commit" #1 after`
	const heldMark = `hold at app.0/postgres "update outbox" #1 before until app.0/postgres "commit" #2 after`
	see := report.NewSighting
	for name, c := range map[string]struct {
		accepted, later report.Result
		want            properties.Verdict
	}{
		"from the night, at another order":       {swept(see(atFirstOrder, cause), see(cut, cause)), quick(see(kill, cause)), properties.Pass},
		"from the night, without a cause":        {swept(see(atFirstOrder, ""), see(cut, "")), quick(see(kill, "")), properties.Pass},
		"from a quick run, at more faults":       {quick(see(kill, cause)), swept(see(atFirstOrder, cause), see(cut, cause)), properties.Pass},
		"from a quick run, without a cause":      {quick(see(kill, "")), swept(see(atFirstOrder, "")), properties.Pass},
		"from another fault-free run":            {quick(see("", "")), swept(see("", "")), properties.Pass},
		"a long transaction from the night":      {swept(see(longTransaction, "")), quick(see("", "")), properties.Pass},
		"a long transaction from a quick run":    {quick(see("", "")), swept(see(longTransaction, "")), properties.Pass},
		"another hold from the night":            {swept(see(heldMark, "")), quick(see("", "")), properties.Fail},
		"at night, now also without the hold":    {swept(see(longTransaction, "")), swept(see(longTransaction, ""), see("", "")), properties.Fail},
		"another bug at night":                   {quick(see(kill, cause)), swept(see(kill, cause), see(cut, "claim-never-ends")), properties.Fail},
		"at night, nothing shows it is the same": {quick(see(kill, "")), swept(see(kill, ""), see(cut, "")), properties.Fail},
	} {
		var l List
		l.Accept(c.accepted, "ticket 7")
		l.Mark(&c.later)
		if got := report.WithoutKnownFailures(c.later).Verdict; got != c.want || len(c.later.Gone) > 0 {
			t.Errorf("%s: %s, want %s; gone: %q", name, got, c.want, c.later.Gone)
		}
	}
}

func TestOnlyAWholeSweepCallsAnEntryGone(t *testing.T) {
	lacksARun := swept()
	lacksARun.RunsNotRecorded = []string{"crossed"}
	for name, c := range map[string]struct {
		result report.Result
		gone   int
	}{"whole": {swept(), 2}, "quick": {quick(), 0}, "without a recording": {lacksARun, 0}} {
		var l List
		l.Accept(swept(report.NewSighting(kill, "marked-before-publish"), report.NewSighting("", "late-commit-skipped")), "ticket 7")
		l.Accept(c.result, "again")
		if l.Mark(&c.result); len(c.result.Gone) != c.gone || len(l.Known) != 2 {
			t.Errorf("%s: %d entries are left, and these are gone: %q", name, len(l.Known), c.result.Gone)
		}
	}
}
