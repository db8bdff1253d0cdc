package watch

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// needsOwnDatabase reports whether init would give the consumer a database of its own.
func (in *Init) needsOwnDatabase(m target.MergedDatabase) bool {
	return !m.UsesBoth && !in.isGiven[databaseKey(m.Key)]
}

// addOwnDatabases gives an empty database to each consumer that has dialed one of its own, and returns what was seen.
func (in *Init) addOwnDatabases(f *Findings) string {
	var why []string
	for _, merged := range f.MergedDatabases {
		if !in.needsOwnDatabase(merged) {
			continue
		}
		in.changeConsumer(merged.Key, func(c *manifest.Consumer) { c.Database = &manifest.Database{Schema: manifest.Schema{ByConsumer: true}} })
		why = append(why, merged.Observation()+", so it gets a database of its own.")
		in.Draft.Note(databaseKey(merged.Key), "%s. If both are one database, leave this key out.", merged.Observation())
	}
	return strings.Join(why, " ")
}

// schemasFor returns the ways in which a consumer's tables may be created. The migration that it waits for comes first, then those
// in a folder that its command names. The app's comes last, because two services may share their migrations.
func (in *Init) schemasFor(c manifest.ConsumerProgram) []hints.Schema {
	ofApp := in.Draft.Manifest.Schema
	ofApp.ByApp = false
	var near, others []hints.Schema
	awaited := in.proposedConsumers[c.Key].Migration
	for _, s := range in.Folder.Schemas {
		switch folder, _, isInFolder := strings.Cut(s.Source, "/"); {
		case slices.Equal(s.Schema.Files, ofApp.Files) && slices.Equal(s.Schema.Run, ofApp.Run) && s.Schema.Dir == ofApp.Dir:
		case awaited != nil && s.Source == awaited.Source:
			near = slices.Insert(near, 0, s)
		case isInFolder && strings.Contains(strings.Join(c.Start, " "), folder):
			near = append(near, s)
		default:
			others = append(others, s)
		}
	}
	if len(ofApp.Files)+len(ofApp.Run) > 0 {
		others = append(others, hints.Schema{Schema: ofApp, Source: "the app's schema"})
	}
	return slices.Concat(near, others)
}

// failIfConsumerMissesTable is for a recording, which waits for no effect. Such a consumer may stay alive and retry for ever.
func (f *Findings) failIfConsumerMissesTable() {
	for _, key := range slices.Sorted(maps.Keys(f.Consumers)) {
		if f.Failure == nil && !f.WasStopped && f.Consumers[key].MissingTableError != "" {
			f.FailedProgram, f.Failure = key, &diagnosis.Failure{Step: diagnosis.Applied, What: key + " has asked for a table that its database lacks"}
		}
	}
}

// tryNextConsumerSchema takes the next way to create the tables of a consumer that has failed for lack of them. The result
// isCause is false if the failure has another cause.
func (in *Init) tryNextConsumerSchema(f *Findings) (why string, isCause bool) {
	consumers := manifest.ConsumersOf(in.Draft.Manifest)
	i := slices.IndexFunc(consumers, func(c manifest.ConsumerProgram) bool { return c.Key == f.FailedProgram && c.Database != nil })
	if i < 0 || f.Failure.Step != diagnosis.Schema && !f.Consumers[f.FailedProgram].LacksTables {
		return "", false
	}
	c := consumers[i]
	untried, hasTried := in.untriedSchemasByConsumer[c.Key]
	if !hasTried && !in.isGiven[databaseKey(c.Key)] {
		untried = in.schemasFor(c)
	}
	if len(untried) > 0 {
		next := untried[0]
		in.untriedSchemasByConsumer[c.Key], in.ownEnvByRole[c.SchemaKey()] = untried[1:], next.Schema.Env
		in.schemaBuildsByConsumer[c.Key] = next.Build
		in.changeConsumer(c.Key, func(c *manifest.Consumer) { c.Database = &manifest.Database{Schema: next.Schema} })
		in.Draft.Note(draft.Key(c.SchemaKey()), "The consumer did not create its tables. This comes from %s.", next.Source)
		return fmt.Sprintf("%s lacks its tables, which %s may create.", c.Key, describeCreator(next)), true
	}
	if f.Failure.Step != diagnosis.Schema || !in.isGiven[databaseKey(c.Key)] {
		f.Failure.Fix = fmt.Sprintf("%s lacks its tables: give its SQL files or its migration command with --schema %s:HOW, or --schema %[2]s:%s if it works in the app's database",
			c.Key, flagName(c.Key), sharedDatabase)
	}
	if answer := f.Consumers[c.Key].MissingTableError; answer != "" {
		f.Failure.Fix = fmt.Sprintf("%s answered %s, so %s", in.Database().DisplayName, answer, f.Failure.Fix)
	}
	return "", true
}

// takeConsumers puts what was seen of each consumer program into the draft.
func (in *Init) takeConsumers(f *Findings) {
	manifest.ChangeConsumers(&in.Draft.Manifest, func(key string, c *manifest.Consumer) {
		effects, found := f.EffectsByProgram[key], cmp.Or(f.Consumers[key], &ConsumerFindings{})
		if c.Effects, c.EffectsByType = effects.Footprint.Lines(); effects.Why != "" {
			in.Draft.Note(effectsKey(key), "%s", effects.Why)
		}
		if found.HasCreatedTables && len(c.Database.Schema.Run) == 0 && !in.isGiven[databaseKey(key)] {
			c.Database.Schema.ByConsumer = true
		}
		if found.TimeToSubscribe == 0 {
			return
		}
		c.Ready = manifest.Ready{Subscribed: true}
		in.Draft.Note(draft.Key(key+".ready"), "The consumer asked for messages %v after its start. Orders wait for that.", found.TimeToSubscribe.Round(pollInterval))
		// Several trials start at the same time, and slow each other down.
		if needed := 4 * found.TimeToSubscribe; needed > c.StartBudget() {
			c.ReadyWithin = 10 * math.Ceil(float64(needed)/float64(10*time.Second))
		}
	})
}

func effectsKey(consumerKey string) draft.Key { return draft.Key(consumerKey + ".effects") }
