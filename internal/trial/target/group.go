package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/pgbouncer"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/receiver"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Health receives a group's reports that the target has failed.
type Health interface {
	// Fail ends the trial with an error.
	Fail(error)
}

// Group holds the instances of one trial. The caller sets the exported fields before it starts an instance.
type Group struct {
	// Board is the object that manages the proxies of all instances.
	Board *wire.Board
	// Pooler is nil unless an instance is behind PgBouncer. [Launcher.AddInstancesToGroup] starts it.
	Pooler *pgbouncer.Pooler
	// Guests are those of the present trial.
	Guests atomic.Pointer[history.Guests]
	// WatchesForks costs a look at all processes for each connection of a consumer.
	WatchesForks atomic.Bool
	// BeforeAppCall may hold a function that delays a consumer's call to the app.
	BeforeAppCall atomic.Pointer[func()]
	// RecordEvent adds an event to the history.
	RecordEvent func(properties.Event)
	// OnLaunch is told the id of each process that starts outside a container. The function may be nil.
	OnLaunch func(id faults.Instance, pid int)
	// LastStartProgress returns when an instance that is not ready last made progress on a backlog, or 0. The instance's
	// readiness timeout starts again whenever the result changes. The function may be nil.
	LastStartProgress func(faults.Instance) time.Duration
	OnMockRejection   rejectionObserver
	// OnServiceExit is told when a side service exits by itself. The function may be nil.
	OnServiceExit func(error)
	Health        Health
	// CountChanges returns a number that grows with each commit, message and fault.
	CountChanges func() int
	// RepeatsEarlyRequest means that a request is sent again while a new process turns it away.
	RepeatsEarlyRequest bool
	// Noun is what errors call the destination.
	Noun brokers.Noun
	// Database describes the trial's database. [Launcher.AddInstancesToGroup] sets it.
	Database databases.Descriptor
	// HasFaults is true if the scenario has a fault.
	HasFaults atomic.Bool
	// IsFirstDeployment is true if the group only runs a Debezium connector until it has a slot and an offset.
	IsFirstDeployment bool
	Log               *slog.Logger
	// ExitedInstances is a channel that receives each instance that exits without being killed or stopped by the
	// harness. [NewGroup] creates the channel.
	ExitedInstances chan *Instance

	ctx                 context.Context // this context lasts for the whole trial
	requests            *appRequests
	filesDir            string
	services            *sideServices
	switchboard         *switchboard // it belongs to the owner of the side services
	hasBorrowedServices bool
	setupStepsDone      int
	lines               []switchboardLine
	receivers           receiver.Balancer
	appCallCount        atomic.Int64
	appForwarders       forwarders
	instances           atomic.Pointer[[]*Instance] // in the order in which they start
	logsDir             string
	watcherGoroutines   sync.WaitGroup
	late                lateServers
}

// NewGroup returns a group without instances, for a target with the given app. The context must last for the
// whole trial. The caller must call [Group.Release].
func NewGroup(ctx context.Context, app targets.App) (*Group, error) {
	requests, err := newAppRequests(app)
	return &Group{ctx: ctx, requests: requests, switchboard: &switchboard{}, ExitedInstances: make(chan *Instance, 64)}, err
}

// InstanceCountByRole returns how many instances of each role a scenario runs, by the role's name.
func InstanceCountByRole(t targets.Target, s scenario.Scenario) map[string]int {
	n := map[string]int{targets.RoleApp: 1, targets.RoleRelay: t.Relays(s.Replicas)}
	hasRivalApps := s.HasSlowPace() && t.Relay.InApp && t.CanRunTwoApps()
	if s.Overlaps() || s.Races() || hasRivalApps {
		n[targets.RoleApp] = 2
	}
	for _, c := range manifest.StartedConsumers(t.Manifest) {
		n[c.Key] = max(1, c.Replicas)
	}
	if t.HasBuiltinConsumer() {
		n[targets.RoleConsumer] = 1
	}
	return n
}

