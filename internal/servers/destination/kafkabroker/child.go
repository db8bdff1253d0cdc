package kafkabroker

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/java"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// longSessionTimeoutSetting is a broker setting that is used only for the broker's first start. On a busy machine the
// broker can miss its heartbeats for two seconds. With a short session timeout, the controller would then mark the
// broker as offline (fence it). Clients would be refused although no fault was injected. A restart needs the short
// timeout, because the new broker must wait until the killed broker's session has timed out.
const longSessionTimeoutSetting = "broker.session.timeout.ms=120000"

// childProcess is the process of a managed broker.
type childProcess struct {
	server.Child
	spec proc.Spec
	addr string
}

// startChild starts a broker process with empty storage under o.Dir. The flags are passed to Java.
func startChild(ctx context.Context, in java.Installation, o server.Options, flags ...string) (*childProcess, error) {
	dir := filepath.Join(o.Dir, "kafka")
	flags = append(flags, "-Xms64m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true")
	c := &childProcess{spec: proc.Spec{
		Name: "kafka", LogPath: filepath.Join(o.Dir, "kafka.log"), MaxLogBytes: o.MaxLogBytes, Guard: o.Guard,
		Argv: in.Command(flags, "kafka.Kafka", propertiesPath(dir)),
	}}
	first := c.spec
	first.Argv = slices.Concat(first.Argv, []string{"--override", longSessionTimeoutSetting})
	return c, server.StartOnFreePorts(ctx, portCount, func(free []int) error {
		p := assignPorts(free)
		if err := errors.Join(os.RemoveAll(dir), formatStorage(dir, p)); err != nil {
			return err
		}
		c.addr = server.LoopbackAddr(p.clientPort)
		return c.Start(ctx, first, server.WhenListening(c.addr))
	})
}

// Restart implements [server.Managed].
func (c *childProcess) Restart(ctx context.Context) error {
	return c.Start(ctx, c.spec, server.WhenListening(c.addr))
}
