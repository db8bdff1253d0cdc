package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// RecordSecondWitness compares the manifest with the commit log and the messages, after the final reading of a trial without faults.
func (r *Reader) RecordSecondWitness(ctx context.Context) error {
	if r.AreLedgersLarge() { // the small runs have shown the same
		return nil
	}
	return secondWitness{&r.Config, r.effects, r.LastSnapshot, r.excludedTypes}.record(ctx)
}

func (r *Reader) noteExcludedType(m manifest.Message) {
	if r.Operations == nil || !r.isFinalReading() {
		return
	}
	if rule, err := fieldrule.CompileJoined(r.Operations.manifest.Event.Type); err == nil {
		eventType, _ := rule.FindValue(&fieldrule.Input{Message: m}) // a message without a type is not missed
		r.excludedTypes = append(r.excludedTypes, eventType)
	}
}

// secondWitness has the results of the final reading.
type secondWitness struct {
	*Config
	effects       *effectCounter
	snapshot      Snapshot
	excludedTypes []string
}

func (w secondWitness) record(ctx context.Context) error {
	reading := history.Ledger{Name: history.LedgerWitness, Final: true, Disagreements: w.disagreementsAboutEvents(), Unlisted: w.describeUnlistedCalls()}
	for _, a := range w.Applied {
		found, err := w.disagreementsAboutQuery(ctx, a)
		if err != nil {
			return err
		}
		reading.Disagreements = append(reading.Disagreements, found...)
	}
	for _, c := range w.Footprints {
		record := w.effects.recordOf(c)
		reading.Disagreements = append(reading.Disagreements, w.failuresOfUnlistedTypes(c, record.Deliveries)...)
		if unlisted := footprint.Unlisted(record, c.Footprint); len(unlisted) > 0 {
			reading.Unlisted = append(reading.Unlisted, fmt.Sprintf("%s also commits %s, which the manifest does not list and this run does not judge: outboxtest init --update adds that", c.Program, unlisted))
		}
	}
	if len(reading.Disagreements)+len(reading.Unlisted) > 0 {
		w.Recorder.AddLedger(reading)
	}
	return nil
}

func (w secondWitness) describeUnlistedCalls() (sentences []string) {
	for _, program := range w.Recorder.History()[0].Trial.ConsumerPrograms() {
		var listed manifest.Footprint
		if i := slices.IndexFunc(w.Footprints, func(c *ConsumerFootprint) bool { return c.Program == program }); i >= 0 {
			listed = w.Footprints[i].Footprint
		}
		for _, e := range footprint.UnlistedCalls(w.Recorder.CallsOf(program), listed) {
			sentences = append(sentences, fmt.Sprintf("%s also makes %q, which this run does not judge: if each event needs it, add that line to %[1]s.effects", program, e))
		}
	}
	return sentences
}

// disagreementsAboutEvents names the events that the manifest both expects and leaves out.
func (w secondWitness) disagreementsAboutEvents() (found []string) {
	if len(w.excludedTypes) == 0 {
		return nil
	}
	operations := w.Operations.manifest.Operations
	for _, name := range slices.Sorted(maps.Keys(operations)) {
		for _, due := range operations[name].Events {
			if slices.Contains(w.excludedTypes, due) && !slices.ContainsFunc(w.snapshot.BrokerLog, func(m history.Message) bool { return m.Type == due }) {
				found = append(found, fmt.Sprintf("%s.events lists %s, which was published, but event.when leaves it out: correct event.when", manifest.OperationKey(name), due))
			}
		}
	}
	return found
}

// disagreementsAboutQuery checks an applied query that has not counted each event once.
func (w secondWitness) disagreementsAboutQuery(ctx context.Context, a *AppliedQuery) ([]string, error) {
	w.effects.deliveries.update()
	deliveries, counted := map[string]int{}, map[string]int{}
	for _, d := range w.effects.deliveries.byProgram[a.Program] {
		deliveries[d.ID]++
	}
	for _, e := range w.snapshot.AppliedEffects {
		if !slices.Contains(a.NamesOfOthers, e.Consumer) && deliveries[e.EventID] > 0 && e.Count > 0 {
			counted[e.EventID] += e.Count
		}
	}
	// A query that finds nothing has a reason of its own.
	if len(counted) == 0 || maps.Equal(counted, deliveries) || !w.Commits.IsAvailable {
		return nil, nil
	}
	c := &ConsumerFootprint{Program: a.Program, DB: a.DB}
	if _, err := w.effects.readCommitsIfDue(ctx, c, len(deliveries), 0); err != nil {
		return nil, err
	}
	query := history.Trial{EffectQuery: a.SQL}
	if what := footprint.Contradict(w.effects.recordOf(c), counted, len(w.Consumers)-len(a.NamesOfOthers), query.EffectQueryNames); what != "" {
		return []string{fmt.Sprintf("%s.applied and the commit log disagree about a run without faults: %s; correct that query, or write effects in its place", a.Program, what)}, nil
	}
	return nil, nil
}

// failuresOfUnlistedTypes names the types of which each delivery has led to an SQL error. Such a handler commits nothing, so
// init cannot have seen what it should commit.
func (w secondWitness) failuresOfUnlistedTypes(c *ConsumerFootprint, deliveries []footprint.Delivery) (found []string) {
	errorByDelivery := map[int]string{}
	for _, x := range history.NewView(w.Recorder.History()).Exchanges() {
		if e := x.Answer; e != nil && x.Program() == c.Program && isErrorOfStatement(e.Wire) {
			errorByDelivery[sort.Search(len(deliveries), func(i int) bool { return deliveries[i].At > e.At })-1] = e.Wire.Error
		}
	}
	errorByType, hasWorked := map[string]string{}, map[string]bool{}
	for i, d := range deliveries {
		errorByType[d.Type], hasWorked[d.Type] = errorByDelivery[i], hasWorked[d.Type] || errorByDelivery[i] == ""
	}
	for _, eventType := range slices.Sorted(maps.Keys(errorByType)) {
		if !hasWorked[eventType] && len(c.Footprint.Of(eventType)) == 0 {
			found = append(found, fmt.Sprintf("%s.effects lists nothing for %s, but without any fault each such event led to the error %s: fix that handler, and run outboxtest init --update",
				c.Program, eventType, errorByType[eventType]))
		}
	}
	return found
}

// isErrorOfStatement leaves out the errors that a correct consumer expects, such as a duplicate key or a deadlock.
func isErrorOfStatement(w *history.Wire) bool {
	return w.Error != "" && history.ServerOf(w.Link) == faults.Postgres &&
		slices.Contains([]databases.Meaning{"", databases.MissingTable, databases.OutOfRange}, databases.MeaningOf(w.Error))
}
