// Package target runs the system under test. A [Launcher] prepares the target's schema and images once. A [Group]
// holds the processes or containers of one trial. A [Driver] sends orders to the app. A [PortPool] gives the
// instances their ports.
package target

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/clock"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/targets"
)

// Launcher starts the roles of one target against one PostgreSQL server and one broker. The fields of Launcher are
// documented in trial.Config, under the same names.
type Launcher struct {
	// TransactionTimeout is that of [database.TransactionEnder], once the schema exists.
	TransactionTimeout      time.Duration
	Target                  targets.Target
	Stack                   *stack.Stack
	Guard                   *proc.Guard
	SelfCommand             func(role string) (argv, env []string)
	LogsDir, ConfigFilesDir string
	Ports                   *PortPool
	Containers              *Containers
	SharedSchema            *SharedSchema
	ClassArchives           *jvm.Cache
	Log                     *slog.Logger
	Warn                    func(text string)
	// Secrets are the target's own. They are masked in all that its processes write.
	Secrets []string
	// Clock is the clock of the current trial's processes. It is nil for the real clock.
	Clock *clock.Clock
	// Destinations are those after the first. Prepare sets this field and the next two.
	Destinations []*Destination
	Files        Files
	SchemaSlots  SchemaSlots

	connectWorker *debezium.Worker // set by Prepare if the relay is a Kafka Connect worker
	trust         *trust           // set by Prepare if the manifest has tls

	goLinkStepByRole map[string]*goclock.LinkStep // set by PutGoRunOnClock
}

// Prepare builds the target's images and creates its schema in the template database.
func (l *Launcher) Prepare(ctx context.Context) (err error) {
	l.Files = newFiles(l.ConfigFilesDir)
	if err := l.checkPoolerIsInstalled(); err != nil {
		return err
	}
	if err := l.checkIsolation(ctx); err != nil {
		return err
	}
	if l.trust, err = newTrust(l.Target, l.ConfigFilesDir); err != nil {
		return err
	}
	if err := l.startDestinations(ctx); err != nil {
		return err
	}
	if err := l.PrepareImages(ctx); err != nil {
		return err
	}
	if err := l.openOverlays(ctx); err != nil {
		return err
	}
	if db, keepsLogins := l.Stack.Database.(database.LoginKeeper); keepsLogins {
		db.KeepPasswords(!l.Target.Isolate)
	}
	step := &schemaStep{launcher: l}
	if err := l.Files.keepDataOf(func() error { return step.createTemplates(ctx) }); err != nil {
		return fmt.Errorf("prepare the template database: %w", err)
	}
	l.SchemaSlots = step.slots
	l.noteLoginsWithoutIsolation()
	return l.installConnectWorker(ctx)
}

// Engine returns the parts of the job's database that need no server.
func (l *Launcher) Engine() engines.Engine { return engines.Of(l.Stack.Database.Descriptor().Kind) }

// PrepareImages builds the images that are not built yet. It needs only the fields Target and Containers.
func (l *Launcher) PrepareImages(ctx context.Context) error {
	containers := containersByKey(l.Target)
	for _, key := range slices.Sorted(maps.Keys(containers)) {
		if err := l.prepareImage(ctx, key, containers[key]); err != nil {
			return err
		}
	}
	return nil
}

// brokerCodec returns the protocol for one proxy to the broker.
func brokerCodec(running broker.Broker, t targets.Target) wire.Protocol {
	newCodec, layout := running.Codec(), BrokerLayout(t)
	return func() frame.Conversation {
		codec := newCodec()
		if feeder, ok := codec.(frame.Feeder); ok && layout.BuiltinConsumerQueue != "" {
			feeder.Feed(frame.BuiltinConsumer{Queue: layout.BuiltinConsumerQueue, Reads: layout.BuiltinConsumerReads})
		}
		return codec
	}
}

// CreateEmptyLogFolder creates an empty folder for logs inside LogsDir. It first removes any folder of that name,
// which a job for another target may have left there.
func (l *Launcher) CreateEmptyLogFolder(name string) (string, error) {
	dir := filepath.Join(l.LogsDir, name)
	if err := os.RemoveAll(dir); err != nil {
		return "", fmt.Errorf("remove another target's logs: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("make a folder for logs: %w", err)
	}
	return dir, nil
}
