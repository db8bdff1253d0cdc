package rabbitbroker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// childProcesses holds the two processes of a managed broker: the server and Erlang's port mapper, epmd. The
// harness starts epmd itself. Otherwise the server would start epmd as a daemon, which would keep running after
// the server has stopped.
type childProcesses struct {
	server.Child
	programs              programs
	api                   *managementAPI
	dir                   string
	ports                 ports
	password              string
	erlangCookie          string // the secret that gives full control of the Erlang node
	logPath               string
	options               server.Options
	portMapper            server.Child
	usesOnlyNeededPlugins bool // see linkNeededPlugins
}

// ports holds the loopback ports of a managed broker.
type ports struct{ amqpPort, managementAPIPort, erlangDistributionPort, epmdPort int }

func assignPorts(free []int) ports { return ports{free[0], free[1], free[2], free[3]} }

func (r *RabbitMQ) startChild(ctx context.Context, o server.Options, choose func(free []int) ports) error {
	found, err := findPrograms(lookPath, commonInstallDirs())
	if err != nil {
		return err
	}
	c := &childProcesses{
		programs: found, dir: filepath.Join(o.Dir, "rabbitmq"), password: rand.Text(), erlangCookie: rand.Text(),
		logPath: filepath.Join(o.Dir, "rabbitmq.log"), options: o,
	}
	if err := server.StartOnFreePorts(ctx, 4, func(free []int) error {
		c.ports = choose(free)
		return c.startEpmdAndServer(ctx, r)
	}); err != nil {
		return err
	}
	r.Managed, r.enableTracingAfterRestart = c, c.writeConfig
	return nil
}

// startEpmdAndServer starts the port mapper and the server. After an error neither is running.
func (c *childProcesses) startEpmdAndServer(ctx context.Context, r *RabbitMQ) error {
	r.setManagedAddresses(server.LoopbackAddr(c.ports.amqpPort), server.LoopbackAddr(c.ports.managementAPIPort), c.password)
	c.api = r.api
	if err := errors.Join(os.RemoveAll(c.dir), c.createFiles(), c.writeConfig(ctx, nil)); err != nil {
		return err
	}
	// The mapper must listen first, or the server starts one of its own.
	if err := c.portMapper.Start(ctx, proc.Spec{
		Name: portMapperProgram, Argv: []string{c.programs.portMapperPath, "-port", strconv.Itoa(c.ports.epmdPort), "-address", "127.0.0.1"},
		Env: c.environment(), LogPath: c.logPath, MaxLogBytes: c.options.MaxLogBytes, Guard: c.options.Guard,
	}, server.WhenListening(server.LoopbackAddr(c.ports.epmdPort))); err != nil {
		return err
	}
	c.usesOnlyNeededPlugins = c.linkNeededPlugins() == nil // after an error the server starts with all plugins
	err := c.Restart(ctx)
	if err != nil && c.usesOnlyNeededPlugins && ctx.Err() == nil && !server.AnyPortTaken(c.ports.amqpPort, c.ports.managementAPIPort, c.ports.erlangDistributionPort) {
		r.Options.Log.Warn("the broker does not start with the plugins that it says it needs", "err", err)
		c.usesOnlyNeededPlugins = false
		err = c.Restart(ctx)
	}
	if err != nil {
		return errors.Join(err, c.portMapper.Kill())
	}
	// If another program took the mapper's port, the mapper has exited by now.
	if err := c.Check(); err != nil {
		return errors.Join(err, c.Close())
	}
	return nil
}

func (c *childProcesses) writeConfig(_ context.Context, vhosts []string) error {
	return os.WriteFile(c.pathInServerDir(configFile), []byte(configFileText(c.ports, "127.0.0.1", c.password, vhosts)), 0o600)
}

// Restart implements [server.Managed]. It restarts only the server, because the port mapper keeps running after a
// kill, as it would after a real crash.
func (c *childProcesses) Restart(ctx context.Context) error {
	return c.Start(ctx, proc.Spec{
		Name: serverProgram, Argv: []string{c.programs.startScriptPath}, Dir: c.dir, Env: c.environment(), LogPath: c.logPath, MaxLogBytes: c.options.MaxLogBytes,
		Guard: c.options.Guard, Secrets: []string{c.password, c.erlangCookie},
	}, func(ctx context.Context, p *proc.Process) error {
		if err := server.WhenListening(server.LoopbackAddr(c.ports.amqpPort))(ctx, p); err != nil {
			return err
		}
		// Another program could be listening on that port, so the server must confirm that the listener is its
		// own.
		return server.PollUntilReady(ctx, p, func() error {
			return c.api.do(ctx, http.MethodGet, "health/checks/port-listener/"+strconv.Itoa(c.ports.amqpPort), nil, nil)
		})
	})
}

// Check implements [server.Managed].
func (c *childProcesses) Check() error { return cmp.Or(c.Child.Check(), c.portMapper.Check()) }

// Close kills both processes. A clean shutdown would gain nothing, because the data is deleted too.
func (c *childProcesses) Close() error { return errors.Join(c.Kill(), c.portMapper.Kill()) }

func (c *childProcesses) pathInServerDir(name string) string { return filepath.Join(c.dir, name) }

// removeEnvVariables removes the environment variables that begin with one of the prefixes.
func removeEnvVariables(env []string, prefixes ...string) []string {
	return slices.DeleteFunc(env, func(entry string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(entry, prefix) })
	})
}
