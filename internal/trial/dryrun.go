package trial

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// dryRun holds the settings of a dry run. A dry run is a trial that only checks whether the target can start,
// commit an order and deliver the order's event.
type dryRun struct {
	onProgress func(history []properties.Event) // may be nil
}

// DryRun executes a fault-free scenario to find the first step, if any, at which the target fails. The history of
// a dry run proves nothing and is not judged. DryRun differs from [Job.Execute] in three ways. The order is placed
// before the relays start. An error of a consumer does not end the trial. The wait for the outbox ends where the
// probes would begin.
//
// If the function progress is not nil, DryRun calls it between the steps with the history so far. The events in
// that history may still name their orders by row id.
func (j *Job) DryRun(ctx context.Context, s scenario.Scenario, progress func(history []properties.Event)) (Outcome, Observations, error) {
	if len(s.AllFaults()) > 0 {
		return Outcome{}, Observations{}, errors.New("a dry run cannot have faults")
	}
	out, err := j.executeWithAcceptedLogin(ctx, func() *trial { return &trial{scenario: s, dryRun: &dryRun{progress}} })
	return out, out.Observations, err
}

// playDryRun places the order, and starts the relays only if the order was committed.
func (t *trial) playDryRun(ctx context.Context) error {
	if err := t.placeDryRunOrder(ctx); err != nil || !t.allOrdersCommitted() {
		return err
	}
	if err := t.awaitConsumersStarted(ctx); err != nil {
		return err
	}
	if err := t.instances.Start(faults.Relay); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, faults.Relay); err != nil {
		return err
	}
	_, err := t.awaitFinalDrain(ctx)
	return err
}

func (t *trial) placeDryRunOrder(ctx context.Context) error {
	if err := t.instances.Start(faults.App); err != nil {
		return err
	}
	if err := t.notes.CollectErrorInDryRun(t.instances.Start(faults.Consumer)); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, faults.App); err != nil {
		return err
	}
	t.reportProgress()
	if t.launcher.Target.Relay.InApp {
		if err := t.awaitConsumersStarted(ctx); err != nil {
			return err
		}
	}
	t.proxyBoard.StartTimedFaults()
	if err := t.workload.Run(ctx, t.scenario.All()[0]); err != nil {
		return err
	}
	if err := t.awaitAppExit(ctx); err != nil {
		return err
	}
	if err := t.ledgers.Refresh(ctx); err != nil {
		return err
	}
	if err := t.ledgers.CheckTablesOfOperations(ctx, t.launcher.Target.Manifest); err != nil {
		return err
	}
	t.reportProgress()
	return nil
}

func (t *trial) reportProgress() {
	if t.dryRun.onProgress != nil {
		t.dryRun.onProgress(slices.Clip(t.recorder.History()))
	}
}

// awaitAppExit checks whether an app gave no answer because its process has exited, and returns the error for that
// exit. The method waits a moment, because the harness may not have noticed the exit yet.
func (t *trial) awaitAppExit(ctx context.Context) error {
	if t.launcher.Target.Limits.ExitsOnError {
		return nil // the app is restarted
	}
	begin := t.recorder.Now()
	return t.recorder.PollUntil(ctx, func() (bool, error) {
		if t.instances.AnyInstanceMatches(faults.App, func(in *target.Instance) bool { return in.Status().UnexpectedExitCount > 0 }) {
			return false, t.health.Err()
		}
		unanswered := slices.ContainsFunc(t.recorder.History(), func(e properties.Event) bool { return e.Answer != nil && e.Answer.Outcome == properties.Unknown })
		return !unanswered || t.recorder.Now().Sub(begin) >= time.Second, nil
	})
}

// allOrdersCommitted reports whether the app confirmed or accepted every order, and every order is committed.
func (t *trial) allOrdersCommitted() bool {
	return !slices.ContainsFunc(t.recorder.History(), func(e properties.Event) bool {
		a := e.Answer
		return a != nil && (a.Outcome != properties.OK && !a.Accepted || !t.ledgers.LastSnapshot.CommittedRows.HasOrder(a.Order))
	})
}

// awaitConsumersStarted waits until each consumer is ready, cannot become ready, or has exited.
func (t *trial) awaitConsumersStarted(ctx context.Context) error {
	if err := t.awaitGuests(ctx); err != nil {
		return err
	}
	return t.notes.CollectErrorInDryRun(t.awaitStartup(ctx, faults.Consumer))
}
