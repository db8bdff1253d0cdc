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

	"github.com/outboxtest/outboxtest/internal/host/authority"
	"github.com/outboxtest/outboxtest/internal/host/clock"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/filetree"
	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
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
	// Destinations are those after the first. Prepare sets the field.
	Destinations []*Destination

	connectWorker *debezium.Worker       // set by Prepare if the relay is a Kafka Connect worker
	schemaSlots   []database.LogicalSlot // set by Prepare
	authority     *authority.Authority   // set by Prepare if the manifest has tls
	trustDir      string                 // the folder with its certificate
	overlays      *overlays              // set by Prepare if the target is isolated
	schemaFiles   SavedFiles             // set by Prepare
	data          *filetree.Tree         // see dataFiles

	goLinkStepByRole map[string]*goclock.LinkStep // set by PutGoRunOnClock
}

// Prepare builds the target's images and creates its schema in the template database.
func (l *Launcher) Prepare(ctx context.Context) error {
	if err := l.checkPoolerIsInstalled(); err != nil {
		return err
	}
	if err := l.checkIsolation(ctx); err != nil {
		return err
	}
	if err := l.prepareTLS(); err != nil {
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
	if err := l.keepDataOf(func() error { return l.createTemplates(ctx) }); err != nil {
		return fmt.Errorf("prepare the template database: %w", err)
	}
	l.noteLoginsWithoutIsolation()
	return l.installConnectWorker(ctx)
}

// Engine returns the parts of the job's database that need no server.
func (l *Launcher) Engine() engines.Engine { return engines.Of(l.Stack.Database.Descriptor().Kind) }

// PrepareImages builds the images that are not built yet. It needs only the fields Target and Containers.
func (l *Launcher) PrepareImages(ctx context.Context) error {
	containers := l.containersByKey()
	for _, key := range slices.Sorted(maps.Keys(containers)) {
		if err := l.prepareImage(ctx, key, containers[key]); err != nil {
			return err
		}
	}
	return nil
}

// TestedRoles returns the names of the roles that are under test, with each consumer program. The result does not include
// the harness's built-in consumer.
func (l *Launcher) TestedRoles() []string {
	list := []string{targets.RoleApp}
	if !l.Target.Relay.InApp {
		list = append(list, targets.RoleRelay)
	}
	for _, c := range manifest.StartedConsumers(l.Target.Manifest) {
		list = append(list, c.Key)
	}
	return list
}

// PublisherRole returns the role that takes events from the outbox to the broker.
func (l *Launcher) PublisherRole() faults.Role {
	if l.Target.Relay.InApp {
		return faults.App
	}
	return faults.Relay
}

// Consumers returns the names of the consumers whose effects are judged. It is empty if messages end at the destination and
// the target has no consumer.
func (l *Launcher) Consumers() []string {
	if l.Target.HasBuiltinConsumer() {
		return []string{roles.ConsumerName}
	}
	names := []string{} // JSON has a list here, never null
	for _, c := range manifest.ConsumersOf(l.Target.Manifest) {
		names = append(names, c.Names...)
	}
	return names
}

// BrokerLayout returns what the broker must have before the roles start: the topics and queues of the manifest,
// and a queue for the built-in consumer.
func (l *Launcher) BrokerLayout() broker.Layout {
	b := l.Target.Broker
	layout := broker.Layout{
		Topics: b.Topics, TargetStreamName: b.Stream, ExistingStreamName: b.ExistingStream,
		ExchangeType: b.ExchangeType, Queues: slices.Clone(b.Queues), DeduplicationScope: b.DeduplicationScope,
		AnswerStatus: b.Answer.Status, AnswerBody: b.Answer.Body,
	}
	// The trial of a route starts no such consumer. Its queue still stands for those of other teams, without which RabbitMQ keeps nothing.
	if !manifest.HasOwnConsumer(l.Target.Manifest) && !brokers.Of(b.Kind).IsFinal {
		layout.Queues, layout.BuiltinConsumerQueue = append(layout.Queues, roles.ConsumerName), roles.ConsumerName
	}
	for _, name := range slices.Sorted(maps.Keys(b.QueuesAs)) {
		layout.Queues = append(layout.Queues, name)
		if q := b.QueuesAs[name]; q.Type == manifest.QueueQuorum {
			if layout.DeliveryLimitByQuorumQueue == nil {
				layout.DeliveryLimitByQuorumQueue = map[string]int{}
			}
			layout.DeliveryLimitByQuorumQueue[name] = q.DeliveryLimit
		}
	}
	return layout
}

// brokerCodec returns the protocol for one proxy to the broker.
func (l *Launcher) brokerCodec() wire.Protocol {
	newCodec, layout := l.Stack.Broker.Codec(), l.BrokerLayout()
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
