package harness

import (
	"context"
	"fmt"
	"os"
)

// SideBySide does n things at once, such as runs of n targets, each with a part of the session:
// its share of the jobs and their servers, at least one. They are begun in order, as many at a time
// as there are jobs. It returns when all are done, with the first error, after which none is begun
// and those under way are cancelled. A part ends with its session; to close it does nothing.
func (s *Session) SideBySide(ctx context.Context, n int, do func(ctx context.Context, part *Session, i int) error) error {
	parts, err := s.parts(min(n, len(s.stacks)))
	if err != nil {
		return err
	}
	return each(ctx, fixed(len(parts)), upTo(n), func(ctx context.Context, worker, i int) error { return do(ctx, parts[worker], i) })
}

// parts divides the session's jobs among so many sessions, each with a folder of its own.
func (s *Session) parts(n int) ([]*Session, error) {
	parts := make([]*Session, n)
	for i := range parts {
		dir := fmt.Sprintf("%s/part-%d", s.dir, i)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, fmt.Errorf("make a folder for a part of the run: %w", err)
		}
		from, to := i*len(s.stacks)/n, (i+1)*len(s.stacks)/n
		parts[i] = &Session{
			options: s.options, guard: s.guard, stacks: s.stacks[from:to:to], dir: dir, exe: s.exe,
			ports: s.ports, containers: s.containers, builds: s.builds, startStack: s.startStack, room: s.room, part: true,
		}
	}
	return parts, nil
}
