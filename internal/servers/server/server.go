// Package server holds the code that PostgreSQL and the brokers share. It starts a server as a process or in a
// container, and can kill and restart it. It generates names for databases and streams. It also registers cleanup
// tasks with the guard process, which runs them if the harness is killed.
//
// A managed server is one that the harness started. An external server is one that the user named by URL.
package server

import (
	"crypto/rand"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/logcause"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

const (
	// NamePrefix is the prefix of the name of everything that the harness creates on a server.
	NamePrefix = brokers.GeneratedPrefix
	// ClientName is the name that the harness's own connections give to a server.
	ClientName = "outboxtest"
	// User is the only user of a managed server.
	User = "outboxtest"
	// StartTimeout is the timeout for starting a server, including its recovery after a kill. RabbitMQ and Kafka
	// need several seconds of CPU time to start, which can take minutes on a busy machine. A server that cannot
	// start usually exits, so the harness rarely waits this long.
	StartTimeout = 3 * time.Minute
)

// These are the methods by which the harness can start a server.
const (
	Auto      = "auto"
	Local     = "local"
	Container = "container"
	Embedded  = "embedded"
)

// Options configures how a server is started or found.
type Options struct {
	// ExternalURL is the URL of an external server. If it is empty, the harness starts a server.
	ExternalURL string
	// Engine is the container engine that runs a managed server from Image. If Engine is nil, the server runs as a
	// local process.
	Engine *engine.Engine
	Image  string
	// Programs has the programs of a server that runs as a local process. It is nil for those of this machine.
	Programs *isolate.Chroot
	// Dir is an existing folder for the server's data and log.
	Dir string
	// BrokerClock is the target's clock, for a broker on this machine that follows it. It may be nil.
	BrokerClock *clock.Clock
	// Pool may be nil. A kind of server that keeps its jobs apart joins it, and then does not use Dir.
	Pool *Pool
	// MaxLogBytes is the size limit of a managed server's log file, as in [proc.Spec]. Zero selects the default limit.
	MaxLogBytes int64
	// Guard is the process that cleans up if the harness is killed. If it is nil, nothing is cleaned up.
	Guard *proc.Guard
	// RoleCommand returns the command and the extra environment variables that start the harness's own binary in the
	// named role.
	RoleCommand func(name string) (argv, env []string)
	// Log receives the harness's messages about the server.
	Log *slog.Logger
	// RunID is part of the name of everything that the run creates on the server.
	RunID string
}

// LastLines returns the end of a program's output, for an error message. It leaves out the frames of Java stack
// traces and the advice that Maven adds to every error, so that the error's message stays in the result. StartOnFreePorts
// needs that message to recognize a port conflict.
func LastLines(text string) string {
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(logcause.Clean(text)), "\n"), func(l string) bool {
		return strings.HasPrefix(l, "\tat ") || strings.HasPrefix(l, "\t... ") || logcause.IsEpilogue(l)
	})
	return strings.Join(lines[max(0, len(lines)-6):], "\n")
}

// IsURL reports whether the text is the URL of an external server, and not a start method such as "local".
func IsURL(where string) bool { return strings.Contains(where, "://") }

// NewPassword returns a password of letters and digits for a managed server. It begins with a letter, because some clients
// misread a URL whose password begins with a digit.
func NewPassword() string { return "P" + rand.Text() }
