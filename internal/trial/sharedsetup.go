package trial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// slowSetupStartTime is the processor time of the roles' starts from which the setup takes longer than a restore of its result.
const slowSetupStartTime = time.Second

// SharedSetup holds the [State] after the first setup of a run. Later trials begin from there, and so start their roles once and not
// twice. They lack what the setup did in the broker, and a saved token may have expired. So such a trial can show that the target passes,
// and nothing else: see [Outcome.HasReusedSetup].
//
// The zero value is ready for use, and safe for concurrent use.
type SharedSetup struct {
	state    atomic.Pointer[State]
	hasTried atomic.Bool
}

// useSharedSetup lets the trial begin from the shared state. If there is none yet, it reports whether this trial should save one.
func (t *trial) useSharedSetup(out *Outcome) (shouldSave bool) {
	shared, m := t.options.SharedSetup, t.launcher.Target
	if shared == nil || t.options.State != nil {
		return false
	}
	t.options.State = shared.state.Load()
	out.HasReusedSetup = t.options.State != nil
	// A side service may keep what the setup has told it, and a stored URL leads to one trial's stream.
	return !shared.hasTried.Load() && len(m.ServiceNames()) == 0 && !m.HasSharedURL()
}

// shareSetup needs the commit log.
func (j *Job) shareSetup(ctx context.Context, t *trial) {
	shared := t.options.SharedSetup
	if shared.hasTried.Swap(true) || j.startMonitor.costOfAllRoles() < slowSetupStartTime {
		return
	}
	state, err := t.saveState(ctx)
	if err == nil {
		err = t.checkShareable(state)
	}
	if err != nil {
		t.launcher.Log.Debug("each trial runs the setup", "why", err)
		return
	}
	shared.state.Store(state)
}

// checkShareable returns an error if the setup has left something that belongs to this trial.
func (t *trial) checkShareable(s *State) error {
	if len(s.slots) > 0 {
		return errors.New("the target has a replication slot")
	}
	names := []string{t.db.Name(), t.stream.Name(), t.stream.Topic()}
	if !t.launcher.Target.Isolate { // a stored port may later belong to another trial, which would then get this one's messages
		names = append(names, "127.0.0.1", "localhost")
	}
	for _, name := range names {
		isInRows := slices.ContainsFunc(slices.Collect(maps.Values(s.contentByOwner)), func(c *database.Content) bool { return c.HasText(name) })
		if name != "" && (isInRows || strings.Contains(fmt.Sprint(s.setupValues), name)) {
			return fmt.Errorf("the setup has stored %q, which may mean something else in the next trial", name)
		}
	}
	return nil
}
