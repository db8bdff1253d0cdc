package rabbitbroker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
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
type ports struct {
	amqpPort, managementAPIPort, erlangDistributionPort, epmdPort int
	// furtherAMQPPorts are for the jobs that share the server with the first one.
	furtherAMQPPorts []int
}

// portCountForOneJob is the number of ports without the further ones.
const portCountForOneJob = 4

func assignPorts(free []int) ports {
	return ports{free[0], free[1], free[2], free[3], free[portCountForOneJob:]}
}

func (p ports) amqpPorts() []int { return append([]int{p.amqpPort}, p.furtherAMQPPorts...) }

func (p ports) isAnyOfServerTaken() bool {
	return server.AnyPortTaken(append(p.amqpPorts(), p.managementAPIPort, p.erlangDistributionPort)...)
}

func (r *RabbitMQ) startChild(ctx context.Context, o server.Options, choose func(free []int) ports) error {
	c, err := startProcesses(ctx, o, 1, choose)
	if err == nil {
		r.useChild(c, c, c.ports.amqpPort)
	}
	return err
}

// joinPool shares a server with other jobs. Virtual hosts keep their trials apart. Each job has a port of its own, so that a
// connection that bypasses the proxies, such as that of a schema step, does not count against another job's trial.
func (r *RabbitMQ) joinPool(ctx context.Context, o server.Options) error {
	tenant, err := o.Pool.Join(ctx, func(dir string) (server.Managed, error) {
		o.Dir = dir
		return startProcesses(ctx, o, server.MaxTenants, assignPorts)
	})
	if err != nil {
		return err
	}
	c, ok := tenant.Managed.(*childProcesses)
	if !ok {
		return errors.Join(errors.New("the pool holds another kind of server"), tenant.Close())
	}
	r.Options.RunID += "t" + strconv.Itoa(tenant.Number) // a job that joins again must not meet its old virtual hosts
	r.useChild(c, tenant, c.ports.amqpPorts()[tenant.Number])
	return nil
}

func (r *RabbitMQ) useChild(c *childProcesses, managed server.Managed, port int) {
	r.setManagedAddresses(server.LoopbackAddr(port), c.api.baseURL.Host, c.password)
	r.Managed, r.api, r.enableTracingAfterRestart = managed, c.api, c.writeConfig
}

func startProcesses(ctx context.Context, o server.Options, jobCount int, choose func(free []int) ports) (*childProcesses, error) {
	look := lookPath
	if o.Programs != nil {
		look = o.Programs.LookPath
	}
	found, err := findPrograms(look, commonInstallDirs())
	if err != nil {
		return nil, err
	}
	c := &childProcesses{
		programs: found, dir: filepath.Join(o.Dir, "rabbitmq"), password: rand.Text(), erlangCookie: rand.Text(),
		logPath: filepath.Join(o.Dir, "rabbitmq.log"), options: o,
	}
	return c, server.StartOnFreePorts(ctx, portCountForOneJob+jobCount-1, func(free []int) error {
		c.ports = choose(free)
		return c.startEpmdAndServer(ctx)
	})
}

// startEpmdAndServer starts the port mapper and the server. After an error neither is running.
func (c *childProcesses) startEpmdAndServer(ctx context.Context) error {
	c.api = newManagementAPI(&url.URL{Scheme: "http", Host: server.LoopbackAddr(c.ports.managementAPIPort)}, url.UserPassword(server.User, c.password))
	if err := errors.Join(os.RemoveAll(c.dir), c.createFiles(), c.writeConfig(ctx, nil)); err != nil {
		return err
	}
	// The mapper must listen first, or the server starts one of its own.
	if err := c.portMapper.Start(ctx, c.options.Programs.Enter(proc.Spec{
		Name: portMapperProgram, Argv: []string{c.programs.portMapperPath, "-port", strconv.Itoa(c.ports.epmdPort), "-address", "127.0.0.1"},
		Env: c.environment(), LogPath: c.logPath, MaxLogBytes: c.options.MaxLogBytes, Guard: c.options.Guard,
	}), server.WhenListening(server.LoopbackAddr(c.ports.epmdPort))); err != nil {
		return err
	}
	c.usesOnlyNeededPlugins = c.options.Programs == nil && c.linkNeededPlugins() == nil // after an error the server starts with all plugins
	err := c.Restart(ctx)
	if hasFailed := err != nil && ctx.Err() == nil; hasFailed && c.usesOnlyNeededPlugins && !c.ports.isAnyOfServerTaken() {
		c.options.Log.Warn("the broker does not start with the plugins that it says it needs", "err", err)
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

// withEnoughFiles is a shell script that runs its argument. The usual limit of 256 or 1024 open files is too low for several jobs.
const withEnoughFiles = `[ "$(ulimit -n)" -ge 8192 ] || ulimit -S -n 8192 || ulimit -S -n "$(ulimit -H -n)"; exec "$0"`

// Restart implements [server.Managed]. It restarts only the server, because the port mapper keeps running after a
// kill, as it would after a real crash.
func (c *childProcesses) Restart(ctx context.Context) error {
	return c.Start(ctx, c.options.Programs.Enter(proc.Spec{
		Name: serverProgram, Argv: []string{"/bin/sh", "-c", withEnoughFiles, c.programs.startScriptPath}, Dir: c.dir, Env: c.environment(), LogPath: c.logPath, MaxLogBytes: c.options.MaxLogBytes,
		Guard: c.options.Guard, Secrets: []string{c.password, c.erlangCookie},
	}), func(ctx context.Context, p *proc.Process) error {
		all := c.ports.amqpPorts()
		last := all[len(all)-1] // the server opens them in order, and exits if it cannot open one
		if err := server.WhenListening(server.LoopbackAddr(last))(ctx, p); err != nil {
			return err
		}
		// Another program could be listening on that port, so the server must confirm that the listener is its
		// own.
		return server.PollUntilReady(ctx, p, func() error {
			return c.api.do(ctx, http.MethodGet, "health/checks/port-listener/"+strconv.Itoa(last), nil, nil)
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
