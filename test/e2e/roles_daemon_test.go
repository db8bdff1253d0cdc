package e2e

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/targets"
)

// daemonVariable is set in the process that does the work of daemonize.
const daemonVariable = "ACCEPTANCE_DAEMON"

// daemonize runs the relay in a new process session, without the environment variables that identify its owner. So
// a kill cannot find that process.
func daemonize(ctx context.Context) error {
	if os.Getenv(daemonVariable) != "" {
		return relayUntilProxyCloses(ctx)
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

// relayUntilProxyCloses runs the relay, and exits when the trial closes its proxy. A relay that went on reconnecting would
// reach the proxy of another test, as soon as the system has given that proxy the same port.
func relayUntilProxyCloses(ctx context.Context) error {
	idle, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
	if err != nil {
		return err
	}
	go func() {
		_, _ = idle.WaitForNotification(ctx)
		os.Exit(0)
	}()
	return polling.Relay(ctx)
}
