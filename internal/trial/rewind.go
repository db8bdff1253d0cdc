package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// rewind puts a state back under the running processes, and leaves them suspended. Time and ids only go forward. After an error,
// the system is of no further use.
func (s *system) rewind(ctx context.Context, l *target.Launcher, next *trial, state *State) error {
	t := s.trial.Load()
	if err := s.checkNothingIsLeft(ctx); err != nil {
		return err
	}
	slots, err := s.slots(ctx)
	if err != nil {
		return err
	}
	// A reader of the log would take the restored rows for new ones. One with a cursor may remember a position that the state lacks, and
	// then fail to store the next, which hides the loss that a stored position would cause.
	keepsPosition := len(slots) > 0 || next.hasRelayWithCursor()
	mustStartAnew := func(id faults.Instance) bool {
		return keepsPosition && id.Is(target.PublisherRole(l.Target)) || s.mustStartAnew(next, id)
	}
	if err := t.instances.UseOnly(target.InstanceCountByRole(l.Target, next.scenario), mustStartAnew); err != nil {
		return err
	}
	if err := s.advanceClockTo(ctx, state.time); err != nil {
		return err
	}
	if err := s.suspend(ctx); err != nil {
		return err
	}
	if err := s.rewindDatabases(ctx, state); err != nil {
		return err
	}
	if len(slots) > 0 {
		if err := s.skipSlotsPastRestore(ctx); err != nil {
			return err
		}
	}
	if err := errors.Join(s.launcher.Files.Restore(state.files), s.launcher.RestoreKeys(ctx, t.instances, state.keys)); err != nil {
		return err
	}
	s.stateSaver.last = *state
	return s.endLogs(ctx)
}

// hasRelayWithCursor is also true of a relay that marks no row of an order, because it must keep its position somewhere.
func (t *trial) hasRelayWithCursor() bool {
	b := cmp.Or(t.baseline, &history.Baseline{})
	hasRelay := slices.ContainsFunc(b.Hops, func(h history.LearnedHop) bool { return h.Kind == history.RelayHop })
	marksNoRow := t.route == nil && hasRelay && len(b.Outbox) == 0
	return b.Cursor != "" || marksNoRow
}

// checkNothingIsLeft returns an error if the next trial would meet work that no state has.
func (s *system) checkNothingIsLeft(ctx context.Context) error {
	t := s.trial.Load()
	if !t.proxyBoard.CanRenew() {
		return errors.New("a connection cannot serve another trial")
	}
	if s.launcher.Stack.Broker.Descriptor().MayBeCache { // its messages are keys
		return nil
	}
	consumers, err := t.stream.Consumers(ctx)
	if i := slices.IndexFunc(consumers, func(c broker.Consumer) bool { return c.AckPending > 0 || c.HasReader && c.Pending > 0 }); i >= 0 {
		return fmt.Errorf("the broker still holds messages for %s", consumers[i].Name)
	}
	return err
}

func (s *system) slots(ctx context.Context) ([]database.Slot, error) {
	if db, hasSlots := s.trial.Load().db.(database.Slotted); hasSlots {
		return db.Slots(ctx)
	}
	return nil, nil
}

// skipSlotsPastRestore waits until the server has noticed that the readers are dead. It gives up if a reader is no relay, and so still runs.
func (s *system) skipSlotsPastRestore(ctx context.Context) error {
	const looks, interval = 200, 5 * time.Millisecond
	for range looks {
		slots, err := s.slots(ctx)
		if err != nil {
			return err
		}
		if db, hasSlots := s.trial.Load().db.(database.Slotted); hasSlots && !slices.ContainsFunc(slots, func(slot database.Slot) bool { return slot.IsActive }) {
			return db.SkipToEndOfLog(ctx)
		}
		if err := wait.Sleep(ctx, interval); err != nil {
			return err
		}
	}
	return errors.New("a replication slot still has a reader")
}

// advanceClockTo keeps the rows of a state from lying in the future.
func (s *system) advanceClockTo(ctx context.Context, to time.Time) error {
	const maxSteps = 100
	c, board := s.launcher.Clock, s.trial.Load().proxyBoard
	isOnClock := func(faults.Instance) bool { return true }
	for range maxSteps {
		left := to.Sub(c.Now())
		if left <= 0 || c == nil {
			return nil
		}
		step := min(left, board.SkipRoom(isOnClock).Now)
		board.Skip(step, isOnClock, func() { c.Advance(step) })
		if err := wait.Sleep(ctx, clock.SettleTime(step)); err != nil {
			return err
		}
	}
	return errors.New("the state lies far in its future")
}

func (s *system) rewindDatabases(ctx context.Context, state *State) error {
	t := s.trial.Load()
	addresses, err := s.launcher.NewAddressReplacer(t.instances, state.addresses)
	if err != nil {
		return err
	}
	for i, db := range t.db.All() {
		content := state.contentByOwner[db.Owner()]
		if content == nil {
			return database.ErrOtherSchema
		}
		untouched := func(ctx context.Context) (database.Database, error) { return s.untouchedCopyOf(ctx, db) }
		if err := s.stateSaver.databases[i].Rewind(ctx, content.WithReplaced(addresses), untouched); err != nil {
			return err
		}
	}
	return nil
}

func (s *system) untouchedCopyOf(ctx context.Context, db database.Database) (database.Database, error) {
	if s.untouchedDB == nil {
		untouched, err := s.launcher.Stack.Database.NewDatabase(ctx)
		if err != nil {
			return nil, err
		}
		s.untouchedDB = untouched
	}
	return database.Of(s.untouchedDB, db.Owner()), nil
}

// endLogs notes where the next trial's messages begin at each destination.
func (s *system) endLogs(ctx context.Context) error {
	streamByServer := map[faults.Server]broker.Stream{faults.Broker: s.trial.Load().stream}
	for _, d := range s.launcher.Destinations {
		streamByServer[d.Server] = d.Stream
	}
	for server, stream := range streamByServer {
		log, err := stream.Log(ctx, s.logEndByServer[server]+1)
		if forgetter, ok := stream.(broker.Forgetter); ok && err == nil {
			err = forgetter.ForgetMessages(ctx, log.Messages)
		}
		if err != nil {
			return err
		}
		if log.IsIncomplete {
			return fmt.Errorf("%s has yet to decide about a message", server)
		}
		s.logEndByServer[server] = max(s.logEndByServer[server], log.LastSequence)
	}
	return nil
}
