package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// State is what a target had stored at one moment: its rows and sequences, its keys in Redis, its files, and its time.
// It never changes, so all jobs of the target may begin from it at once. It lacks the messages in any other broker.
type State struct {
	time           time.Time
	contentByOwner map[string]*database.Content
	setupValues    map[string]string
	keys           target.SavedKeys
	files          target.SavedFiles
	addresses      target.SavedAddresses
	// slots are the replication slots that existed after the setup.
	slots []database.LogicalSlot
}

// WithValues returns the state with further values for the templates of requests.
func (s State) WithValues(saved map[string]string) *State {
	values := maps.Clone(saved)
	maps.Copy(values, s.setupValues)
	s.setupValues = values
	return &s
}

// stateSaver remembers a trial's last state, with which the next shares its unchanged parts.
type stateSaver struct {
	mu   sync.Mutex
	last State
	// databases has the order of [database.Database.All].
	databases []*database.Saver
	// err says why no state can be saved. It does not keep a trial from running.
	err error
}

// SaveState returns the present state, while the target goes on. Each database and each Redis is read at one moment of its own,
// so call it when the target is quiet.
func (l *Live) SaveState(ctx context.Context) (*State, error) { return l.trial.saveState(ctx) }

func (t *trial) saveState(ctx context.Context) (_ *State, err error) {
	saver := &t.system.stateSaver
	saver.mu.Lock()
	defer saver.mu.Unlock()
	if saver.err != nil {
		return nil, saver.err
	}
	s := &State{contentByOwner: map[string]*database.Content{}, setupValues: t.instances.SetupValues(), slots: saver.last.slots}
	// A consumer's commit follows from one of the app, so it must not be in the state without that one.
	for i, db := range slices.Backward(t.db.All()) {
		if s.contentByOwner[db.Owner()], err = saver.databases[i].Save(ctx); err != nil {
			return nil, err
		}
	}
	if s.keys, err = t.launcher.SaveKeys(ctx, t.instances, saver.last.keys); err != nil {
		return nil, err
	}
	if s.files, err = t.launcher.Files.Save(); err != nil {
		return nil, err
	}
	s.addresses = t.launcher.SaveAddresses(t.instances)
	s.time = t.launcher.Clock.Now() // it comes last, so that nothing was stored in the state's future
	saver.last = *s
	return s, nil
}

// prepareSaving needs databases to which the target has not written yet.
func (t *trial) prepareSaving(ctx context.Context) {
	for _, db := range t.db.All() {
		saver, err := database.NewSaver(ctx, t.launcher.Stack.Database, db, t.system.stateSaver.last.contentByOwner[db.Owner()])
		if err != nil {
			t.system.stateSaver.err = err
			return
		}
		t.system.stateSaver.databases = append(t.system.stateSaver.databases, saver)
	}
}

