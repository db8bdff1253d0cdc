package plan_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// TestTheDocsHaveTheCatalogue checks the two generated tables of docs/internals/coverage.md. With -update it rewrites them.
func TestTheDocsHaveTheCatalogue(t *testing.T) {
	const page = "../../../docs/internals/coverage.md"
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	runs := "| run | what it looks for | cells | must fail | must pass |\n| --- | --- | --- | --- | --- |\n"
	timed := "| row | anchor | faults | what it looks for | must fail | must pass |\n| --- | --- | --- | --- | --- | --- |\n"
	for _, row := range plan.Catalogue() {
		pair := fmt.Sprintf("`%s` | `%s`", row.Mutant, row.Twin)
		if row.Workload != nil {
			runs += fmt.Sprintf("| %s | %s%s | %s | %s |\n", row.Name, row.Reason, describeWaits(row), cmp.Or(row.Cells, "none"), pair)
			continue
		}
		var injections []string
		for _, in := range row.Faults {
			injections = append(injections, describe(in))
		}
		timed += fmt.Sprintf("| %s | `%s` | %s | %s | %s |\n", row.Name, row.Anchor, strings.Join(injections, "<br>"), row.Reason, pair)
		if !strings.Contains(text, "\n| `"+string(row.Anchor)+"` | ") {
			t.Errorf("the table of anchors in %s lacks %s", page, row.Anchor)
		}
	}
	checkGolden(t, page, replaceTable(t, replaceTable(t, text, runs), timed))
}

// replaceTable replaces the table that has the same header as the given one.
func replaceTable(t *testing.T, text, table string) string {
	header, _, _ := strings.Cut(table, "\n")
	before, rest, found := strings.Cut(text, header)
	if !found {
		t.Fatalf("the page has no table with the header %s", header)
	}
	_, after, _ := strings.Cut(rest, "\n\n")
	return before + table + "\n" + after
}

func describeWaits(row plan.Row) (text string) {
	for _, step := range row.Workload(plan.TargetShape{CanRunTwoApps: true, TakesConcurrentOrders: true}) {
		if step.Blocked > 0 {
			text += fmt.Sprintf(" The wait lasts %v.", step.Blocked)
		}
	}
	return text
}

func describe(in plan.Injection) string {
	parts := []string{fmt.Sprintf("In the %s run: `%s`", in.Run, in.FaultKind)}
	add := func(applies bool, format string, args ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	add(in.Server != "", " of the instance's %s link", in.Server)
	add(in.Duration > 0, " for %v", in.Duration)
	add(in.Lasts != "", " for %v", in.Lasts)
	add(in.AddsLeaseTime, " plus the lease")
	add(in.Delay > 0 && in.FaultKind != faults.Stop, " after the message has been delayed for %v", in.Delay)
	add(in.Delay > 0 && in.FaultKind == faults.Stop, " after %v of work", in.Delay)
	add(in.AddsAutoCommitInterval, " plus the auto-commit interval")
	add(in.Restart != "", ", restart %s", in.Restart)
	add(in.FiresWhileIdle, " of the same link at rest")
	add(in.KillsAfterNext, ", and a `kill` after the next such exchange")
	add(in.KillsBeforeNext, " once the server has the request, and a `kill` before the next such exchange")
	add(in.TxOpenTime > 0, ", with the first transaction open for %v", in.TxOpenTime)
	add(in.ExtraFaultAtAnchor != "", ", and a `%s` at the anchor", in.ExtraFaultAtAnchor)
	add(in.ElapseBefore > 0, ", after an `elapse` of %v", in.ElapseBefore)
	add(in.OnlyIf != "", ", %s", in.OnlyIf)
	return strings.Join(slices.Concat(parts, []string{"."}), "")
}
