//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAnOldRowThatStaysPendingIsNotAwaited(t *testing.T) {
	target := incidentCase{schema: oldOrders(5, 2)}.targetWithSchema(t)
	target.Pending += " OR event_id = 'e5'"
	if v := wantPass(t, borrowSession(t), target, oneOrder); v.History[0].Trial.Pending {
		t.Error("the trial relies on a pending query that counts an old row")
	}
}

func TestALargeDumpIsLoadedOnceAndHidesNoBug(t *testing.T) {
	s, path := borrowSession(t), filepath.Join(t.TempDir(), "dump.sql")
	if err := os.WriteFile(path, []byte(strings.Join(reference(t).SchemaSQL, "")+oldOrders(5000, 3)), 0o600); err != nil {
		t.Fatal(err)
	}
	killBeforeCommit := withFaults(twoOrders, faultAt(`app.0/postgres "commit" #2 before`, "kill"))
	for _, c := range []incidentCase{
		{scenario: threeOrders}, {scenario: killBeforeFirstPublish()}, {scenario: killBeforeCommit},
		{target: "mark-before-publish", scenario: killBeforeFirstPublish(), violated: properties.NoLostEvent},
		{target: "send-inside-transaction", scenario: killBeforeCommit, violated: properties.NoGhostEvent},
	} {
		target := c.targetWithSchema(t)
		target.SchemaSQL = []string{sqlfile.Reference(path, 0)}
		v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, c.scenario))
		wantViolated(t, v, err, strings.Fields(c.violated)...)
		if err := os.RemoveAll(path); err != nil { // the later runs must not need it
			t.Fatal(err)
		}
	}
}
