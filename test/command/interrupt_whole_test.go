//go:build whole

package command

import (
	"os"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestAnInterruptedRunEndsCleanly(t *testing.T) {
	for name, signal := range map[string]os.Signal{"Ctrl-C": os.Interrupt, "SIGTERM": syscall.SIGTERM} {
		t.Run(name, interruption{signal, []string{"polling", "--jobs", "1", "--sweep=false", "--explore", "10m"},
			": explore ", properties.UnknownResult, "the run was interrupted"}.test)
	}
}
