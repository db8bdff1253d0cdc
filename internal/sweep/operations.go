package sweep

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// operationLearner keeps what the fault-free run of the operations has shown. Every other trial with an operation waits for
// that run, because only there can an event be told to belong to an operation. It is safe for concurrent use.
type operationLearner struct {
	mu        sync.Mutex
	learned   history.Learned
	isLearned bool
}

func (l *operationLearner) learnedSoFar() history.Learned {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.learned
}

// executeWithOperations executes a scenario that names operations. If the run has not seen them yet, it executes their
// fault-free run first.
func (w Worker) executeWithOperations(ctx context.Context, s scenario.Scenario, o trial.Options) (trial.Outcome, error) {
	l, lesson := &w.run.operations, plan.OperationsRun(TargetShape(w.run.Target, 1)).Scenario
	l.mu.Lock()
	if !l.isLearned {
		isLesson, options := len(s.AllFaults())+len(s.Segments) == 0 && reflect.DeepEqual(s.Workload, lesson.Workload), o
		if isLesson {
			lesson = s
		} else {
			options = trial.Options{ShouldGiveUp: o.ShouldGiveUp, OnWait: o.OnWait, RealClock: o.RealClock}
		}
		options.Learned.Outbox = w.run.Baselines.knownOutbox()
		out, err := w.executeOnJob(ctx, lesson, options)
		if err == nil && w.run.canLearnFrom(out) {
			l.learned = eventpath.Learn(history.NewView(out.History))
			// A trial that a busy machine has ended early is tried again, and the next one learns.
			l.isLearned = len(l.learned.EventsByOperation) > len(w.run.Target.OperationNames()) || !isLesson
		}
		if isLesson || err != nil || out.NeedsRealClock {
			l.mu.Unlock()
			return out, err
		}
	}
	o.Learned = l.learned
	l.mu.Unlock()
	return w.executeOnJob(ctx, s, o)
}

// canLearnFrom is false if a shortcut may have changed the operations' events. The gate then asks for another trial.
func (r *Run) canLearnFrom(out trial.Outcome) bool {
	return !out.NeedsRealClock && (!out.IsFromStandingSystem || r.judgeHistory(out.History).Verdict == properties.Pass)
}

// testedOperations returns the operations that the run has called, with their events and their exercised cells.
func (r *Run) testedOperations() []report.Operation {
	r.operations.mu.Lock()
	defer r.operations.mu.Unlock()
	cellsByOperation := map[string]int{}
	for _, c := range r.coverage.singleFaultCells {
		if status := r.coverage.cellByName[c.String()].Status; status == report.Exercised || status == report.Violated {
			cellsByOperation[cmp.Or(c.Operation, manifest.OperationPlace)]++
		}
	}
	var list []report.Operation
	for _, name := range append([]string{manifest.OperationPlace}, r.Target.OperationNames()...) {
		events, isCalled := r.operations.learned.EventsByOperation[name]
		if listed := r.Target.Operations[name].Events; listed != nil {
			events = listed
		} else if !isCalled && name == manifest.OperationPlace {
			events = r.Recorder.eventTypesOfOrders()
		}
		list = append(list, report.Operation{Name: name, Events: slices.Clone(events), Cells: cellsByOperation[name], IsUntested: !isCalled && name != manifest.OperationPlace})
	}
	return list
}

// eventTypesOfOrders returns the types of the events in the stepwise run.
func (rec *Recorder) eventTypesOfOrders() []string {
	stepwise, _ := rec.recordingOfRun(plan.RunStepwise)
	return eventTypesIn(stepwise.History)
}

func eventTypesIn(h []history.Event) (types []string) {
	for _, m := range history.NewView(h).LatestReading(history.LedgerLog).Log {
		types = append(types, m.Type)
	}
	slices.Sort(types)
	if types = slices.Compact(types); len(types) == 0 {
		return []string{history.AnyType}
	}
	return types
}

// untestedOperationReasons returns a reason for the verdict unknown for each operation at which no fault has fired.
func untestedOperationReasons(list []report.Operation) (reasons []string) {
	for _, o := range list {
		if o.Cells == 0 {
			reasons = append(reasons, fmt.Sprintf("no fault fired during the operation %s: outboxtest doctor shows whether its requests pass the proxies", o.Name))
		}
	}
	return reasons
}

// untestedConsumerReasons returns a reason for the verdict unknown for each consumer that no tested operation has an event for.
func untestedConsumerReasons(m manifest.Manifest, list []report.Operation) (reasons []string) {
	typesByName := manifest.EventsByConsumer(m)
	for _, name := range slices.Sorted(maps.Keys(typesByName)) {
		for _, eventType := range typesByName[name] {
			if !slices.ContainsFunc(list, func(o report.Operation) bool { return slices.Contains(o.Events, eventType) }) {
				reasons = append(reasons, fmt.Sprintf("the consumer %s applies %s, and no operation has had such an event: correct the type, or add its operation", name, eventType))
			}
		}
	}
	return reasons
}

// unknownTypeReasons is [untestedConsumerReasons] for a replay, which calls only some operations. A type must be in its fault-free
// history, or in the manifest's lists.
func unknownTypeReasons(m manifest.Manifest, faultFree []history.Event) []string {
	if len(manifest.EventsByConsumer(m)) == 0 {
		return nil
	}
	types := eventTypesIn(faultFree)
	for _, o := range m.Operations {
		if types = append(types, o.Events...); o.Events == nil { // it may have any type
			return nil
		}
	}
	if slices.Contains(types, history.AnyType) { // no event has shown the types of place
		return nil
	}
	return untestedConsumerReasons(m, []report.Operation{{Events: types}})
}
