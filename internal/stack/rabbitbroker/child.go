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

	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// childProcesses holds the two processes of a managed broker: the server and Erlang's port mapper, epmd. The
// harness starts epmd itself. Otherwise the server would start epmd as a daemon, which would keep running after
// the server has stopped.
type child struct {
	server.Child
	programs programs
	api      *managementAPI
	dir      string
	ports    ports
	password string
	cookie   string // the secret that gives full control of the Erlang node
	log      string
	options  server.Options
	mapper   server.Child
	trimmed  bool // see linkNeededPlugins
}

// ports holds the loopback ports of a managed broker.
type ports struct{ amqp, management, distribution, mapper int }

func portsOf(free []int) ports { return ports{free[0], free[1], free[2], free[3]} }

func (r *RabbitMQ) startChild(ctx context.Context, o server.Options, choose func(free []int) ports) error {
	found, err := findPrograms(lookPath, commonInstallDirs())
	if err != nil {
		return err
	}
	c := &child{
		programs: found, dir: filepath.Join(o.Dir, "rabbitmq"), password: rand.Text(), cookie: rand.Text(),
		log: filepath.Join(o.Dir, "rabbitmq.log"), options: o,
	}
	if err := server.OnFreePorts(ctx, 4, func(free []int) error {
		c.ports = choose(free)
		return c.startAll(ctx, r)
	}); err != nil {
		return err
	}
	r.Managed, r.traceOnRestart = c, c.writeConfig
	return nil
}

// startAll starts the port mapper and the server. After an error neither is running.
func (c *child) startAll(ctx context.Context, r *RabbitMQ) error {
	r.setManagedAddresses(server.Loopback(c.ports.amqp), server.Loopback(c.ports.management), c.password)
	c.api = r.api
	if err := errors.Join(os.RemoveAll(c.dir), c.createFiles(), c.writeConfig(ctx, nil)); err != nil {
		return err
	}
	// The mapper must listen first, or the server starts one of its own.
	if err := c.mapper.Start(ctx, proc.Spec{
		Name: mapperProgram, Argv: []string{c.programs.mapper, "-port", strconv.Itoa(c.ports.mapper), "-address", "127.0.0.1"},
		Env: c.environment(), Log: c.log, MaxLog: c.options.MaxLog, Guard: c.options.Guard,
	}, server.WhenListening(server.Loopback(c.ports.mapper))); err != nil {
		return err
	}
	c.trimmed = c.linkNeededPlugins() == nil // after an error the server starts with all plugins
	err := c.Restart(ctx)
	if err != nil && c.trimmed && ctx.Err() == nil && !server.AnyPortTaken(c.ports.amqp, c.ports.management, c.ports.distribution) {
		r.Options.Log.Warn("the broker does not start with the plugins that it says it needs", "err", err)
		c.trimmed = false
		err = c.Restart(ctx)
	}
	if err != nil {
		return errors.Join(err, c.mapper.Kill())
	}
	// If another program took the mapper's port, the mapper has exited by now.
	if err := c.Check(); err != nil {
		return errors.Join(err, c.Close())
	}
	return nil
}

func (c *child) writeConfig(_ context.Context, vhosts []string) error {
	return os.WriteFile(c.path(configFile), []byte(configuration(c.ports, "127.0.0.1", c.password, vhosts)), 0o600)
}

// Restart implements [server.Managed]. It restarts only the server, because the port mapper keeps running after a
// kill, as it would after a real crash.
func (c *child) Restart(ctx context.Context) error {
	return c.Start(ctx, proc.Spec{
		Name: serverProgram, Argv: []string{c.programs.server}, Dir: c.dir, Env: c.environment(), Log: c.log, MaxLog: c.options.MaxLog,
		Guard: c.options.Guard, Secrets: []string{c.password, c.cookie},
	}, func(ctx context.Context, p *proc.Process) error {
		if err := server.WhenListening(server.Loopback(c.ports.amqp))(ctx, p); err != nil {
			return err
		}
		// Another program could be listening on that port, so the server must confirm that the listener is its
		// own.
		return server.PollUntilReady(ctx, p, func() error {
			return c.api.do(ctx, http.MethodGet, "health/checks/port-listener/"+strconv.Itoa(c.ports.amqp), nil, nil)
		})
	})
}

// Check implements [server.Managed].
func (c *child) Check() error { return cmp.Or(c.Child.Check(), c.mapper.Check()) }

// Close kills both processes. A clean shutdown would gain nothing, because the data is deleted too.
func (c *child) Close() error { return errors.Join(c.Kill(), c.mapper.Kill()) }

func (c *child) path(name string) string { return filepath.Join(c.dir, name) }

// withoutVariables removes the environment variables that begin with one of the prefixes.
func withoutVariables(env []string, prefixes ...string) []string {
	return slices.DeleteFunc(env, func(entry string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(entry, prefix) })
	})
}
