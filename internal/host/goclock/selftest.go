package goclock

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

//go:embed source/selftest.go
var selfTestSource string

// selfTest builds a program with the toolchain in root, and checks that it follows the clock. The cache remembers a pass. The
// environment is that of the service's build, which thus finds the runtime compiled.
func (c cache) selfTest(ctx context.Context, root, overlay string, env []string) (err error) {
	passed := c.path("passed", overlay+selfTestSource)
	if exists(passed) {
		return nil
	}
	source, err := c.store("selftest.go", selfTestSource)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(c.dir, "selftest-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	program := filepath.Join(dir, "selftest")
	build := exec.CommandContext(ctx, filepath.Join(root, "bin", "go"), "build", "-overlay", overlay, "-o", program, source)
	// Without modules, Go ignores flags such as -mod=vendor in GOFLAGS.
	build.Dir, build.Env = dir, slices.Concat(env, []string{"GOROOT=" + root, "GOTOOLCHAIN=local", "GO111MODULE=off"})
	if err := run(build); err != nil {
		return fmt.Errorf("the self-test does not compile: %w", err)
	}
	if err := runWhileSkipping(ctx, program); err != nil {
		return fmt.Errorf("the self-test failed: %w", err)
	}
	return os.WriteFile(passed, nil, 0o600)
}

// runWhileSkipping skips days until the program ends. The skipped time is the first field of a clock's file.
func runWhileSkipping(ctx context.Context, program string) error {
	// A step of about three days changes one byte only, so the program cannot read half of a write.
	const timeout, interval, step, pageSize = 25 * time.Second, 100 * time.Millisecond, 1 << 48, 4096
	page, err := os.Create(program + ".page")
	if err != nil {
		return err
	}
	defer page.Close()
	if err := page.Truncate(pageSize); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program)
	// The periodic garbage collection would wake the scheduler even without slices.
	cmd.Env = []string{"OUTBOXTEST_CLOCK=" + page.Name(), "GOGC=off"}
	ended := make(chan error, 1)
	go func() { ended <- run(cmd) }()
	for skipped := uint64(step); ; skipped += step {
		select {
		case err := <-ended:
			if err != nil && ctx.Err() != nil {
				return errors.New("its timers did not fire")
			}
			return err
		case <-time.After(interval):
			if _, err := page.WriteAt(binary.NativeEndian.AppendUint64(nil, skipped), 0); err != nil {
				return err
			}
		}
	}
}

// run returns the last line of a failed command's output as the error.
func run(cmd *exec.Cmd) error {
	output, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	text := strings.TrimSpace(string(output))
	return errors.New(cmp.Or(text[strings.LastIndexByte(text, '\n')+1:], err.Error()))
}