// AddInstancesToGroup adds so many instances of each role to the group, each with its proxies. It starts the side
// services, but no instance.
func (l *Launcher) AddInstancesToGroup(g *Group, s scenario.Scenario, countByRole map[string]int, db database.Database, stream broker.Stream, logsDir string) (err error) {
	g.requests.manifestDir, g.requests.setupSteps, g.Database = l.Target.Dir, l.Target.Setup, l.Stack.Database.Descriptor()
	g.filesDir, g.logsDir = filepath.Join(l.ConfigFilesDir, filepath.Base(logsDir)), logsDir
	g.late.target, g.late.broker = l.Target, &Destination{Server: faults.Broker, Stream: stream, target: l.Target, running: l.Stack.Broker}
	if err := l.StartServices(g, logsDir); err != nil {
		return err
	}
	g.services = cmp.Or(g.services, &sideServices{}) // it may get late ones
	if g.Pooler, err = l.startPooler(g.ctx, s, db, logsDir); err != nil {
		return err
	}
	if err := l.addMissingInstances(g, s, countByRole, db, stream); err != nil {
		return err
	}
	g.connectDestination(stream)
	l.connectMocks(g.services, stream, g.OnMockRejection)
	return nil
}

func (l *Launcher) addMissingInstances(g *Group, s scenario.Scenario, countByRole map[string]int, db database.Database, stream broker.Stream) error {
	for _, role := range slices.Concat([]faults.Role{faults.App}, manifest.Programs(l.Target.Manifest, faults.Consumer), []faults.Role{faults.Relay}) {
		for i := range countByRole[string(role)] {
			if g.HasRoomFor(map[string]int{string(role): i + 1}) {
				continue
			}
			in := &Instance{ID: role.Instance(i), IsPooled: slices.Contains(PooledRoles(l.Target, s), role)}
			g.Add(in) // add it now, so that Release can free its container and its port after an error
			if err := l.connectInstance(in, db, stream, g.logsDir); err != nil {
				return err
			}
		}
	}
	return nil
}

// connectInstance gives an instance of a group its image, its proxies, its addresses and its namespace.
func (l *Launcher) connectInstance(in *Instance, db database.Database, stream broker.Stream, logsDir string) error {
	g := in.group
	if err := l.provideImage(g.ctx, in, in.ID.String()); err != nil {
		return err
	}
	databaseAddr, brokerAddr, err := l.addProxies(g.Board, in, database.Of(db, in.ID.Role).Name())
	if err != nil {
		return err
	}
	in.Addresses = l.instanceAddresses(in.ID, database.Of(db, in.ID.Role).Name(), databaseAddr, brokerAddr, stream)
	if in.Addresses.Broker.SharedURL, err = l.sharedURL(g, stream); err != nil {
		return err
	}
	if err := cmp.Or(l.leadToApp(in), l.leadToDestinations(g.Board, in), l.leadToServices(g.services, in)); err != nil {
		return err
	}
	if in.IsPooled {
		if in.Addresses.Database, err = withUser(in.Addresses.Database, PoolerUser(in.ID)); err != nil {
			return err
		}
	}
	if err := l.configureInstance(in, filepath.Join(g.filesDir, in.ID.String()), logsDir); err != nil {
		return err
	}
	return in.isolation.open(g.ctx, in.Addresses, &in.Spec)
}

// Add adds an instance that has not been started.
func (g *Group) Add(in *Instance) {
	in.group, in.readySignal = g, make(chan struct{})
	g.instances.Store(new(append(slices.Clip(g.withSpares()), in)))
}

// withSpares returns a list that must not be changed.
func (g *Group) withSpares() []*Instance {
	if list := g.instances.Load(); list != nil {
		return *list
	}
	return nil
}

// All returns the instances that the trial uses, in the order in which they start.
func (g *Group) All() []*Instance {
	return slices.DeleteFunc(slices.Clone(g.withSpares()), func(in *Instance) bool { return in.isSpare.Load() })
}

// WithRole returns the instances that have one of the roles, in the order in which they start.
func (g *Group) WithRole(roles ...faults.Role) []*Instance {
	return slices.DeleteFunc(g.All(), func(in *Instance) bool { return !slices.ContainsFunc(roles, in.ID.Is) })
}

// AnyInstanceMatches reports whether an instance of the role meets the condition.
func (g *Group) AnyInstanceMatches(role faults.Role, condition func(*Instance) bool) bool {
	return slices.ContainsFunc(g.WithRole(role), condition)
}

// Get returns the instance with the ID, or nil.
func (g *Group) Get(id faults.Instance) *Instance {
	for _, in := range g.withSpares() {
		if in.ID == id && !in.isSpare.Load() {
			return in
		}
	}
	return nil
}

