package supply

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// needsOwnDatabase reports whether init would give the consumer a database of its own.
func (sup *Supplier) needsOwnDatabase(m target.MergedDatabase) bool {
	return !m.UsesBoth && !sup.svc.IsGiven(service.DatabaseKey(m.Key))
}

// addOwnDatabases gives an empty database to each consumer that has dialed one of its own, and returns what was seen.
func (sup *Supplier) addOwnDatabases(f *watch.Findings) string {
	var why []string
	for _, merged := range f.MergedDatabases {
		if !sup.needsOwnDatabase(merged) {
			continue
		}
		sup.svc.ChangeConsumer(merged.Key, func(c *manifest.Consumer) { c.Database = &manifest.Database{Schema: manifest.Schema{ByConsumer: true}} })
		why = append(why, merged.Observation()+", so it gets a database of its own.")
		sup.svc.Draft.Note(service.DatabaseKey(merged.Key), "%s. If both are one database, leave this key out.", merged.Observation())
	}
	return strings.Join(why, " ")
}

// tryNextConsumerSchema takes the next way to create the tables of a consumer that has failed for lack of them. The result
// isCause is false if the failure has another cause.
func (sup *Supplier) tryNextConsumerSchema(f *watch.Findings) (why string, isCause bool) {
	consumers := manifest.ConsumersOf(sup.svc.Draft.Manifest)
	i := slices.IndexFunc(consumers, func(c manifest.ConsumerProgram) bool { return c.Key == f.FailedProgram && c.Database != nil })
	if i < 0 || f.Failure.Step != diagnosis.Schema && !f.Consumers[f.FailedProgram].LacksTables {
		return "", false
	}
	c := consumers[i]
	untried, hasTried := sup.untriedSchemasByConsumer[c.Key]
	if !hasTried && !sup.svc.IsGiven(service.DatabaseKey(c.Key)) {
		untried = sup.svc.SchemasFor(c)
	}
	if len(untried) > 0 {
		next := untried[0]
		sup.untriedSchemasByConsumer[c.Key] = untried[1:]
		sup.svc.UseConsumerSchema(c, next)
		return fmt.Sprintf("%s lacks its tables, which %s may create.", c.Key, service.DescribeCreator(next)), true
	}
	if f.Failure.Step != diagnosis.Schema || !sup.svc.IsGiven(service.DatabaseKey(c.Key)) {
		f.Failure.Fix = fmt.Sprintf("%s lacks its tables: give its SQL files or its migration command with --schema %s:HOW, or --schema %[2]s:%s if it works in the app's database",
			c.Key, service.FlagName(c.Key), service.SharedDatabase)
	}
	if answer := f.Consumers[c.Key].MissingTableError; answer != "" {
		f.Failure.Fix = fmt.Sprintf("%s answered %s, so %s", sup.svc.Database().DisplayName, answer, f.Failure.Fix)
	}
	return "", true
}

// TakeConsumers puts what was seen of each consumer program into the draft.
func (sup *Supplier) TakeConsumers(f *watch.Findings) {
	manifest.ChangeConsumers(&sup.svc.Draft.Manifest, func(key string, c *manifest.Consumer) {
		found := cmp.Or(f.Consumers[key], &watch.ConsumerFindings{})
		if found.HasCreatedTables && len(c.Database.Schema.Run) == 0 && !sup.svc.IsGiven(service.DatabaseKey(key)) {
			c.Database.Schema.ByConsumer = true
		}
		if found.TimeToSubscribe == 0 {
			return
		}
		c.Ready = manifest.Ready{Subscribed: true}
		sup.svc.Draft.Note(draft.Key(key+".ready"), "The consumer asked for messages %v after its start. Requests wait for that.", found.TimeToSubscribe.Round(watch.PollInterval))
		// Several trials start at the same time, and slow each other down.
		if needed := 4 * found.TimeToSubscribe; needed > c.StartBudget() {
			c.ReadyWithin = 10 * math.Ceil(float64(needed)/float64(10*time.Second))
		}
	})
}
