package e2e

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
)

const (
	// daemonVariable is set in the process that does the work of daemonize.
	daemonVariable = "ACCEPTANCE_DAEMON"
	// daemonLifetime is how long the daemon outlives its parent. That is longer than the harness waits for it.
	daemonLifetime = 20 * time.Second
)

// daemonize runs the relay in a new process session, without the environment variables that identify its owner. So
// a kill cannot find that process.
func daemonize(ctx context.Context) error {
	if os.Getenv(daemonVariable) != "" {
		go exitAfterParent(os.Getppid())
		return polling.Relay(ctx)
	}
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	daemon := exec.Command(exe)
	daemon.Env = append(slices.DeleteFunc(os.Environ(), func(entry string) bool {
		return strings.HasPrefix(entry, "OUTBOXTEST_RUN=") || strings.HasPrefix(entry, "OUTBOXTEST_PROCESS=")
	}), daemonVariable+"=1")
	daemon.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := daemon.Start(); err != nil {
		return err
	}
	<-ctx.Done()
	return daemon.Process.Kill()
}

// exitAfterParent ends this process some time after its parent.
func exitAfterParent(parent int) {
	for os.Getppid() == parent {
		time.Sleep(100 * time.Millisecond)
	}
	time.Sleep(daemonLifetime)
	os.Exit(0)
}
