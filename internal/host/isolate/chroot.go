package isolate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// DefaultSearchPath is what an engine gives an image that has no PATH.
const DefaultSearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// ChrootOptions configures a [Chroot].
type ChrootOptions struct {
	SelfCommand SelfCommand
	Guard       *proc.Guard
	// Folder and Layer are those of an [Image].
	Folder, Layer string
	// Env has the image's variables.
	Env []string
	// OtherUser is nil unless programs will run as another user than this process.
	OtherUser *proc.Credential
}

// Chroot runs the programs of an image in this machine's network, as a server needs it. A nil Chroot stands for this machine's own
// programs. It is safe for concurrent use.
type Chroot struct {
	keeper  *keeper
	options ChrootOptions

	mu     sync.Mutex
	shared []string
}

// OpenChroot mounts an overlay of an image. The caller must close the result after its programs have ended.
func OpenChroot(ctx context.Context, o ChrootOptions) (*Chroot, error) {
	image := &Image{Folder: o.Folder, Layer: o.Layer, Hostname: "localhost", UID: os.Geteuid(), GID: os.Getegid()}
	k, err := startChrootKeeper(ctx, Options{SelfCommand: o.SelfCommand, Guard: o.Guard, Image: image})
	if err != nil {
		return nil, err
	}
	// PostgreSQL and Erlang refuse a user without a name.
	user := cmp.Or(o.OtherUser, &proc.Credential{UID: uint32(image.UID), GID: uint32(image.GID)})
	if err := k.writeFiles(map[string]string{"/etc/passwd": fmt.Sprintf("root:x:0:0::/tmp:/bin/sh\noutboxtest:x:%d:%d::/tmp:/bin/sh\n", user.UID, user.GID)}); err != nil {
		return nil, errors.Join(err, k.close())
	}
	return &Chroot{keeper: k, options: o}, nil
}

// ID differs between images. It is empty for this machine.
func (c *Chroot) ID() string {
	if c == nil {
		return ""
	}
	return filepath.Base(c.options.Folder)
}

// Fingerprint returns a text that changes when a program is replaced.
func (c *Chroot) Fingerprint(program string) (string, error) {
	if c != nil {
		return c.ID() + program, nil
	}
	info, err := os.Stat(program)
	if err != nil {
		return "", err
	}
	return fmt.Sprint(program, info.Size(), info.ModTime().UnixNano()), nil
}

// Share shows folders of this machine at the same paths in the image.
func (c *Chroot) Share(dirs ...string) error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, dir := range dirs {
		if slices.ContainsFunc(c.shared, func(outer string) bool { return strings.HasPrefix(dir+"/", outer+"/") }) {
			continue
		}
		if err := c.keeper.bind(dir, dir); err != nil {
			return err
		}
		c.shared = append(c.shared, dir)
	}
	return nil
}

// LookPath is [exec.LookPath] in the image.
func (c *Chroot) LookPath(program string) (string, error) {
	if c == nil {
		return exec.LookPath(program)
	}
	_, searchPath, _ := strings.Cut(c.searchEnv()[0], "=")
	return c.keeper.findProgram(program, "/", searchPath)
}

// searchEnv returns the variables by which the image finds programs and libraries, PATH first. Its others configure its own entrypoint.
func (c *Chroot) searchEnv() []string {
	env := []string{"PATH=" + DefaultSearchPath, "LD_LIBRARY_PATH="}
	for _, entry := range c.options.Env {
		for i, known := range env {
			if name, _, _ := strings.Cut(known, "="); strings.HasPrefix(entry, name+"=") {
				env[i] = entry
			}
		}
	}
	return env
}

// Enter returns a spec that starts the same command in the image. Its directory must be shared.
func (c *Chroot) Enter(spec proc.Spec) proc.Spec {
	if c == nil {
		return spec
	}
	spec.Dir, spec.Env, spec.Launch = cmp.Or(spec.Dir, "/"), slices.Concat(spec.Env, c.searchEnv()), c.keeper.launch
	spec.Root = &proc.Root{Path: inside.MergedIn(c.options.Layer), FindProgram: c.keeper.findProgram}
	return spec
}

// Output runs a command that prints little, and returns what it has printed.
func (c *Chroot) Output(ctx context.Context, argv ...string) ([]byte, error) {
	if c == nil {
		return exec.CommandContext(ctx, argv[0], argv[1:]...).Output()
	}
	p, err := proc.Start(ctx, c.Enter(proc.Spec{Name: argv[0], Argv: argv, Guard: c.options.Guard}))
	if err != nil {
		return nil, err
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), p.Kill())
	}
	if state := p.State(); state.Code != 0 {
		return nil, fmt.Errorf("it %s: %s", state, strings.TrimSpace(p.Tail()))
	}
	return []byte(p.Tail()), nil
}

// Close ends the keeper.
func (c *Chroot) Close() error {
	if c == nil {
		return nil
	}
	return c.keeper.close()
}
