package target

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/payload"
	"github.com/outboxtest/outboxtest/targets"
)

// This file gives isolated processes a server, a topic or a port while they run. Their trial must not be judged.

// ErrNeedsRestart says that only new processes can get a change of the target.
var ErrNeedsRestart = errors.New("the processes have to start again")

// lateServers holds what [Launcher.AddServers] has added.
type lateServers struct {
	// target is what the group has now, and broker its first destination.
	target targets.Target
	broker *Destination

	mu           sync.Mutex
	destinations []*Destination
}

func (late *lateServers) withLock(change func()) {
	late.mu.Lock()
	defer late.mu.Unlock()
	change()
}

// release follows the end of the namespaces, so nothing is added meanwhile.
func (late *lateServers) release(ctx context.Context) (err error) {
	for _, d := range late.destinations {
		err = errors.Join(err, d.Stream.Drop(ctx))
	}
	return err
}

// LateDestinations returns those of [Launcher.AddServers]. Each replaces any earlier one of its name, also the broker.
func (g *Group) LateDestinations() (list []*Destination) {
	g.late.withLock(func() { list = g.late.destinations })
	return list
}

// CanAddTopics reports whether [Launcher.AddServers] can give the present broker further topics.
func (g *Group) CanAddTopics() (can bool) {
	g.late.withLock(func() { _, can = g.late.broker.Stream.(broker.Extender) })
	return can
}

// HasServices reports whether any side service runs.
func (g *Group) HasServices() bool { return len(g.services.services()) > 0 }

func (g *Group) isolated() []*Instance {
	return slices.DeleteFunc(slices.Clone(g.withSpares()), func(in *Instance) bool { return in.isolation == nil })
}

// OnRefusal lets each connection that would be refused wait for supply, which may call [Launcher.AddServers].
func (g *Group) OnRefusal(supply func(context.Context, isolate.Attempt)) {
	for _, in := range g.isolated() {
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) {
			r.Supply = func(ctx context.Context, a isolate.Attempt) {
				a.Role = in.ID.Role
				supply(ctx, a)
			}
		})
	}
}

// UseAppPort says at which port the isolated apps listen, in place of the one that they were given.
func (g *Group) UseAppPort(port int) {
	for _, in := range g.isolated() {
		if in.ID.Is(faults.App) {
			in.mu.Lock()
			in.isolation.port, in.Addresses.Port = port, strconv.Itoa(port)
			in.mu.Unlock()
			in.isolation.namespace.UsePort(port)
		} else if in.isolation.dialApp != nil {
			in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) { r.AppPorts = []int{port} })
		}
	}
}

// UsePublicPort says at which port the owner's clients reach the app.
func (g *Group) UsePublicPort(port int) {
	for _, in := range g.isolated() {
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) { r.PublicPort = port })
	}
}

// AddServers starts the servers that next has beyond the last target, and leads the group's instances to them. It tells onBroker each
// stream that takes the place of the first one. Two calls must not overlap.
func (l *Launcher) AddServers(ctx context.Context, g *Group, next targets.Target, onBroker func(broker.Stream)) error {
	change := serverChange{launcher: l, group: g, last: g.late.target, next: next, onBroker: onBroker}
	if !change.canAddServers() {
		return ErrNeedsRestart
	}
	return change.addServers(ctx)
}

// serverChange leads a running group from the servers of one target to those of the next.
type serverChange struct {
	launcher   *Launcher
	group      *Group
	last, next targets.Target
	onBroker   func(broker.Stream)
}

func (c serverChange) addServers(ctx context.Context) error {
	c.group.late.target = c.next
	if err := c.fitBroker(ctx); err != nil {
		return err
	}
	for _, name := range manifest.DestinationNames(c.next.Manifest) {
		var err error
		if old, isOld := c.last.Destinations[name]; !isOld {
			err = c.addLateDestination(ctx, name)
		} else if !reflect.DeepEqual(old.Broker, c.next.Destinations[name].Broker) {
			err = c.extendDestination(ctx, name)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range namesBeyond(c.next.Services, c.last.Services) {
		if err := c.addLateService(name); err != nil {
			return err
		}
	}
	return nil
}

func namesBeyond[V any](all, known map[string]V) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { _, isKnown := known[name]; return isKnown })
}

func (c serverChange) canAddServers() bool {
	if c.last.TLS != c.next.TLS || len(namesBeyond(c.last.Services, c.next.Services)) > 0 {
		return false
	}
	for _, role := range TestedRoles(c.launcher.Target) {
		if a, b := c.last.Process(role), c.next.Process(role); !reflect.DeepEqual(a.Env, b.Env) || !slices.Equal(a.Start, b.Start) {
			return false
		}
	}
	if slices.ContainsFunc(namesBeyond(c.next.Services, c.last.Services), func(name string) bool { return c.next.Services[name].InContainer() }) {
		return false
	}
	return c.next.Broker.Kind == c.last.Broker.Kind || c.canReplaceBroker()
}

