package trial

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// This file plays the sender of a route's request, who repeats it until it is served, and counts what the copies have done.

// longestRecovery is just over an hour, after which common services give up the claim of a dead attempt.
const longestRecovery = 65 * time.Minute

// retryPauses has four attempts within five minutes, because a provider's signature is often valid for so long.
func retryPauses(key history.KeyKind) []time.Duration {
	pauses := []time.Duration{time.Second, 10 * time.Second, time.Minute, 3 * time.Minute, 10 * time.Minute, 55 * time.Minute}
	if !key.IsSent() {
		return pauses[:2]
	}
	return pauses
}

// sender is nil in a trial that sends no request again.
type sender struct {
	*Observed
	order string
	// found and isFinished are the last results of [route.Route.CountCopies], when the traffic had that count.
	found        history.Resent
	isFinished   bool
	trafficCount int
}

func newSender(t *trial) *sender {
	if t.route == nil || !t.route.IsResent {
		return nil
	}
	placed, _ := t.scenario.Orders()
	return &sender{Observed: &Observed{Live: &Live{trial: t, DB: t.db, Instances: t.instances}}, order: placed[0], trafficCount: -1}
}

// observe keeps the app's own calls as the recorder keeps a consumer's.
func (s *sender) observe(o wire.Observation) {
	if s == nil {
		return
	}
	if s.Observe(o); o.Link.Server != faults.Postgres && !o.Link.Is(faults.Consumer) {
		s.trial.recorder.ObserveCall(faults.App, o)
	}
}

// finish follows the scenario's steps, and records the result.
func (s *sender) finish(ctx context.Context) error {
	if s == nil {
		return nil
	}
	defer s.trial.prober.Leases.IsRequestUnfinished.Store(false)
	hasWaited, err := s.retryUntilServed(ctx)
	if err == nil {
		err = s.restAndCount(ctx)
	}
	hasFault, resend := s.trial.health.AnyFaultFired(), s.trial.route.Resend
	if mayComeLater := hasFault && !s.isFinished && resend.Key.Kind.IsSent(); err == nil && mayComeLater && s.trial.workload.IsServed() {
		hasWaited, err = s.passUntilFinished(ctx, longestRecovery)
		err = cmp.Or(err, s.restAndCount(ctx))
	}
	found := s.found
	found.HasWaited = hasWaited
	// A sweeper may repeat a call much later. The rows are counted before that, because a job may also let the order expire.
	if err == nil && hasFault && resend.HasCalls() {
		_, err = s.pass(ctx, outlook.SlowestPollTime, nil)
		err = cmp.Or(err, s.count(ctx))
		found.Unkeyed = s.found.Unkeyed
	}
	s.trial.recorder.AddLedger(history.Ledger{Name: history.LedgerResent, Resent: &found})
	return err
}

// retryUntilServed reports whether the sender has given up only after its last pause.
func (s *sender) retryUntilServed(ctx context.Context) (hasWaited bool, _ error) {
	for _, pause := range retryPauses(s.trial.route.KeyKind()) {
		if s.trial.workload.IsServed() {
			return false, nil
		}
		// A service may refuse each copy of a request whose work is done.
		hasPassed, err := s.passUntilFinished(ctx, pause)
		if err != nil || s.isFinished {
			return false, err
		}
		if !hasPassed { // a later retry might still send a missing event
			s.trial.recorder.AddProblem(fmt.Sprintf("the request is still refused, and the clock could not skip the %v until its next retry", pause))
			return false, nil
		}
		if err := s.trial.workload.SendAgain(ctx, s.order); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (s *sender) passUntilFinished(ctx context.Context, d time.Duration) (hasPassed bool, _ error) {
	return s.pass(ctx, d, func() (bool, error) {
		if s.TrafficCount() == s.trafficCount {
			return s.isFinished, nil
		}
		err := s.count(ctx)
		return s.isFinished, err
	})
}

// pass lets d pass on the service's clock, unless isOver ends that early. That function may be nil. The real clock gets only seconds.
func (s *sender) pass(ctx context.Context, d time.Duration, isOver func() (bool, error)) (hasPassed bool, _ error) {
	if d > route.MinRestTime {
		return s.skip(ctx, d, isOver)
	}
	const steps = 5
	for end := s.Elapsed() + d; s.Elapsed() < end; {
		if over, err := isOver(); over || err != nil {
			return true, err
		}
		if err := s.Pause(ctx, d/steps); err != nil {
			return false, err
		}
	}
	return true, nil
}

// skip passes the time in parts, because a server with forked workers or heartbeats bears only short steps.
func (s *sender) skip(ctx context.Context, d time.Duration, isOver func() (bool, error)) (hasPassed bool, _ error) {
	const longestPart = 5 * time.Minute
	for left := d; left > 0 && (isOver == nil || !s.isFinished); left -= longestPart {
		// The skipper goes by the last reading of the broker and of the open transactions.
		if err := s.trial.drain.ReadLedgers(ctx); err != nil || !s.trial.skipper.CanProbe(ctx, min(left, longestPart)) {
			return false, err
		}
		if err := s.trial.skipper.Pass(ctx, min(left, longestPart), isOver); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (s *sender) restAndCount(ctx context.Context) error {
	if s == nil {
		return nil
	}
	if err := s.count(ctx); err != nil || s.isFinished && s.trial.options.Origins != nil { // such a trial is on the real clock, and is not judged
		return err
	}
	return cmp.Or(s.AwaitRest(ctx, s.trial.route.Resend.Background), s.count(ctx))
}

func (s *sender) count(ctx context.Context) error {
	t := s.trial
	s.trafficCount = s.TrafficCount()
	if err := t.db.FlushCommits(ctx); err != nil {
		return err
	}
	activity, err := s.Activity(ctx, s.Calls()[0].SentAt, false)
	calls := append(t.recorder.CallsOf(faults.App), t.recorder.CallsOf(faults.Consumer)...)
	for i := range calls {
		calls[i].Destination = cmp.Or(calls[i].Destination, string(t.launcher.Stack.Broker.Descriptor().Kind))
	}
	s.found, s.isFinished = t.route.CountCopies(activity.Commits, calls)
	t.prober.Leases.IsRequestUnfinished.Store(!s.isFinished && t.health.AnyFaultFired())
	return err
}