// watchSetup calls run, and notes what a state has to know of the time before the commit log.
func (t *trial) watchSetup(ctx context.Context, run func() error) error {
	for _, saver := range t.system.stateSaver.databases {
		inner := run
		run = func() error { return saver.Watch(ctx, inner) }
	}
	// Each trial deploys its connector, which creates the slot.
	if err := run(); err != nil || len(t.system.stateSaver.databases) == 0 || t.launcher.Target.Relay.Debezium.IsSet() {
		return err
	}
	session, err := t.db.OpenSession(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	var slots []database.LogicalSlot
	if lister, ok := session.(database.SlotLister); ok {
		slots, err = lister.ListLogicalSlots(ctx)
	}
	// No other trial would read a slot that is named after this one's database.
	t.system.stateSaver.last.slots = slices.DeleteFunc(slots, func(s database.LogicalSlot) bool { return strings.Contains(s.Name, t.db.Name()) })
	return err
}

// restoreTime comes before the trial has a database, because a session keeps the time with which it has begun.
func (t *trial) restoreTime() {
	if t.options.State == nil || !t.isOnClock {
		return
	}
	begin := t.options.State.time
	if t.options.IsUrgent {
		begin = begin.Add(-leadOfUrgentRequest)
	}
	t.recorder.ShiftWallClock(t.launcher.Clock.BeginAt(begin))
}

// restoreState needs the side services to be ready.
func (t *trial) restoreState(ctx context.Context) error {
	s := t.options.State
	if s == nil {
		return nil
	}
	addresses, err := t.launcher.NewAddressReplacer(t.instances, s.addresses)
	if err != nil {
		return err
	}
	for _, db := range t.db.All() {
		content := s.contentByOwner[db.Owner()]
		if content == nil {
			return fmt.Errorf("the state was saved before %s had a database of its own", db.Owner())
		}
		if err := content.WithReplaced(addresses).Restore(ctx, db); err != nil {
			return err
		}
	}
	t.instances.UseSetupValues(s.setupValues)
	t.system.stateSaver.last = *s
	return errors.Join(t.restoreSlots(ctx, s.slots), t.launcher.Files.Restore(s.files), t.launcher.RestoreKeys(ctx, t.instances, s.keys))
}

// copyState returns a new database with the rows of the trial's state. The caller must drop it unless it is nil, also after an error.
func (t *trial) copyState(ctx context.Context) (database.Database, error) {
	s := t.options.State
	addresses, err := t.launcher.NewAddressReplacer(t.instances, s.addresses)
	if err != nil {
		return nil, err
	}
	db, err := t.launcher.Stack.Database.NewDatabase(ctx)
	if err != nil {
		return nil, err
	}
	return db, s.contentByOwner[db.Owner()].WithReplaced(addresses).Restore(ctx, database.Of(db, db.Owner()))
}

// restoreSlots moves each slot past the restored rows, so that its reader does not take them for new ones.
func (t *trial) restoreSlots(ctx context.Context, slots []database.LogicalSlot) error {
	db, ok := t.db.(database.Slotted)
	if !ok {
		return nil
	}
	for _, slot := range slots {
		if err := db.CreateSlot(ctx, slot); err != nil && !errors.Is(err, database.ErrSlotExists) { // the schema's slots exist
			return err
		}
	}
	return db.SkipToEndOfLog(ctx)
}

// WithWorkOf returns the state once the work that it had left is done. The later state is what a standing system had that long after it
// got s. That system's clock is ahead, so only the tables of the work come from it: a heartbeat's lease would lie in the future.
func (s State) WithWorkOf(later State, tables []string, took time.Duration) *State {
	contentByOwner := map[string]*database.Content{}
	for owner, content := range later.contentByOwner {
		contentByOwner[owner] = s.contentByOwner[owner].WithTablesOf(content, tables)
	}
	later.contentByOwner, later.time = contentByOwner, s.time.Add(took)
	return &later
}

// WithRowsOf returns the state with some tables of a later one.
func (s State) WithRowsOf(later State, tables []string) *State {
	s.contentByOwner = s.WithWorkOf(later, tables, 0).contentByOwner
	return &s
}

// leadOfUrgentRequest is how long before its state's time an urgent request's system boots, so that the start does not use up the
// request's seconds.
const leadOfUrgentRequest = time.Minute

// awaitTimeOfState skips to the moment at which an urgent request was recorded.
func (t *trial) awaitTimeOfState(ctx context.Context) error {
	const longestStep = 5 * time.Second
	if !t.options.IsUrgent || !t.isOnClock {
		return nil
	}
	if err := t.drain.AwaitFirstPoll(ctx); err != nil {
		return err
	}
	return t.recorder.PollUntil(ctx, func() (bool, error) {
		for {
			left := t.options.State.time.Sub(t.launcher.Clock.Now())
			if left <= 0 || !t.nemesis.AreFaultsWaiting() {
				return left <= 0, t.health.Err()
			}
			if hasSkipped, err := t.skipper.SkipAtMost(ctx, min(left, longestStep)); !hasSkipped || err != nil {
				return false, cmp.Or(err, t.health.Err())
			}
		}
	})
}

// AtTimeOf returns the state with the time of another.
func (s State) AtTimeOf(other *State) *State {
	s.time = other.time
	return &s
}
