package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// openOnDatabase opens a session as --database KIND does. An empty binDir leaves it to the harness to find the server.
func openOnDatabase(t *testing.T, kind databases.Kind, binDir string, jobs int) *harness.Session {
	t.Helper()
	return openUntilCleanup(t, session.Options{
		Database: kind, DatabaseFlag: "--database", JobCount: jobs, CanAddJobs: jobs > 1, Stack: stack.Options{DatabaseKind: kind, DatabaseBinDir: binDir},
	})
}

// wantExpectedVerdict checks that a reference passes, or that a mutant violates its property in every replay.
func wantExpectedVerdict(t *testing.T, s *harness.Session, name string, o harness.Options) harness.Result {
	t.Helper()
	b := findBuiltin(t, name)
	o.Out, o.Replays, o.StopAtFirst = t.TempDir(), 1, b.ExpectedViolation != ""
	result, err := s.Run(t.Context(), b.OnFastestClock(), o)
	if err != nil {
		t.Fatal(err)
	}
	if b.ExpectedViolation != "" {
		reproducedViolation(t, result, b.ExpectedViolation)
	} else if result.Verdict != properties.Pass {
		var text strings.Builder
		err := report.Write(&text, result, false)
		t.Errorf("%s does not pass (%v):\n%s", name, err, &text)
	}
	return result
}

// MariaDB refuses the insert into the outbox, and lets the transaction go on. The reference rolls back, and the mutant commits.
func TestSmokeTheBuiltinTargetsRunOnMariaDB(t *testing.T) {
	turns.Take(t)
	s := openOnDatabase(t, databases.MariaDB, "", 1)
	for _, name := range []string{"polling", "outbox-error-swallowed"} {
		wantExpectedVerdict(t, s, name, harness.Options{Orders: 1, Points: `"insert outbox" #1 before`})
	}
	_, err := s.Run(t.Context(), findBuiltin(t, "cdc").Target, harness.Options{Out: t.TempDir()})
	if want := "cdc needs PostgreSQL, but --database chooses MariaDB"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v, want %q", err, want)
	}
}
