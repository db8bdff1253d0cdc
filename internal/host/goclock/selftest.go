package goclock

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"strings"
	"time"
)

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
	waker, err := NewWaker(page.Name())
	if err != nil {
		return err
	}
	defer waker.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = []string{"OUTBOXTEST_CLOCK=" + page.Name()}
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
			waker.Wake()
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
