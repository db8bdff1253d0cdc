package trial

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// backlog keeps the relays from the outbox while the orders of a segment pile up.
type backlog struct {
	instances        *target.Group
	proxyBoard       *wire.Board
	recorder         *recorder.Recorder
	deliveryDeadline time.Duration
	// isContest makes all held relays poll at the same moment.
	isContest bool
}

// ContestRelays is the number of relays that compete in a test of the property one-owner, if the manifest allows so many.
const ContestRelays = 3

// isContest reports whether the trial tests the property one-owner. If fewer relays run and the destination is fast, it is a
// matter of chance whether they meet, so such a trial counts only for a target that claims the property.
func isContest(m targets.Target, s scenario.Scenario) bool {
	relays := m.Relays(s.Replicas)
	mustMeet := relays >= m.Relays(ContestRelays) || s.HasSlowPace() || slices.Contains(m.Claims, properties.OneOwner)
	return len(s.AllFaults())+len(s.PoisonOrders()) == 0 && relays > 1 && mustMeet
}

// No verdict depends on these durations. When one of them is over, the relays are killed, and the orders pile up all
// the same.
const (
	// timeToComeToRest is how long a relay may take to finish its poll before it is held.
	timeToComeToRest = time.Second
	// minHoldLimit is how long a relay may be held if the delivery deadline is shorter. A longer hold would be a fault
	// that the scenario does not name: the relay's calls would time out, and it might back off for longer than the
	// trial then waits.
	minHoldLimit = time.Second
)

// keepRelaysAway makes sure that no relay sees the orders of a segment with the given pace. The caller must call the
// returned function after the last order, and then start the relays that are not running.
func (b backlog) keepRelaysAway(ctx context.Context, pace scenario.Pace) (release func() error, err error) {
	if pace == scenario.Held {
		if held, err := b.holdRelays(ctx); held || err != nil {
			return b.limitHold(ctx), err
		}
	}
	if pace.PilesUpOrders() {
		err = b.stopRelays()
	}
	return func() error { return nil }, err
}

// holdRelays holds the link between each relay and PostgreSQL. It reports whether all relays came to rest in time.
func (b backlog) holdRelays(ctx context.Context) (held bool, err error) {
	begin := b.recorder.Now()
	err = b.recorder.PollUntil(ctx, func() (bool, error) {
		held = true
		for _, in := range b.instances.WithRole(faults.Relay) {
			held = b.proxyBoard.HoldLinkAtRest(in.ID.To(faults.Postgres)) && held
		}
		return held || b.recorder.Now().Sub(begin) >= timeToComeToRest, nil
	})
	if held {
		b.recorder.Add(properties.Event{Kind: properties.KindRelaysHeld})
	}
	return held, err
}

// limitHold kills the held relays if the returned function, which releases them, is not called in time.
func (b backlog) limitHold(ctx context.Context) (release func() error) {
	stopped, limit := make(chan error, 1), max(minHoldLimit, b.deliveryDeadline)
	timer, end := time.AfterFunc(limit, func() { stopped <- b.stopRelays() }), b.recorder.Now().Add(limit)
	return func() error {
		if !timer.Stop() {
			return <-stopped
		}
		if err := b.awaitAllPolls(ctx, end); err != nil {
			return err
		}
		for _, in := range b.instances.WithRole(faults.Relay) {
			b.proxyBoard.ReleaseLink(in.ID.To(faults.Postgres))
		}
		return nil
	}
}

// awaitAllPolls waits until every relay of a contest has sent its next poll, or until the hold has to end. Otherwise the
// relay that wakes first would publish all events before another one looks.
func (b backlog) awaitAllPolls(ctx context.Context, end time.Time) error {
	isAsleep := func(in *target.Instance) bool { return !b.proxyBoard.HasHeldBytes(in.ID.To(faults.Postgres)) }
	return b.recorder.PollUntil(ctx, func() (bool, error) {
		return !b.isContest || !slices.ContainsFunc(b.instances.WithRole(faults.Relay), isAsleep) || b.recorder.Now().After(end), nil
	})
}

// stopRelays kills the idle relays and waits until their connections are closed. After that, all traffic through
// the relays' proxies comes from new processes.
func (b backlog) stopRelays() (err error) {
	relays := b.instances.WithRole(faults.Relay)
	for _, in := range relays {
		err = errors.Join(err, in.Kill())
		b.proxyBoard.DropHeldLink(in.ID.To(faults.Postgres))
	}
	if err != nil {
		return err
	}
	if err = b.instances.AwaitDisconnected(relays); err != nil {
		b.recorder.AddProblem(err.Error())
	}
	return err
}
