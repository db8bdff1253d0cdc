package natsbroker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// childProcess is the process of a managed broker.
type childProcess struct {
	server.Child
	config serverConfig
	spec   proc.Spec
}

func (n *NATS) startChild(ctx context.Context, o server.Options) error {
	if o.RoleCommand == nil {
		return errors.New("start a managed broker: Options.Role is not set")
	}
	store := filepath.Join(o.Dir, "nats")
	if err := os.Mkdir(store, 0o700); err != nil {
		return fmt.Errorf("make the broker's folder: %w", err)
	}
	c := &childProcess{config: newServerConfig(store)}
	c.ShutdownSignal = lameDuckSignal
	argv, env := o.RoleCommand(Role)
	c.spec = proc.Spec{
		Name: "nats", Argv: argv, Env: append(os.Environ(), env...), LogPath: filepath.Join(o.Dir, logFile), MaxLogBytes: o.MaxLogBytes, Guard: o.Guard,
		Secrets: []string{c.config.Password, c.config.SystemPassword}, PipeStdin: true, PipeStdout: true,
	}
	if err := c.Restart(ctx); err != nil {
		return err
	}
	n.setManagedServer(c, server.LoopbackAddr(c.config.Port), c.config)
	return nil
}

// Restart implements [server.Managed]. The first start lets the server choose its port.
func (c *childProcess) Restart(ctx context.Context) error { return c.Start(ctx, c.spec, c.handshake) }

func (c *childProcess) handshake(ctx context.Context, p *proc.Process) error {
	// The write fails if the server process has already exited. In that case the process's output explains the
	// failure better than the write error does.
	writeErr := json.NewEncoder(p.Stdin()).Encode(c.config)
	line, err := p.ReadLine(ctx)
	if err != nil {
		return errors.Join(fmt.Errorf("wait until it listens: %w", err), writeErr)
	}
	var reply readyMessage
	if err := json.Unmarshal([]byte(line.Text), &reply); err != nil {
		return fmt.Errorf("it said %.80q instead of being ready: the program does not call natsbroker.Main", line.Text)
	}
	if writeErr != nil {
		return fmt.Errorf("send the broker its configuration: %w", writeErr)
	}
	if reply.Error != "" {
		return errors.New(reply.Error)
	}
	c.config.Port = reply.Port
	return nil
}
