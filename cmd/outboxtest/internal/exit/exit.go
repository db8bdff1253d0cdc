// Package exit defines the exit statuses of the command, and which verdict or error leads to each.
package exit

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// These constants are the exit statuses of outboxtest. CI pipelines depend on these numbers.
const (
	StatusPass        = 0
	StatusViolated    = 1
	StatusUnknown     = 2
	StatusBadInput    = 3
	StatusEnvironment = 4
	StatusInterrupted = 130
	// StatusCrashed is what a shell reports for a process that SIGABRT has ended. See [AbortOnCrash].
	StatusCrashed = 134
)

// AbortOnCrash makes a panic or a fatal error of the runtime end the process by SIGABRT, after the stacks are printed.
// By default Go exits with status 2, which a pipeline would read as the verdict unknown. A recover in main would
// miss the other goroutines, and errors such as a concurrent write to a map.
func AbortOnCrash() { debug.SetTraceback("crash") }

// ForVerdict returns the exit status of a command that ended without an error.
func ForVerdict(v properties.Verdict) int {
	switch v {
	case properties.Pass:
		return StatusPass
	case properties.Fail:
		return StatusViolated
	}
	return StatusUnknown
}

// ForError returns the exit status of a command that ended with an error. Any error other than bad input or an
// interruption gives StatusEnvironment.
func ForError(ctx context.Context, err error) int {
	switch {
	case ctx.Err() != nil:
		return StatusInterrupted
	case errors.As(err, new(*harness.InputError)), errors.As(err, new(*harness.TargetError)), errors.As(err, new(targets.Problems)):
		return StatusBadInput
	}
	return StatusEnvironment
}

// BadInput returns an error about a mistake in the command line, or in a file that the command line names.
func BadInput(format string, args ...any) error {
	return &harness.InputError{What: fmt.Sprintf(format, args...)}
}
