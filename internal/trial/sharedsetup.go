package trial

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// slowSetupStartTime is the processor time of a start from which the setup takes longer than a restore of its result.
const slowSetupStartTime = time.Second

// SharedSetup holds what the first setup of a run has left in the database, and the values that it has saved. Later trials
// begin from there, and so start their roles once and not twice. They lack whatever else the setup did, and a saved token
// may have expired. So such a trial can show that the target passes, and nothing else: see [Outcome.HasReusedSetup].
//
// The zero value is ready for use, and safe for concurrent use.
type SharedSetup struct {
	mu       sync.Mutex
	hasTried bool
	dump     *database.Dump
	saved    map[string]string
}

// runSetup runs the setup steps, or restores their result.
func (j *Job) runSetup(ctx context.Context, t *trial, out *Outcome) error {
	shared := t.options.SharedSetup
	if out.HasReusedSetup = shared != nil && shared.tryRestore(ctx, t); out.HasReusedSetup {
		return nil
	}
	if err := j.runBeforeHistory(ctx, t, out, phaseSetup); err != nil {
		return err
	}
	if _, cost := j.startMonitor.Status(); shared != nil && cost >= slowSetupStartTime {
		shared.keepOnce(ctx, t)
	}
	return nil
}

func (s *SharedSetup) tryRestore(ctx context.Context, t *trial) bool {
	s.mu.Lock()
	dump, saved := s.dump, s.saved
	s.mu.Unlock()
	if dump == nil {
		return false
	}
	if err := t.launcher.Stack.Database.Restore(ctx, t.db.Name(), dump); err != nil {
		t.launcher.Log.Debug("this trial runs the setup again", "why", err)
		return false
	}
	t.instances.UseSetupValues(saved)
	return true
}

func (s *SharedSetup) keepOnce(ctx context.Context, t *trial) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasTried {
		return
	}
	s.hasTried = true
	dump, err := t.dumpSetup(ctx)
	if err != nil {
		t.launcher.Log.Debug("each trial runs the setup", "why", err)
		return
	}
	s.dump, s.saved = dump, t.instances.SetupValues()
}

// dumpSetup returns an error if the setup is seen to have left more than rows, or something that belongs to this trial.
func (t *trial) dumpSetup(ctx context.Context) (_ *database.Dump, err error) {
	l := t.launcher
	if l.HasDumpOnDisk() {
		return nil, errors.New("restoring a large dump takes longer than the setup")
	}
	var slots []database.Slot
	if db, ok := t.db.(database.Slotted); ok {
		if slots, err = db.Slots(ctx); err != nil {
			return nil, err
		}
	}
	if len(slots) > 0 || len(t.db.All()) > 1 || len(l.Target.ServiceNames()) > 0 || l.HasDataFiles() || l.Target.HasSharedURL() {
		return nil, errors.New("the target has a replication slot, a second database, a side service, a data file or a shared URL")
	}
	dump, err := l.Stack.Database.Dump(ctx, t.db.Name(), filepath.Join(l.ConfigFilesDir, "setup.sql"))
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(dump.Path)
	if err != nil {
		return nil, err
	}
	text = fmt.Append(text, t.instances.SetupValues())
	// A stored port may later belong to another trial, which would then get this one's messages.
	for _, name := range []string{"127.0.0.1", "localhost", t.db.Name(), t.stream.Name(), t.stream.Topic()} {
		if name != "" && bytes.Contains(text, []byte(name)) {
			return nil, fmt.Errorf("the setup has stored %q, which may mean something else in the next trial", name)
		}
	}
	return dump, nil
}