// Start starts the instances of the roles. The error is a [*TargetError] if a program does not start.
func (g *Group) Start(roles ...faults.Role) error {
	for _, in := range g.WithRole(roles...) {
		err := in.Start()
		if failed, ok := errors.AsType[*startError](err); ok {
			fix := "check " + in.ID.Role + ".start in the manifest"
			if in.container != nil || in.image != nil {
				fix = "check that docker run starts it, and check the container settings of " + in.ID.Role + " in the manifest"
			}
			return &TargetError{Stage: StageStart, Instance: in.ID.String(), What: "does not start: " + failed.err.Error(), Mend: fix}
		} else if err != nil {
			return err // the machine, and not the target, caused this error
		}
	}
	return nil
}

// DescribeProblems lists the instances that were not ready in time or that keep exiting. Each entry begins with a
// semicolon, so that the text can be appended to a sentence.
func (g *Group) DescribeProblems() (text string) {
	for _, in := range g.All() {
		s := in.Status()
		if s.NotReadyReason != "" {
			text += "; " + in.ID.String() + " " + s.NotReadyReason
		}
		if s.UnexpectedExitCount > 1 {
			text += fmt.Sprintf("; %s exited by itself %d times; %s", in.ID, s.UnexpectedExitCount, in.LogTail())
		}
	}
	return text
}

// LinkState returns the state of the instance's link to the server.
func (in *Instance) LinkState(server faults.Server) wire.LinkState {
	return in.group.Board.LinkState(in.ID.To(server))
}

// IsConnected reports whether the instance has an open connection to the server.
func (in *Instance) IsConnected(server faults.Server) bool {
	s := in.LinkState(server)
	return s.Readable+s.Opaque > 0
}

// AwaitDisconnected waits until the connections of dead instances are closed. If a connection stays open, the
// instance has started a child process that survives a kill. Faults cannot work correctly on such an instance, so
// the error is a [*TargetError].
func (g *Group) AwaitDisconnected(dead []*Instance) error {
	const timeout = 10 * time.Second // generous, because the kernel closes the connections immediately
	timedOut := time.After(timeout)
	for _, in := range dead {
		for _, server := range []faults.Server{faults.Postgres, faults.Broker} {
			for changed := g.Board.Changed(); in.IsConnected(server); changed = g.Board.Changed() {
				select {
				case <-changed:
				case <-timedOut:
					name := map[faults.Server]string{faults.Postgres: g.Database.DisplayName, faults.Broker: g.Noun.The()}[server]
					return in.NewError(StageExit, fmt.Sprintf("left a process behind that holds its connections: those to %s were still open %v after it was dead", name, timeout), FixRunInForeground)
				case <-g.ctx.Done():
					return g.ctx.Err()
				}
			}
		}
	}
	return nil
}

// Stop kills all instances, closes the proxies and the pooler, and waits for the goroutines that watch the instances.
func (g *Group) Stop() (err error) {
	g.Board.Resume()
	for _, in := range g.withSpares() {
		err = errors.Join(err, in.Kill())
	}
	if err == nil && !g.HasFaults.Load() {
		err = g.AwaitDisconnected(g.withSpares())
	}
	g.switchboard.Disconnect()
	err = errors.Join(err, g.Board.Close())
	if g.Pooler != nil {
		err = errors.Join(err, g.Pooler.Check(), g.Pooler.Close())
	}
	g.watcherGoroutines.Wait()
	return err
}

// Release releases the instances' ports and namespaces, and removes their containers and their files. It also stops
// the side services.
func (g *Group) Release() error {
	var errs []error
	var containers []*container
	g.appForwarders.close()
	for _, in := range g.withSpares() {
		errs = append(errs, in.releasePort(), in.isolation.close())
		if in.container != nil {
			containers = append(containers, in.container)
		}
	}
	errs = append(errs, removeContainers(containers), g.late.release(context.WithoutCancel(g.ctx)))
	if !g.hasBorrowedServices {
		errs = append(errs, g.services.stop(), g.switchboard.Close())
	}
	if err := os.RemoveAll(g.filesDir); err != nil {
		errs = append(errs, fmt.Errorf("remove the files of the trial's instances: %w", err))
	}
	return errors.Join(errs...)
}

// LocalPIDs returns the running processes of the target and its side services.
func (g *Group) LocalPIDs() (own []int) {
	for _, in := range g.withSpares() {
		own = append(own, in.LocalPIDs()...)
	}
	for _, s := range g.services.services() {
		if local, ok := s.process.(*proc.Process); ok && !s.isOneShot() {
			own = append(own, local.Pid())
		}
	}
	return own
}
