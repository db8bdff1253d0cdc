package jvm

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// BeginRecording makes the next start write an archive at its exit, if the command lacks one. A JVM that is killed writes none.
// The caller must then call [Command.EndRecording].
func (c *Command) BeginRecording() {
	if c != nil && c.archivePath != "" && fileSize(c.archivePath) < 0 {
		c.recordingPath = c.archivePath + "." + rand.Text()
	}
}

// IsRecording reports whether the JVM will write an archive at its exit.
func (c *Command) IsRecording() bool { return c != nil && c.recordingPath != "" }

// EndRecording puts the archive into the cache, if the JVM has exited by itself and accepts the archive. A JVM crashes on
// an archive that was cut short. Otherwise the error says why the command gets none, and no later run tries again, unless
// the context has ended.
func (c *Command) EndRecording(ctx context.Context, hasExitedByItself bool) error {
	recorded := c.recordingPath
	defer removeOldest(filepath.Dir(recorded))
	defer os.Remove(recorded)
	err := errors.New("its JVM wrote none: that takes Java 13 or newer, only jar files on the class path, no agent, and an exit at SIGTERM")
	if hasExitedByItself && fileSize(recorded) > 0 {
		if err = c.verify(ctx, recorded); err == nil {
			return os.Rename(recorded, c.archivePath)
		}
	}
	if ctx.Err() == nil && fileSize(c.archivePath) < 0 {
		// The rename leaves an archive whole that another run has stored and opened meanwhile.
		_ = os.Remove(recorded)
		err = errors.Join(err, os.WriteFile(recorded, nil, 0o600), os.Rename(recorded, c.archivePath))
	}
	return err
}

// verify lets the JVM check the archive and load the main class, which it does not run.
func (c *Command) verify(ctx context.Context, archive string) error {
	s := c.spec
	p, err := proc.Start(ctx, proc.Spec{
		Name: s.Name, Dir: s.Dir, Env: s.Env, Guard: s.Guard, Secrets: s.Secrets,
		Argv: c.insertFlags(s.Argv, "-XX:SharedArchiveFile="+archive, "-Xshare:on", "-XX:+VerifySharedSpaces", "-XX:+SuppressFatalErrorMessage", "--dry-run"),
	})
	if err != nil {
		return err
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
		return errors.Join(ctx.Err(), p.Kill())
	}
	if state := p.State(); state.Code != 0 || state.Err != nil {
		return fmt.Errorf("the JVM that checked it %s: %s", state, p.Tail())
	}
	return nil
}
