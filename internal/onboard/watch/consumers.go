package watch

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// ConsumerFindings is what one start has shown of a consumer program.
type ConsumerFindings struct {
	// TimeToSubscribe is 0 if the program had not asked for messages before the first request.
	TimeToSubscribe time.Duration
	// The other fields are as in [Findings], but about the program's own database.
	HasCreatedTables, LacksTables bool
	MissingTableError             string
}

// Consumers returns the target's consumer programs.
func (w *Watcher) Consumers() []manifest.ConsumerProgram {
	return manifest.ConsumersOf(w.Target.Manifest)
}

// InstanceOf returns the first instance of the program with this key.
func (w *Watcher) InstanceOf(key string) *target.Instance {
	return w.Live.Instances.Get(faults.Role(key).Instance(0))
}

// countOwnTables returns the number of tables in each consumer's own database.
func (w *Watcher) countOwnTables(ctx context.Context) (countByKey map[string]int, _ error) {
	countByKey = map[string]int{}
	for _, db := range w.Live.DB.All()[1:] {
		tables, err := db.Tables(ctx)
		if err != nil {
			return nil, err
		}
		countByKey[db.Owner()] = len(tables)
	}
	return countByKey, nil
}

// startAndNoteTables notes which consumers create tables in their own databases while they start.
func (w *Watcher) startAndNoteTables(ctx context.Context, start func(context.Context) error) error {
	before, err := w.countOwnTables(ctx)
	if err != nil {
		return err
	}
	if err := start(ctx); err != nil {
		return err
	}
	after, err := w.countOwnTables(ctx)
	for key := range after {
		w.Found.Consumers[key].HasCreatedTables = after[key] > before[key]
	}
	return err
}

// mergedDatabases lists the isolated consumers that have dialed another database than the app's, and have got the app's.
func (w *Watcher) mergedDatabases() []target.MergedDatabase {
	return w.Live.Instances.MergedDatabases(w.Target.Manifest)
}
