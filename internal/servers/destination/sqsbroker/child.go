package sqsbroker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/java"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const loopbackHost = "127.0.0.1"

// childProcess is the process of a managed emulator.
type childProcess struct {
	server.Child
	addr string
}

// startChild starts an emulator process that keeps its files in o.Dir. The flags are passed to Java.
func startChild(ctx context.Context, in java.Installation, o server.Options, flags ...string) (*childProcess, error) {
	c, file := &childProcess{}, filepath.Join(o.Dir, "elasticmq.conf")
	return c, server.StartOnFreePorts(ctx, 1, func(ports []int) error {
		if err := os.WriteFile(file, []byte(configFileText(ports[0])), 0o600); err != nil {
			return fmt.Errorf("write the broker's configuration: %w", err)
		}
		c.addr = server.LoopbackAddr(ports[0])
		return c.Start(ctx, proc.Spec{
			Name: "elasticmq", LogPath: filepath.Join(o.Dir, "elasticmq.log"), MaxLogBytes: o.MaxLogBytes, Guard: o.Guard,
			Argv: in.Command(append(flags, "-Dconfig.file="+file), "org.elasticmq.server.Main"),
		}, c.awaitReady)
	})
}

// configFileText returns the emulator's configuration file. The emulator keeps everything in memory, and builds
// queue URLs from the host that a client asked for.
func configFileText(port int) string {
	return fmt.Sprintf(`include classpath("application.conf")
node-address { protocol = http, host = "*", port = %[1]d, context-path = "" }
rest-sqs { enabled = true, bind-port = %[1]d, bind-hostname = %[2]q, sqs-limits = strict }
rest-stats { enabled = false }
`, port, loopbackHost)
}

// awaitReady waits until the emulator answers, and then warms it up.
func (c *childProcess) awaitReady(ctx context.Context, p *proc.Process) error {
	probe := newClient(c.addr)
	defer probe.close()
	if err := server.PollUntilReady(ctx, p, func() error {
		_, err := probe.listQueueURLs(ctx)
		return err
	}); err != nil {
		return err
	}
	return runSampleWorkload(ctx, probe)
}

// managedService is the SQS service that clients see: the gateway in front of an emulator that the harness
// started. To simulate a crash, the gateway stops listening while the emulator's process keeps running. The
// package comment explains why the emulator is not killed.
type managedService struct {
	*childProcess
	gateway *gateway
}

// Kill breaks all connections and refuses new ones. When it returns, no earlier request
// can reach the emulator any more.
func (m managedService) Kill() error { return m.gateway.stopListening() }

// Restart makes the gateway accept connections again, on the same port.
func (m managedService) Restart(ctx context.Context) error {
	if err := m.childProcess.Check(); err != nil {
		return fmt.Errorf("restart: the emulator and its messages are lost: %w", err)
	}
	return m.gateway.startListening(ctx)
}

// Check returns an error if the emulator is not running or the gateway is not listening.
func (m managedService) Check() error {
	err := m.childProcess.Check()
	if err == nil && !m.gateway.isListening() {
		return errors.New("sqs was killed: it takes no connections")
	}
	return err
}