func (c serverChange) canReplaceBroker() bool {
	isInUse := slices.ContainsFunc(c.group.Attempts(), func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	isRealBroker := func(t targets.Target) bool { d := brokers.Of(t.Broker.Kind); return !d.IsFinal && !d.IsAbsent }
	if isInUse || c.launcher.Target.HasBuiltinConsumer() {
		return false
	}
	return isRealBroker(c.last) && isRealBroker(c.next)
}

// keep gives the destination its stream.
func (late *lateServers) keep(ctx context.Context, d *Destination) (err error) {
	if d.Stream, err = d.running.NewStream(ctx, BrokerLayout(d.target)); err == nil {
		late.withLock(func() { late.destinations = append(slices.Clip(late.destinations), d) })
	}
	return err
}

// fitBroker starts a broker of another kind, or gives the present one the topics that it lacks.
func (c serverChange) fitBroker(ctx context.Context) (err error) {
	last := c.group.late.broker
	d := &Destination{Server: faults.Broker, target: c.next, running: last.running}
	isSameKind := c.next.Broker.Kind == last.target.Broker.Kind
	if isSameKind && reflect.DeepEqual(d.layoutOnServer(), last.layoutOnServer()) {
		return nil
	}
	if d.EventReader, err = payload.NewEventReader(ctx, c.next.EventWithAbsolutePaths()); err != nil {
		return err
	}
	if isSameKind {
		err = c.group.late.extend(ctx, last, d)
	} else if d.running, err = c.launcher.Stack.StartNextBroker(ctx, brokers.Kind(c.next.Broker.Kind)); err == nil {
		err = c.group.late.keep(c.group.ctx, d)
	}
	if err != nil {
		return err
	}
	c.group.late.withLock(func() { c.group.late.broker = d })
	c.onBroker(d.Stream)
	if !isSameKind {
		c.group.leadToBroker(d)
	}
	return nil
}

// layoutOnServer leaves out the queues, unless the server has such.
func (d *Destination) layoutOnServer() broker.Layout {
	layout := BrokerLayout(d.target)
	if !brokers.Of(d.Kind()).HasExchanges {
		layout.Queues, layout.BuiltinConsumerQueue = nil, ""
	}
	return layout
}

// extend gives the destination the successor of the old one's stream.
func (late *lateServers) extend(ctx context.Context, old, d *Destination) (err error) {
	last, canExtend := old.Stream.(broker.Extender)
	if !canExtend {
		return ErrNeedsRestart
	}
	if d.Stream, err = last.Extend(ctx, BrokerLayout(d.target)); err == nil {
		late.withLock(func() { late.destinations = append(slices.Clip(late.destinations), d) })
	}
	return err
}

// leadToBroker holds for the later connections.
func (g *Group) leadToBroker(d *Destination) {
	running := d.running
	for _, in := range g.isolated() {
		entrance, replaceLogin := in.isolation.entrances[faults.Broker], d.login(isolate.BrokerAddr)
		entrance.Replace(running.Addr(), brokerCodec(d.running, d.target))
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) {
			others := r.HandOver
			r.Broker, r.HandOver = isolate.Protocol(d.Kind()), func(a isolate.Attempt, client net.Conn, firstBytes []byte, answers *isolate.Answers) {
				if a.LedTo == isolate.LedToBroker {
					entrance.Admit(client, firstBytes, followed(replaceLogin, answers))
				} else {
					others(a, client, firstBytes, answers)
				}
			}
		})
	}
}

// login returns what replaces the login of a client that reaches the destination at addr. It may be nil.
func (d *Destination) login(addr string) func(server net.Conn) io.ReadWriteCloser {
	a := d.Stream.Address(addr)
	return BrokerLogin(d.Kind(), manifest.BrokerAddress{URL: a.URL, User: a.User, Password: a.Password})
}

func (c serverChange) addLateDestination(ctx context.Context, name string) error {
	d, err := c.launcher.startDestination(ctx, c.next, name)
	if err != nil {
		return err
	}
	if err := c.group.late.keep(c.group.ctx, d); err != nil {
		return err
	}
	for _, in := range c.group.isolated() {
		if _, err := d.addProxy(c.group.Board, in); err != nil {
			return err
		}
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) { r.Destinations = in.isolation.destinations })
	}
	return nil
}

// extendDestination gives a further broker the topics that it lacks.
func (c serverChange) extendDestination(ctx context.Context, name string) error {
	d, err := c.launcher.startDestination(ctx, c.next, name)
	if err != nil {
		return err
	}
	for _, old := range slices.Backward(slices.Concat(c.launcher.Destinations, c.group.LateDestinations())) {
		if old.Server == d.Server && old.Kind() == d.Kind() {
			return c.group.late.extend(ctx, old, d)
		}
	}
	return ErrNeedsRestart
}

func (c serverChange) addLateService(name string) error {
	alone := *c.launcher
	alone.Target.Services = map[string]targets.Service{name: c.next.Services[name]}
	alone.ConfigFilesDir = filepath.Join(c.group.filesDir, name)
	started, err := alone.startServices(c.group.ctx, c.group.logsDir, c.group.OnServiceExit)
	if err != nil {
		return errors.Join(err, started.stop())
	}
	c.group.services.startedByName.Store(name, started.list[0])
	c.group.services.late.Store(new(append(slices.Clip(c.group.services.lateOnes()), started)))
	for _, in := range c.group.isolated() {
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) {
			r.Services = append(slices.Clip(r.Services), started.routeTo(name, c.next.Services[name], started.list[0].addr))
		})
	}
	return nil
}
