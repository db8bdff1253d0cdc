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
	reading := history.Ledger{Name: history.LedgerWitness, Final: true, Disagreements: r.disagreementsAboutEvents(), Unlisted: r.describeUnlistedCalls()}
	for _, a := range r.Applied {
		found, err := r.disagreementsAboutQuery(ctx, a)
		if err != nil {
			return err
		}
		reading.Disagreements = append(reading.Disagreements, found...)
	}
	for _, c := range r.Footprints {
		record := r.recordOf(c)
		reading.Disagreements = append(reading.Disagreements, r.failuresOfUnlistedTypes(c, record.Deliveries)...)
		if unlisted := footprint.Unlisted(record, c.Footprint); len(unlisted) > 0 {
			reading.Unlisted = append(reading.Unlisted, fmt.Sprintf("%s also commits %s, which the manifest does not list and this run does not judge: outboxtest init --update adds that", c.Program, unlisted))
		}
	}
	if len(reading.Disagreements)+len(reading.Unlisted) > 0 {
		r.Recorder.AddLedger(reading)
	}
	return nil
}

func (r *Reader) describeUnlistedCalls() (sentences []string) {
	for _, program := range r.Recorder.History()[0].Trial.ConsumerPrograms() {
		var listed manifest.Footprint
		if i := slices.IndexFunc(r.Footprints, func(c *ConsumerFootprint) bool { return c.Program == program }); i >= 0 {
			listed = r.Footprints[i].Footprint
		}
		for _, e := range footprint.UnlistedCalls(r.Recorder.CallsOf(program), listed) {
			sentences = append(sentences, fmt.Sprintf("%s also makes %q, which this run does not judge: if each event needs it, add that line to %[1]s.effects", program, e))
		}
	}
	return sentences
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

// disagreementsAboutEvents names the events that the manifest both expects and leaves out.
func (r *Reader) disagreementsAboutEvents() (found []string) {
	if len(r.excludedTypes) == 0 {
		return nil
	}
	operations := r.Operations.manifest.Operations
	for _, name := range slices.Sorted(maps.Keys(operations)) {
		for _, due := range operations[name].Events {
			if slices.Contains(r.excludedTypes, due) && !slices.ContainsFunc(r.LastSnapshot.BrokerLog, func(m history.Message) bool { return m.Type == due }) {
				found = append(found, fmt.Sprintf("%s.events lists %s, which was published, but event.when leaves it out: correct event.when", manifest.OperationKey(name), due))
			}
		}
	}
	return found
}

// disagreementsAboutQuery checks an applied query that has not counted each event once.
func (r *Reader) disagreementsAboutQuery(ctx context.Context, a *AppliedQuery) ([]string, error) {
	r.readDeliveries()
	deliveries, counted := map[string]int{}, map[string]int{}
	for _, d := range r.deliveries.byProgram[a.Program] {
		deliveries[d.ID]++
	}
	for _, e := range r.LastSnapshot.AppliedEffects {
		if !slices.Contains(a.NamesOfOthers, e.Consumer) && deliveries[e.EventID] > 0 && e.Count > 0 {
			counted[e.EventID] += e.Count
		}
	}
	// A query that finds nothing has a reason of its own.
	if len(counted) == 0 || maps.Equal(counted, deliveries) || !r.Commits.IsAvailable {
		return nil, nil
	}
	c := &ConsumerFootprint{Program: a.Program, DB: a.DB}
	if _, err := r.readCommitsIfDue(ctx, c, len(deliveries), 0); err != nil {
		return nil, err
	}
	query := history.Trial{EffectQuery: a.SQL}
	if what := footprint.Contradict(r.recordOf(c), counted, len(r.Consumers)-len(a.NamesOfOthers), query.EffectQueryNames); what != "" {
		return []string{fmt.Sprintf("%s.applied and the commit log disagree about a run without faults: %s; correct that query, or write effects in its place", a.Program, what)}, nil
	}
	return nil, nil
}

// failuresOfUnlistedTypes names the types of which each delivery has led to an SQL error. Such a handler commits nothing, so
// init cannot have seen what it should commit.
func (r *Reader) failuresOfUnlistedTypes(c *ConsumerFootprint, deliveries []footprint.Delivery) (found []string) {
	errorByDelivery := map[int]string{}
	for _, x := range history.NewView(r.Recorder.History()).Exchanges() {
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
