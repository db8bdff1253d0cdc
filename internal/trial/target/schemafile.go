package target

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/targets"
)

// applySchemaFiles applies the target's schema files, and notes the replication slots that they create.
func (step *schemaStep) applySchemaFiles(ctx context.Context, session database.Session) error {
	l := step.launcher
	var files []io.Reader
	for i := range l.Target.SchemaSQL {
		file, err := openSchemaFile(l.Target, i)
		if err != nil {
			return schemaFileError(l.Target, i, sqlfile.Problem{What: err.Error()})
		}
		defer file.Close()
		files = append(files, file)
	}
	err := session.ApplySchemaFiles(ctx, files)
	if wrong, ok := errors.AsType[*database.SchemaError](err); ok {
		return schemaFileError(l.Target, wrong.File, step.problemOfSchemaFile(wrong))
	}
	if lister, ok := session.(database.SlotLister); ok && err == nil {
		step.slots, err = lister.ListLogicalSlots(ctx)
	}
	return err
}

// HasDumpOnDisk reports whether a schema file is large, or an archive.
func HasDumpOnDisk(t targets.Target) bool {
	return slices.ContainsFunc(t.SchemaSQL, sqlfile.IsReference)
}

func openSchemaFile(t targets.Target, i int) (io.ReadCloser, error) {
	if !sqlfile.IsReference(t.SchemaSQL[i]) {
		return io.NopCloser(strings.NewReader(t.SchemaSQL[i])), nil
	}
	return dumpfile.Open(yamlfile.ResolvePath(t.Dir, sqlfile.ReferredName(t.SchemaSQL[i])))
}

// problemOfSchemaFile replaces the server's complaint if the file was never meant for such a server.
func (step *schemaStep) problemOfSchemaFile(wrong *database.SchemaError) sqlfile.Problem {
	file, err := openSchemaFile(step.launcher.Target, wrong.File)
	if err != nil {
		return wrong.Problem
	}
	defer func() { _ = file.Close() }() // nothing was written
	head, _ := io.ReadAll(io.LimitReader(file, sqlfile.HeadSize))
	return sqlfile.ExplainByHead(wrong.Problem, head, step.launcher.Stack.Database.Descriptor())
}

// SchemaSlots are the replication slots that the schema files create.
type SchemaSlots []database.LogicalSlot

// CreateIn gives them to a trial's database.
func (slots SchemaSlots) CreateIn(ctx context.Context, db database.Database) error {
	for _, slot := range slots {
		err := db.(database.Slotted).CreateSlot(ctx, slot)
		if errors.Is(err, database.ErrSlotExists) {
			return &TargetError{Stage: StageSchema, What: "another database of the server has the schema's replication slot " + slot.Name,
				Mend: "run with --jobs 1, or leave out the URL of --postgres"}
		} else if err != nil {
			return err
		}
	}
	return nil
}

// schemaFileError returns the error for a problem in schema file i, with its line and column if they are known.
func schemaFileError(t targets.Target, i int, p sqlfile.Problem) *TargetError {
	where := ""
	if names := t.Schema.Files; len(names) == len(t.SchemaSQL) {
		where = names[i]
	}
	if p.Position > 0 {
		where += lineAndColumn(t, i, p.Position)
	}
	if where != "" {
		where = " (" + strings.TrimPrefix(where, ":") + ")"
	}
	return &TargetError{Stage: StageSchema, What: fmt.Sprintf("schema file %d of %d%s cannot be applied: %s", i+1, len(t.SchemaSQL), where, p.What), Mend: p.Fix}
}

// lineAndColumn returns ":LINE:COLUMN" for the n-th character of schema file i, or "". All three numbers count from 1.
func lineAndColumn(t targets.Target, i, n int) string {
	file, err := openSchemaFile(t, i)
	if err != nil {
		return ""
	}
	defer file.Close()
	text, line, column := bufio.NewReader(file), 1, 1
	for range n - 1 {
		r, _, err := text.ReadRune()
		if err != nil {
			break
		}
		if column++; r == '\n' {
			line, column = line+1, 1
		}
	}
	return fmt.Sprintf(":%d:%d", line, column)
}
