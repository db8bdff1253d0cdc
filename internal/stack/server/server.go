// Package server holds what PostgreSQL and the brokers have in common: starting a server as a process or in a
// container, killing and restarting it, naming what the harness creates on it, and registering the cleanup with
// the guard process.
//
// A managed server is one that the harness started. An external server is one that the user named by URL.
package server

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/proc"
)

const (
	// NamePrefix begins the name of everything that the harness creates on a server.
	NamePrefix = "outboxtest_"
	// ClientName is the name that the harness's own connections give to a server.
	ClientName = "outboxtest"
	// User is the only user of a managed server.
	User = "outboxtest"
	// StartTimeout limits a start, including the recovery after a kill. RabbitMQ and Kafka need several seconds of
	// processor time, which can take minutes on a busy machine. A server that cannot start usually exits, so the
	// harness rarely waits this long.
	StartTimeout = 3 * time.Minute
)

// The ways to start a server.
const (
	Auto      = "auto"
	Local     = "local"
	Container = "container"
	Embedded  = "embedded"
)

// Options say how a server of a stack is started or found.
type Options struct {
	// URL names an external server. If it is empty, the harness starts a server.
	URL string
	// Engine, if set, runs a managed server in a container of Image. Otherwise the server runs as a local process.
	Engine *engine.Engine
	Image  string
	// Dir is an existing folder for the server's data and log.
	Dir string
	// MaxLog limits the log of a managed server, as in [proc.Spec]. Zero means the default.
	MaxLog int64
	// Guard cleans up if the harness is killed. If it is nil, nothing is cleaned up.
	Guard *proc.Guard
	// Role returns the command and the extra environment variables that start the harness's own binary in the
	// named role.
	Role func(name string) (argv, env []string)
	// Log receives the harness's messages about the server.
	Log *slog.Logger
	// RunID is part of the name of everything that the run creates on the server.
	RunID string
}

// LastLines returns the end of a program's output, for an error message. It leaves out the frames of Java stack
// traces. They would push out the cause, which OnFreePorts needs to recognize a taken port.
func LastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, "\tat ") || strings.HasPrefix(l, "\t... ") })
	return strings.Join(lines[max(0, len(lines)-6):], "\n")
}

// Sleep waits for d. It returns the context's error if the context ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// IsURL reports whether a user has named an external server, and not a way to start one.
func IsURL(where string) bool { return strings.Contains(where, "://") }
