package ledger

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// CheckTablesOfOperations returns an error if the key changes of any operation names no table. Such an operation never
// seems to commit, so its events would be ghosts. An app may create its tables late, so the check needs a committed order.
func (r *Reader) CheckTablesOfOperations(ctx context.Context, m manifest.Manifest) error {
	if len(r.LastSnapshot.CommittedRows) == 0 {
		return nil
	}
	for _, operation := range m.OperationNames() {
		change, _ := manifest.ParseRowChange(m.Operations[operation].Changes)
		for _, table := range lists.Keep([]string{change.Table, change.Through.Table}, func(table string) bool { return table != "" }) {
			names, err := r.Commits.namesInLog(ctx, table)
			if err != nil {
				return err
			}
			if len(names) == 0 {
				return r.missingTableError(ctx, manifest.OperationKey(operation)+".changes", table)
			}
		}
	}
	return nil
}

// namesInLog returns the names under which the log has the rows of a table and of its partitions. A manifest may write the
// table in any case.
func (c *CommitLog) namesInLog(ctx context.Context, table string) ([]string, error) {
	names, err := c.DB.TableAndChildTables(ctx, table)
	if err != nil || len(names) > 0 {
		return names, err
	}
	return c.DB.TableAndChildTables(ctx, strings.ToLower(table))
}

func (r *Reader) missingTableError(ctx context.Context, key, table string) error {
	tables, err := r.DB.Tables(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, t := range tables {
		names = append(names, t.RootName)
	}
	slices.Sort(names)
	fix := "write the table in which the operation changes a row"
	if closest := yamlfile.ClosestName(table, names); closest != "" {
		fix += fmt.Sprintf(": did you mean %q?", closest)
	}
	return &target.TargetError{Stage: target.StageCommitted, What: fmt.Sprintf("%s is %q, but the database has no such table", key, table), Mend: fix}
}
