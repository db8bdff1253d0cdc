package redisbroker

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	logFile       = "redis.log"
	containerPort = 6379
)

// settings returns the flags of every server. Those before version 7 do not know all of them, and refuse to start.
func settings() []string {
	return []string{
		"--databases", strconv.Itoa(databaseCount),
		// The server writes to its file before it replies, so the end of its process loses nothing.
		"--appendonly", "yes", "--appendfsync", "no", "--auto-aof-rewrite-min-size", "4mb", "--save", "",
		// The harness is a replica that reads only now and then, and never confirms anything.
		"--client-output-buffer-limit", "replica", "0", "0", "0", "--shutdown-timeout", "0", "--repl-diskless-sync", "no",
		"--repl-timeout", "2000000000",
		// A new replica waits for the server's next tick.
		"--hz", "500",
	}
}

func ping(ctx context.Context, addr string) error {
	return server.ExpectGreeting(ctx, addr, "PING\r\n", "+PONG")
}

// childProcess is a server on this machine.
type childProcess struct {
	server.Child
	spec proc.Spec
	addr string
}

// Restart implements [server.Managed].
func (c *childProcess) Restart(ctx context.Context) error {
	return c.Start(ctx, c.spec, func(ctx context.Context, p *proc.Process) error {
		return server.PollUntilReady(ctx, p, func() error { return ping(ctx, c.addr) })
	})
}

func (r *Redis) startChild(ctx context.Context, o server.Options) error {
	missing := &server.MissingError{Server: "Redis", Fix: "install Redis 7 or newer, or Valkey: apt-get install redis-server, or brew install redis"}
	for _, name := range []string{"redis-server", "valkey-server"} {
		err := r.startProgram(ctx, name, o)
		if err == nil || ctx.Err() != nil {
			return err
		}
		missing.Attempts = append(missing.Attempts, server.FailedStart{StartMethod: name, Err: err})
	}
	return missing
}

func (r *Redis) startProgram(ctx context.Context, name string, o server.Options) error {
	program, err := o.Programs.LookPath(name)
	if err != nil {
		return err
	}
	dataDir := filepath.Join(o.Dir, name)
	if err := os.Mkdir(dataDir, 0o700); err != nil {
		return err
	}
	return server.StartOnFreePorts(ctx, 1, func(ports []int) error {
		c := &childProcess{addr: server.LoopbackAddr(ports[0]), spec: o.Programs.Enter(proc.Spec{
			Name: "redis", Argv: slices.Concat([]string{program, "--bind", "127.0.0.1", "--port", strconv.Itoa(ports[0])}, settings()), Dir: dataDir,
			// A job's lock is a key that expires, so the server needs the target's time. It exits if it lacks the user's locale.
			Env:     slices.Concat(os.Environ(), []string{"LC_ALL=C"}, o.BrokerClock.ThreadedServerEnv()),
			LogPath: filepath.Join(o.Dir, logFile), MaxLogBytes: o.MaxLogBytes, Guard: o.Guard,
		})}
		if err := c.Restart(ctx); err != nil {
			return err
		}
		r.Managed, r.ServerAddr = c, c.addr
		return nil
	})
}

// startContainer names no program, because the images of Redis and Valkey each give flags to their own.
func (r *Redis) startContainer(ctx context.Context, o server.Options) error {
	container, err := server.StartContainer(ctx, o.Engine, engine.Spec{
		Name: "redis", Image: o.Image, Command: append(settings(), "--protected-mode", "no"), Ports: map[int]int{containerPort: 0},
		LogPath: filepath.Join(o.Dir, logFile), MaxLogBytes: o.MaxLogBytes,
	}, func(ctx context.Context, c *engine.Container) error { return ping(ctx, c.Addr(containerPort)) })
	if err != nil {
		return err
	}
	r.Managed, r.ServerAddr = container, container.Container().Addr(containerPort)
	return nil
}

// versionIn reads the result of INFO. Valkey also gives the version of Redis that it stems from.
func versionIn(info string) string {
	version := broker.UnknownVersion
	for line := range strings.FieldsSeq(info) {
		switch name, value, _ := strings.Cut(line, ":"); name {
		case "valkey_version":
			return value + " (Valkey)"
		case "redis_version":
			version = value
		}
	}
	return version
}
