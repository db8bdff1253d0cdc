// Package goclock builds Go programs that can follow the clock of package clock. They bypass the C library, so a step before
// the linker adds package follow to them. Such a program behaves as a plain one unless the harness starts it on a clock.
package goclock

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// LinkStep changes a command so that the Go programs which it builds can follow the clock.
type LinkStep struct{ variable string }

// For returns the link step for a command that may run Go's compiler, directly or through make or a script. It returns nil if
// the command has no Go source, or if its toolchain cannot take the link step. The first call for a toolchain runs a self-test.
func For(ctx context.Context, s proc.Spec) *LinkStep {
	if runtime.GOOS != "linux" || !slices.Contains([]string{"amd64", "arm64"}, runtime.GOARCH) || len(s.Argv) == 0 {
		return nil
	}
	t, isFound := toolchainOf(ctx, s)
	if !isFound || !t.takesLinkStep() {
		return nil
	}
	c, err := cacheFor(t.GOVERSION)
	if err != nil || os.MkdirAll(c.dir, 0o700) != nil {
		return nil
	}
	step, err := c.prepare(ctx, t, s.Env)
	// The file only makes the words of WhyNotFollowing more exact.
	if err == nil {
		_ = os.Remove(c.failurePath())
	} else if ctx.Err() == nil {
		_ = atomicfile.WriteBytes(c.failurePath(), []byte(err.Error()))
	}
	return step
}

// Apply returns the command with the link step. A nil link step changes nothing.
func (step *LinkStep) Apply(s proc.Spec) proc.Spec {
	if step == nil {
		return s
	}
	s.Env = append(slices.Clip(s.Env), step.variable)
	return s
}

// WhyNotFollowing explains a program that the given version of Go has built without the link step.
func WhyNotFollowing(program, goVersion string) string {
	if !isKnownVersion(goVersion) {
		return fmt.Sprintf("%s was built with %s, and the clock knows only %s to %s", program, goVersion, oldestVersion, newestVersion)
	}
	if c, err := cacheFor(goVersion); err == nil {
		if failure, err := os.ReadFile(c.failurePath()); err == nil {
			return fmt.Sprintf("%s was built with %s, for which the clock could not be prepared: %s", program, goVersion, failure)
		}
	}
	return program + " is a Go program that no build step has put on the clock"
}

func (c cache) prepare(ctx context.Context, t toolchain, env []string) (*LinkStep, error) {
	program, err := c.install(ctx, t, env)
	if err != nil {
		return nil, err
	}
	variable, err := c.variableThatAdds(toolexecFlag(program), t, env)
	if err != nil {
		return nil, err
	}
	return &LinkStep{variable}, nil
}

// variableThatAdds returns an entry of the environment that adds a flag to the user's GOFLAGS. If that variable is not set, it
// stays so, because a Makefile with "GOFLAGS ?= -tags x" would lose its flags. The flag then goes into a copy of Go's settings.
func (c cache) variableThatAdds(flag string, t toolchain, env []string) (string, error) {
	if strings.Contains(flag, " ") {
		flag = `"` + flag + `"`
	}
	flags := "GOFLAGS=" + strings.TrimSpace(t.GOFLAGS+" "+flag)
	if valueOf(env, "GOFLAGS") != "" {
		return flags, nil
	}
	settings, _ := os.ReadFile(t.GOENV) // most users have none
	path, err := c.store("go.env", string(settings)+"\n"+flags+"\n")
	return "GOENV=" + path, err
}

func valueOf(env []string, name string) string {
	for _, entry := range slices.Backward(env) {
		if value, isFound := strings.CutPrefix(entry, name+"="); isFound {
			return value
		}
	}
	return ""
}
