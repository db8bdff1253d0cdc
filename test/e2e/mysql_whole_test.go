//go:build whole

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// Each of the two ways to read an outbox gets a whole sweep on one engine, and the quick plan on the other.
func TestTheReferencesPassOnMariaDB(t *testing.T) {
	wantReferencesPass(t, databases.MariaDB, map[string]harness.Options{
		"polling": {Orders: 1}, "binlog": {Quick: true}, "shop": {Quick: true}, "handlers": {Quick: true},
	})
}

// Each hop has a mutant. A bug that lies only in a publish does not depend on the database.
func TestTheMutantsFailOnMariaDB(t *testing.T) {
	wantMutantsFail(t, databases.MariaDB, "save-then-send", "send-inside-transaction", "mark-before-publish", "last-id-cursor",
		"dedupe-on-broker-id", "effect-outside-dedupe-transaction", "alarm-on-new-rows", "check-without-lock", "event-for-each-retry",
		"cancel-without-event", "mark-before-handlers", "handle-before-commit", "effect-outside-mark")
}

// Only the part mysql of .ci/whole runs the tests whose names end with OnMySQL.
func TestTheReferencesPassOnMySQL(t *testing.T) {
	wantReferencesPass(t, databases.MySQL, map[string]harness.Options{"polling": {Quick: true}, "binlog": {Orders: 1}, "shop": {Quick: true}})
}

// MySQL differs from MariaDB in its errors, its binary log and its views of locks and transactions. These mutants depend on them.
func TestTheMutantsFailOnMySQL(t *testing.T) {
	wantMutantsFail(t, databases.MySQL, "send-inside-transaction", "mark-before-publish", "last-id-cursor", "check-without-lock", "alarm-on-count")
}

func wantReferencesPass(t *testing.T, kind databases.Kind, optionsByName map[string]harness.Options) {
	turns.Take(t)
	s := openOnDatabase(t, kind, serverFolder(t, kind), 2)
	for name, o := range optionsByName {
		t.Run(name, func(t *testing.T) { wantExpectedVerdict(t, s, name, o) })
	}
	t.Run("alarm", func(t *testing.T) {
		wantExpectedVerdict(t, s, "polling", harness.Options{Incidents: true, OnlyIncidents: []string{"alarm"}})
	})
}

// wantMutantsFail runs the mutants that exist only for MySQL and MariaDB, and the further ones.
func wantMutantsFail(t *testing.T, kind databases.Kind, further ...string) {
	turns.Take(t)
	s := openOnDatabase(t, kind, serverFolder(t, kind), 2)
	mutants := slices.DeleteFunc(builtin.All(), func(b builtin.Builtin) bool {
		return b.ExpectedViolation == "" || !b.SupportsDatabase(kind) || b.Databases() == nil
	})
	for _, name := range further {
		mutants = append(mutants, findBuiltin(t, name))
	}
	for _, b := range mutants {
		t.Run(b.Name, func(t *testing.T) {
			o := harness.Options{Orders: 1}
			switch {
			case b.Incident != "": // no sweep catches this mutant
				o = harness.Options{Incidents: true, OnlyIncidents: []string{b.Incident}}
			case len(b.Target.Operations) > 0: // the quick plan comes to the operations sooner
				o = harness.Options{Quick: true}
			}
			v := reproducedViolation(t, wantExpectedVerdict(t, s, b.Name, o), b.ExpectedViolation)
			if b.Databases() != nil && v.Sighting.Cause != b.Name { // each of MySQL's own mutants is named after its cause
				t.Errorf("the cause is %q, want %s", v.Sighting.Cause, b.Name)
			}
		})
	}
}

// serverFolder returns the folder with MySQL's programs, or "" for MariaDB, which the harness finds by itself.
func serverFolder(t *testing.T, kind databases.Kind) string {
	t.Helper()
	const variable = "OUTBOXTEST_TEST_MYSQL_BIN"
	if kind != databases.MySQL {
		return ""
	}
	if folder := os.Getenv(variable); folder != "" {
		return folder
	}
	for _, folder := range filepath.SplitList(os.Getenv("PATH")) { // MariaDB installs a mysqld too
		version, err := exec.CommandContext(t.Context(), filepath.Join(folder, "mysqld"), "--version").Output()
		if err == nil && !strings.Contains(string(version), "MariaDB") {
			return folder
		}
	}
	t.Fatalf("this test needs MySQL, but %[1]s is not set and no mysqld of MySQL is on the PATH. Install it from conda-forge:\n"+
		"  micromamba create -y -p ~/mysql -c conda-forge mysql-server=8.4\n  export %[1]s=~/mysql/bin", variable)
	return ""
}
