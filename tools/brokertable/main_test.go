package main

import (
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

func TestSum(t *testing.T) {
	violated := report.Property{Name: "no-lost-event", Claimed: true, Verdict: properties.Fail, Violations: make([]report.Violation, 1)}
	mutant := report.Result{Expected: properties.Fail, ExpectedProperty: "no-lost-event", Verdict: properties.Fail, Properties: []report.Property{violated}}
	missed := report.Result{Expected: properties.Fail, ExpectedProperty: "no-lost-event", Verdict: properties.Pass}
	reference := report.Result{Expected: properties.Pass, Verdict: properties.Pass}
	alarm := report.Result{Expected: properties.Pass, Verdict: properties.Fail}
	d := report.Demo{Targets: []report.Result{reference, alarm, mutant, missed, mutant}}
	if got, want := summarizeDemoResult(d), "1 of 2 references pass, 2 of 3 mutants are caught"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// docs/destinations/README.md has a row for each broker, of which the last cell alone is written over.
func TestReplace(t *testing.T) {
	text, err := os.ReadFile("../../docs/destinations/README.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := brokerRowPattern.FindAllSubmatch(text, -1)
	if len(rows) != len(brokers.All()) {
		t.Fatalf("docs/destinations/README.md has %d rows of brokers, want one for each of %v", len(rows), brokers.Kinds())
	}
	next := replaceBrokerResultCell(text, "kafka", "this")
	changed := 0
	for i, after := range brokerRowPattern.FindAllSubmatch(next, -1) {
		before := rows[i]
		switch {
		case string(after[0]) == string(before[0]):
		case string(after[2]) == "kafka" && string(after[0]) == string(before[1])+"this |":
			changed++
		default:
			t.Errorf("%s\nbecame\n%s", before[0], after[0])
		}
	}
	if changed != 1 {
		t.Errorf("%d rows are written, want that of Kafka", changed)
	}
}
