package watch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// ConsumerFindings is what one start has shown of a consumer program, besides its effects.
type ConsumerFindings struct {
	// TimeToSubscribe is 0 if the program had not asked for messages before the first order.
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
	return w.Live.Instances.Get(w.Live.Guests().ProcessOf(faults.Role(key)).Instance(0))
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

// startRelayAndConsumers also waits until the consumers have subscribed, because some miss the earlier events. One that
// does not subscribe in time is no error: it may wait for a topic that the first event creates.
func (w *Watcher) startRelayAndConsumers(ctx context.Context) error {
	if len(w.Consumers()) == 0 {
		return w.Live.Start(ctx, faults.Relay)
	}
	before, err := w.countOwnTables(ctx)
	if err != nil {
		return err
	}
	begin, hasTold := time.Now(), false
	if err := w.Live.Start(ctx, faults.Relay, faults.Consumer); err != nil {
		return err
	}
	if err := w.Await(ctx, EventPatience, func() (bool, error) {
		var late []string
		for _, c := range w.Consumers() {
			if found := w.Found.Consumers[c.Key]; !w.InstanceOf(c.Key).HasSubscribed() {
				late = append(late, c.Key)
			} else if found.TimeToSubscribe == 0 {
				found.TimeToSubscribe = time.Since(begin)
			}
		}
		if len(late) > 0 && !hasTold && time.Since(begin) > 5*QuietTime {
			hasTold = true
			w.OnProgress(fmt.Sprintf("waiting for %s to subscribe, for at most %v", strings.Join(late, " and "), EventPatience))
		}
		return len(late) == 0 || w.Target.CallsConsumer() || w.isOnlyTriedConsumerLate(late, time.Since(begin)), nil
	}); err != nil {
		return err
	}
	after, err := w.countOwnTables(ctx)
	for key := range after {
		w.Found.Consumers[key].HasCreatedTables = after[key] > before[key]
	}
	return err
}

// noteMissingOwnTables finds out whether a consumer's own database lacks tables at the end of the watching.
func (w *Watcher) noteMissingOwnTables(ctx context.Context) {
	for _, db := range w.Live.DB.All()[1:] {
		tables, err := w.readTablesOf(ctx, db)
		if err != nil {
			continue // the service's failure matters more
		}
		found := w.Found.Consumers[db.Owner()]
		w.traffic.withLock(func() {
			found.MissingTableError = unlessCreated(w.traffic.missingTableErrorByOwner[db.Owner()], tables)
		})
		found.LacksTables = found.MissingTableError != "" || len(tables) == 0
		if found.MissingTableError != "" { // such a consumer misses events because it is stuck at its first one
			w.Found.SharesSubscription = false
		}
	}
}

func (w *Watcher) programs(changesByOwner map[string][]infer.Change) (list []infer.Program) {
	for _, c := range w.Consumers() {
		p := infer.Program{Key: c.Key, Host: c.In, HasDatabase: c.Database != nil, Changes: changesByOwner[c.Key], Calls: w.callsAfterBacklog(faults.Role(c.Key))}
		w.traffic.withLock(func() {
			p.Deliveries = slices.Clone(w.traffic.deliveriesByProgram[c.ProcessKey()])
			p.ConflictsByTable = maps.Clone(w.traffic.conflictsByProgram[c.ProcessKey()])
		})
		list = append(list, p)
	}
	return list
}

// consumerWithoutEffects returns the key of the first program for which no effect was found, or "".
func (w *Watcher) consumerWithoutEffects() string {
	for _, c := range w.Consumers() {
		if !w.Found.EffectsByProgram[c.Key].AreKnown() {
			return c.Key
		}
	}
	return ""
}

// mergedDatabases lists the isolated consumers that have dialed another database than the app's, and have got the app's.
func (w *Watcher) mergedDatabases() []target.MergedDatabase {
	return w.Live.Instances.MergedDatabases(w.Target.Manifest)
}

// isOnlyTriedConsumerLate reports whether the orders should go ahead without a program that may never subscribe. It comes from the
// same repository as the app, so it needs a similar time to start.
func (w *Watcher) isOnlyTriedConsumerLate(late []string, waited time.Duration) bool {
	return slices.Equal(late, []string{w.TriedConsumer}) && waited > outlook.SettlingTime+3*w.AppStartTime
}
