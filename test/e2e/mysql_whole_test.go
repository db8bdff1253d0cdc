//go:build whole

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func TestTheReferencesPassOnMariaDB(t *testing.T) { wantReferencesPass(t, databases.MariaDB) }

func TestTheMutantsFailOnMariaDB(t *testing.T) { wantMutantsFail(t, databases.MariaDB) }

// Only the part mysql of .ci/whole runs the tests whose names end with OnMySQL.
func TestTheReferencesPassOnMySQL(t *testing.T) { wantReferencesPass(t, databases.MySQL) }

func TestTheMutantsFailOnMySQL(t *testing.T) { wantMutantsFail(t, databases.MySQL) }

// The two ways to read an outbox get a whole sweep. The other references get the quick plan. All of them play the incident alarm.
func wantReferencesPass(t *testing.T, kind databases.Kind) {
	needsServers(t)
	s := openOnDatabase(t, kind, serverFolder(t, kind), 2)
	for name, o := range map[string]harness.Options{"polling": {Orders: 1}, "binlog": {Orders: 1}, "shop": {Quick: true}, "handlers": {Quick: true}} {
		t.Run(name, func(t *testing.T) { wantExpectedVerdict(t, s, name, o) })
		t.Run(name+" alarm", func(t *testing.T) {
			wantExpectedVerdict(t, s, name, harness.Options{Incidents: true, OnlyIncidents: []string{"alarm"}})
		})
	}
}

// The mutants for particular brokers are left out, because their bugs do not touch the database.
func wantMutantsFail(t *testing.T, kind databases.Kind) {
	needsServers(t)
	s := openOnDatabase(t, kind, serverFolder(t, kind), 2)
	for _, b := range builtin.All() {
		if b.ExpectedViolation == "" || !b.SupportsDatabase(kind) || b.Brokers != nil && b.Target.Handlers == nil {
			continue
		}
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
