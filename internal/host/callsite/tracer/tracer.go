// Package tracer keeps the journal of package callsite for Go programs and JVMs, which load no hook. As a debugger would,
// it stops a thread that is about to write to a socket, and reads that thread's stack.
//
// The tracer is a process of its own, and the parent of the command: many systems let a process trace only its descendants.
package tracer

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Role is the name under which the harness's binary runs [Main].
const Role = "tracer"

const (
	commandEnvVar = "OUTBOXTEST_TRACER_COMMAND"
	tracedEnvVar  = "OUTBOXTEST_TRACER_CHILD"
)

// command is what the tracer starts. The tracer's own variables are taken out of its environment again.
type command struct {
	Program        string
	Argv           []string
	Unset, Restore []string
	// Image is nil for a program of this machine.
	Image *image
}

// image is where a command runs. The tracer itself stays outside, because it may need this machine's C library.
type image struct {
	Root, Dir string
	User      *proc.Credential
	Groups    []uint32
}

// Wrap changes a spec so that its command runs below the tracer, which the given arguments and variables start.
func Wrap(s *proc.Spec, argv, env []string) {
	program, err := s.Program()
	if err != nil || !isSupported {
		return
	}
	c := command{Program: program, Argv: s.Argv, Unset: []string{commandEnvVar, tracedEnvVar}}
	if root := s.Root; root != nil {
		c.Image, s.Root, s.Dir = &image{root.Path, s.Dir, root.User, root.Groups}, nil, ""
		env = append(slices.Clip(env), "LD_PRELOAD=", "LD_LIBRARY_PATH=")
	}
	for _, entry := range env {
		c.Unset = append(c.Unset, nameOf(entry))
	}
	c.Restore = slices.DeleteFunc(slices.Clone(s.Env), func(entry string) bool { return !slices.Contains(c.Unset, nameOf(entry)) })
	text, _ := json.Marshal(c) // strings always encode
	s.Argv, s.Env = argv, slices.Concat(s.Env, env, []string{commandEnvVar + "=" + string(text)})
}

func nameOf(entry string) string {
	name, _, _ := strings.Cut(entry, "=")
	return name
}

// Main runs the command and exits with its status. Where tracing is not allowed, the command runs without it.
func Main() error {
	var c command
	if err := json.Unmarshal([]byte(os.Getenv(commandEnvVar)), &c); err != nil {
		return err
	}
	if os.Getenv(tracedEnvVar) != "" {
		stopAtWrites()
	} else if status, hasRun := traceChild(); hasRun {
		os.Exit(status)
	}
	for _, name := range c.Unset {
		os.Unsetenv(name)
	}
	for _, entry := range c.Restore {
		name, value, _ := strings.Cut(entry, "=")
		os.Setenv(name, value)
	}
	if c.Image != nil {
		if err := c.Image.enter(); err != nil {
			return fmt.Errorf("enter the image: %w", err)
		}
	}
	return syscall.Exec(c.Program, c.Argv, os.Environ())
}

func (i *image) enter() error {
	if err := syscall.Chroot(i.Root); err != nil {
		return err
	}
	if i.User != nil {
		var groups []int
		for _, group := range i.Groups {
			groups = append(groups, int(group))
		}
		if err := errors.Join(syscall.Setgroups(groups), syscall.Setgid(int(i.User.GID)), syscall.Setuid(int(i.User.UID))); err != nil {
			return err
		}
	}
	return syscall.Chdir(i.Dir)
}
