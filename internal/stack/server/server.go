// Package server is what the servers of a stack have in common: how the harness
// calls itself and what it makes on them, how long a start may take, who undoes
// what is left when the harness dies, and what is asked of a server given by URL.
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
	// Prefix begins the name of everything we make on a server.
	Prefix = "outboxtest_"
	// Application is how the harness's own connections call themselves.
	Application = "outboxtest"
	// User is the one role of an own server.
	User = "outboxtest"
	// StartPatience bounds a start; recovery after a kill is part of it. RabbitMQ and Kafka
	// take some seconds of a processor, which are minutes on a machine that is busy with others.
	// Those that cannot start exit, mostly, and are not waited for.
	StartPatience = 3 * time.Minute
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
	// URL is that of a server given; empty starts one.
	URL string
	// Engine has an own server run in a container of Image; nil has it run on this
	// machine itself.
	Engine *engine.Engine
	Image  string
	// Dir is the stack's folder, which is there; it takes the data and the log.
	Dir string
	// MaxLog bounds the log of an own server, see [proc.Spec]; 0 is its default.
	MaxLog int64
	// Guard cleans up when we are killed; nil leaves everything where it is.
	Guard *proc.Guard
	// Role is how to start our own binary again in the named role: its command
	// and what to add to our environment.
	Role func(name string) (argv, env []string)
	// Log takes what the server's keeper does.
	Log *slog.Logger
	// RunID is in the name of everything made on the server.
	RunID string
}

// LastLines is the end of an output, for an error. The frames of Java's stack traces are left out:
// they would hide the cause, by which a port that was taken is known.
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
