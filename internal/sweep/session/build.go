package session

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// buildCache remembers which builds have succeeded in a session.
type buildCache struct {
	mu                 sync.Mutex
	succeededBuildKeys map[string]bool // the key is the target's folder followed by its build commands
}

// Build runs the target's build commands and builds its images, unless that has already succeeded in this session. A
// run and its replays therefore use the same build. The function progress may be nil.
func (s *Session) Build(ctx context.Context, target targets.Target, progress func(sweep.Progress)) error {
	if err := s.runBuildCommands(ctx, target, progress); err != nil {
		return err
	}
	return trial.BuildImages(ctx, target, s.containers)
}

// BuildBesideServers calls [Session.Build] and [Session.EnsureServersFor] side by side. An error of the servers ends the build.
func (s *Session) BuildBesideServers(ctx context.Context, target targets.Target, progress func(sweep.Progress)) error {
	building, cancel := context.WithCancel(ctx)
	defer cancel()
	ensured := make(chan error, 1)
	go func() {
		err := s.EnsureServersFor(ctx, target)
		if ensured <- err; err != nil {
			cancel()
		}
	}()
	err := s.Build(building, target, progress)
	return cmp.Or(<-ensured, err)
}

func (s *Session) runBuildCommands(ctx context.Context, target targets.Target, progress func(sweep.Progress)) error {
	if len(target.Build) == 0 {
		return nil
	}
	commands, err := json.Marshal(target.Build)
	if err != nil {
		return fmt.Errorf("encode the build commands: %w", err)
	}
	key := target.Dir + " " + string(commands)
	s.builds.mu.Lock()
	defer s.builds.mu.Unlock()
	if s.builds.succeededBuildKeys[key] {
		return nil
	}
	if s.Options.RealClock {
		target.Clock = manifest.ClockReal
	}
	err = trial.Build(ctx, target, s.Guard, filepath.Join(s.Dir, "build"), func(done, total int) {
		if progress != nil {
			progress(sweep.Progress{Phase: sweep.PhaseBuild, Done: done, Total: total})
		}
	})
	s.builds.succeededBuildKeys[key] = err == nil
	return err
}
