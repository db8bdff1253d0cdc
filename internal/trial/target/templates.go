package target

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// createTemplates creates the template of the main database, and one for each consumer that has a database of its own.
func (step *schemaStep) createTemplates(ctx context.Context) error {
	l := step.launcher
	if err := step.createMainTemplate(ctx); err != nil {
		return err
	}
	for _, c := range manifest.ConsumersOf(l.Target.Manifest) {
		if c.Database == nil {
			continue
		}
		own := *l
		own.Target.Schema, own.Target.SchemaSQL = manifest.SchemaOf(l.Target, c.Key)
		own.LogsDir = filepath.Join(l.LogsDir, c.Key)
		err := l.Stack.Database.AddTemplate(ctx, c.Key, (&schemaStep{launcher: &own}).createSchema)
		if failed, ok := errors.AsType[*TargetError](err); ok && failed.Stage == StageSchema {
			failed.DatabaseOwner = c.Key
			failed.What, failed.Mend = c.Key+".database: "+failed.What, strings.ReplaceAll(failed.Mend, "schema.run", c.SchemaKey()+".run")
			return failed
		} else if err != nil {
			return err
		}
	}
	return nil
}

// createMainTemplate loads a large dump only once on a server, however often init changes the rest of the manifest.
func (step *schemaStep) createMainTemplate(ctx context.Context) (err error) {
	l := step.launcher
	keeper, canKeep := l.Stack.Database.(database.BaseKeeper)
	if !canKeep || !HasDumpOnDisk(l.Target) {
		return l.Stack.Database.SetTemplate(ctx, step.createSharedSchema)
	}
	step.slots, err = keeper.SetTemplateOnBase(ctx, strings.Join(l.Target.SchemaSQL, "\x00"), step.applySchemaFiles, step.completeSchema)
	return err
}
