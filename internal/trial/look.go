package trial

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	// lookMost is how long a look waits for roles that have not been seen on their
	// links yet: without a ready rule nobody knows when they are up.
	lookMost = 20 * time.Second
	// sightings bounds how many messages of each kind a look keeps, and sightingShown
	// how much of a body, in bytes.
	sightings     = 8
	sightingShown = 64 << 10
)

// Observations is what a trial saw that only looked, beside its history.
type Observations struct {
	// Published are the first messages that were published on links, Stored the
	// first ones of the log.
	Published, Stored []history.Sighting
	// Subjects are what the trial's stream takes, where the broker keeps nothing else.
	Subjects []string
	// AckWait is the longest that a consumer of the target has the broker wait for an
	// acknowledgement; 0 when there was none.
	AckWait time.Duration
	// Wrong is what did not keep the trial from going on.
	Wrong []*TargetError
	// Idle: the relays have done all that they found to do. Resting: they have not come to
	// Postgres, and have done next to nothing for as long as an event may take.
	Idle, Resting bool
}

// look gathers it. Messages come under the board's lock, errors from the warden.
type look struct {
	told func(history []properties.Event)

	mu   sync.Mutex
	seen Observations
	over bool // what follows would only follow from what is wrong already
}

// DryRun executes a scenario without faults to see how far a target comes, and not
// to judge it: the order is placed before the relays start, what is wrong with a consumer
// does not end the trial, and the wait for the outbox ends when its promise has been
// spent once and everybody was seen, so that nothing is proven by it. told, if any, is
// called between the steps with the history so far, whose events do not have the orders'
// tokens yet where they name them otherwise. The rest is as in [Job.Execute].
func (j *Job) DryRun(ctx context.Context, s scenario.Scenario, told func(history []properties.Event)) (Outcome, Observations, error) {
	if len(s.AllFaults()) > 0 {
		return Outcome{}, Observations{}, errors.New("look at a target: the scenario has faults")
	}
	l := &look{told: told}
	j.looking = l
	defer func() { j.looking = nil }()
	out, err := j.Execute(ctx, s, nil, Options{})
	return out, l.so(), err
}

// so is what was seen so far.
func (l *look) so() Observations {
	if l == nil {
		return Observations{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.seen
}

// takes notes what the trial's stream takes.
func (l *look) takes(subjects []string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seen.Subjects = subjects
}

// tell lets whoever looks see how far the trial has come.
func (t *trial) tell() {
	if t.look.told != nil {
		t.look.told(slices.Clip(t.rec.history()))
	}
}

// playLook is play for a look.
func (t *trial) playLook(ctx context.Context) error {
	l := t.look
	app := func(role string) bool { return role == targets.RoleApp }
	relay := func(role string) bool { return role == targets.RoleRelay }
	if err := t.start(app); err != nil {
		return err
	}
	if err := l.postpone(t.start(func(role string) bool { return role == targets.RoleConsumer })); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, app); err != nil {
		return err
	}
	t.tell()
	if t.job.Target.Relay.InApp {
		if err := t.awaitConsumers(ctx); err != nil {
			return err
		}
	}
	t.board.Start()
	if err := t.work(ctx, t.scenario.All()[0]); err != nil {
		return err
	}
	if err := t.awaitBlame(ctx); err != nil {
		return err
	}
	if err := t.ledgers.refresh(ctx); err != nil {
		return err
	}
	t.tell()
	if !t.placed() {
		l.over = true
		return nil
	}
	if err := t.awaitConsumers(ctx); err != nil {
		return err
	}
	if err := t.start(relay); err != nil {
		return err
	}
	return t.awaitReady(ctx, relay)
}

// awaitBlame returns the error of an app that has ended by itself, which is why it gave
// no answer.
func (t *trial) awaitBlame(ctx context.Context) error {
	if t.job.Target.Limits.ExitsOnError {
		return nil // it is started again
	}
	// An app that gave no answer may have ended without anybody having noticed yet.
	begin := t.rec.clock()
	return t.until(ctx, func() (bool, error) {
		if t.anyOf(targets.RoleApp, func(in *instance) bool { return in.exited() > 0 }) {
			return false, t.warden.failed()
		}
		return !t.unanswered() || t.rec.clock().Sub(begin) >= time.Second, nil
	})
}

// unanswered reports whether nobody knows what became of an order.
func (t *trial) unanswered() bool {
	return slices.ContainsFunc(t.rec.history(), func(e properties.Event) bool { return e.Answer != nil && e.Answer.Outcome == properties.Unknown })
}

// placed reports whether the orders were answered ok, or taken, and are committed.
func (t *trial) placed() bool {
	return !slices.ContainsFunc(t.rec.history(), func(e properties.Event) bool {
		a := e.Answer
		return a != nil && (a.Outcome != properties.OK && !a.Accepted || !hasOrder(t.ledgers.committed, a.Order))
	})
}

// awaitConsumers is awaitReady for consumers, which do not keep a look from going on.
func (t *trial) awaitConsumers(ctx context.Context) error {
	return t.until(ctx, func() (bool, error) {
		if t.anyOf(targets.RoleConsumer, func(in *instance) bool { return in.running() && !in.settled() }) {
			return false, t.warden.failed()
		}
		return true, nil
	})
}

// postpone keeps an error of a target's consumer or of a query that is asked early,
// of each stage the first, and returns any other.
func (l *look) postpone(err error) error {
	wrong, ok := errors.AsType[*TargetError](err)
	if l == nil || !ok || wrong.Stage != StagePending && wrong.Stage != StageApplied && wrong.Role() != targets.RoleConsumer {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.ContainsFunc(l.seen.Wrong, func(w *TargetError) bool { return w.Stage == wrong.Stage && w.Instance == wrong.Instance }) {
		l.seen.Wrong = append(l.seen.Wrong, wrong)
	}
	return nil
}

// long reports whether a look has waited for everybody long enough.
func (t *trial) long(taken time.Duration) bool {
	return taken > lookMost || t.relaysSeen() && t.consumersConnected()
}

// published notes a message on a link.
func (l *look) published(o wire.Observation) {
	m := o.Event.Message
	if l == nil || m == nil || o.Label != "publish" || o.What != properties.WireRequest && o.What != properties.WireOneWay {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.seen.Published) < sightings {
		l.seen.Published = append(l.seen.Published, history.Sighting{
			Link: o.Link.String(), Conn: o.Conn, Exchange: o.Exchange, Subject: m.Subject, Header: m.Header, Body: bodyStart(m.Data),
		})
	}
}

// stored notes a message of the log; what is read again is noted once.
func (l *look) stored(m broker.Message) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	known := slices.ContainsFunc(l.seen.Stored, func(s history.Sighting) bool { return s.Position == m.Sequence })
	if !known && len(l.seen.Stored) < sightings {
		l.seen.Stored = append(l.seen.Stored, history.Sighting{Position: m.Sequence, Subject: m.Topic, Header: m.Header, Body: bodyStart(m.Data)})
	}
}

func bodyStart(data []byte) []byte { return bytes.Clone(data[:min(len(data), sightingShown)]) }

// acknowledges notes how long the broker waits for acknowledgements.
func (l *look) acknowledges(wait time.Duration) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seen.AckWait = max(l.seen.AckWait, wait)
}
