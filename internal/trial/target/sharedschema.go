package target

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// SlowSchemaTime is the time from which a schema step takes longer than a dump of its result.
const SlowSchemaTime = 500 * time.Millisecond

// SharedSchema lets the jobs of a run execute a slow schema step once. The first job dumps its result, and the others
// restore it. Where that is not possible, each job runs the step. The zero value is ready for use.
type SharedSchema struct {
	first sync.Once
	dump  *database.Dump // nil if each job runs the step
	slots []database.LogicalSlot
	files savedVolumes
}

// createSharedSchema is [schemaStep.createSchema] for the main database.
func (step *schemaStep) createSharedSchema(ctx context.Context, session database.Session) (err error) {
	l := step.launcher
	shared, name := l.SharedSchema, session.DatabaseName()
	if shared == nil || !hasSchemaProgram(l.Target) {
		return step.createSchema(ctx, session)
	}
	isFirst := false
	shared.first.Do(func() {
		begin := time.Now()
		isFirst, err = true, step.createSchema(ctx, session)
		if err != nil || time.Since(begin) < SlowSchemaTime {
			return
		}
		if err := shared.keep(ctx, step, name); err != nil {
			l.Log.Debug("each job runs the schema step", "why", err)
		}
	})
	if isFirst {
		return err
	}
	if shared.dump != nil {
		if err = l.Stack.Database.Restore(ctx, name, shared.dump); err == nil {
			step.slots = shared.slots
			return l.Files.overlays.restoreUnlessHeld(nil, shared.files, nil)
		}
		l.Log.Debug("this job runs the schema step again", "why", err)
	}
	return step.createSchema(ctx, session)
}

func (shared *SharedSchema) keep(ctx context.Context, step *schemaStep, databaseName string) (err error) {
	l := step.launcher
	if shared.files, err = l.Files.filesForOtherJobs(); err != nil {
		return err
	}
	dump, err := l.Stack.Database.Dump(ctx, databaseName, filepath.Join(l.ConfigFilesDir, "schema.sql"))
	if err == nil {
		shared.dump, shared.slots = dump, step.slots
	}
	return err
}

// DumpAsSchema returns a schema step that has already run, and whose result is the database as it is now.
func (l *Launcher) DumpAsSchema(ctx context.Context, name string) (_ *SharedSchema, err error) {
	if hasSchemaProgram(l.Target) || HasDumpOnDisk(l.Target) {
		return nil, errors.New("the target has a migration or a large dump")
	}
	shared := &SharedSchema{}
	if shared.files, err = l.Files.filesForOtherJobs(); err != nil {
		return nil, err
	}
	shared.first.Do(func() {
		shared.dump, err = l.Stack.Database.Dump(ctx, name, filepath.Join(l.ConfigFilesDir, name+".sql"))
	})
	return shared, err
}

// UseAsTemplate makes the result of [Launcher.DumpAsSchema] the template of the later boots. A running trial keeps its database.
func (l *Launcher) UseAsTemplate(ctx context.Context, created *SharedSchema) error {
	hasOwnDatabase := func(c manifest.ConsumerProgram) bool { return c.Database != nil }
	if created == nil || created.dump == nil || slices.ContainsFunc(manifest.ConsumersOf(l.Target.Manifest), hasOwnDatabase) {
		return ErrNeedsRestart
	}
	return l.Stack.Database.SetTemplate(ctx, func(ctx context.Context, session database.Session) error {
		return l.Stack.Database.Restore(ctx, session.DatabaseName(), created.dump)
	})
}
