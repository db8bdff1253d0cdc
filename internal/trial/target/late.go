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
	"github.com/outboxtest/outboxtest/internal/servers/stack"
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
	last := g.late.target
	if !l.canAddServers(g, last, next) {
		return ErrNeedsRestart
	}
	return l.addServers(ctx, g, next, onBroker)
}

func (l *Launcher) addServers(ctx context.Context, g *Group, next targets.Target, onBroker func(broker.Stream)) error {
	last := g.late.target
	g.late.target = next
	if err := l.fitBroker(ctx, g, next, onBroker); err != nil {
		return err
	}
	for _, name := range manifest.DestinationNames(next.Manifest) {
		var err error
		if old, isOld := last.Destinations[name]; !isOld {
			err = l.addLateDestination(ctx, g, next, name)
		} else if !reflect.DeepEqual(old.Broker, next.Destinations[name].Broker) {
			err = l.extendDestination(ctx, g, next, name)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range namesBeyond(next.Services, last.Services) {
		if err := l.addLateService(g, next, name); err != nil {
			return err
		}
	}
	return nil
}

func namesBeyond[V any](all, known map[string]V) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { _, isKnown := known[name]; return isKnown })
}

func (l *Launcher) canAddServers(g *Group, last, next targets.Target) bool {
	if last.TLS != next.TLS || len(namesBeyond(last.Services, next.Services)) > 0 {
		return false
	}
	for _, role := range l.TestedRoles() {
		if a, b := last.Process(role), next.Process(role); !reflect.DeepEqual(a.Env, b.Env) || !slices.Equal(a.Start, b.Start) {
			return false
		}
	}
	if slices.ContainsFunc(namesBeyond(next.Services, last.Services), func(name string) bool { return next.Services[name].InContainer() }) {
		return false
	}
	return next.Broker.Kind == last.Broker.Kind || l.canReplaceBroker(g, last, next)
}

func (l *Launcher) canReplaceBroker(g *Group, last, next targets.Target) bool {
	isInUse := slices.ContainsFunc(g.Attempts(), func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	isRealBroker := func(t targets.Target) bool { d := brokers.Of(t.Broker.Kind); return !d.IsFinal && !d.IsAbsent }
	if isInUse || l.Target.HasBuiltinConsumer() {
		return false
	}
	return isRealBroker(last) && isRealBroker(next)
}

// keep gives the destination its stream.
func (late *lateServers) keep(ctx context.Context, d *Destination) (err error) {
	if d.Stream, err = d.alone.Stack.Broker.NewStream(ctx, d.alone.BrokerLayout()); err == nil {
		late.withLock(func() { late.destinations = append(slices.Clip(late.destinations), d) })
	}
	return err
}

// fitBroker starts a broker of another kind, or gives the present one the topics that it lacks.
func (l *Launcher) fitBroker(ctx context.Context, g *Group, next targets.Target, onBroker func(broker.Stream)) (err error) {
	last := g.late.broker
	d := &Destination{Server: faults.Broker, alone: &Launcher{Target: next, Stack: &stack.Stack{Broker: last.alone.Stack.Broker}}}
	isSameKind := next.Broker.Kind == last.alone.Target.Broker.Kind
	if isSameKind && reflect.DeepEqual(d.layoutOnServer(), last.layoutOnServer()) {
		return nil
	}
	if d.EventReader, err = payload.NewEventReader(ctx, next.EventWithAbsolutePaths()); err != nil {
		return err
	}
	if isSameKind {
		err = g.late.extend(ctx, last, d)
	} else if d.alone.Stack.Broker, err = l.Stack.StartNextBroker(ctx, brokers.Kind(next.Broker.Kind)); err == nil {
		err = g.late.keep(g.ctx, d)
	}
	if err != nil {
		return err
	}
	g.late.withLock(func() { g.late.broker = d })
	if onBroker(d.Stream); !isSameKind {
		g.leadToBroker(d)
	}
	return nil
}

// layoutOnServer leaves out the queues, unless the server has such.
func (d *Destination) layoutOnServer() broker.Layout {
	layout := d.alone.BrokerLayout()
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
	if d.Stream, err = last.Extend(ctx, d.alone.BrokerLayout()); err == nil {
		late.withLock(func() { late.destinations = append(slices.Clip(late.destinations), d) })
	}
	return err
}

// leadToBroker holds for the later connections.
func (g *Group) leadToBroker(d *Destination) {
	running := d.alone.Stack.Broker
	for _, in := range g.isolated() {
		entrance, replaceLogin := in.isolation.entrances[faults.Broker], d.login(isolate.BrokerAddr)
		entrance.Replace(running.Addr(), d.alone.brokerCodec())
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
	return brokerLogin(d.Kind(), manifest.BrokerAddress{URL: a.URL, User: a.User, Password: a.Password})
}

func (l *Launcher) addLateDestination(ctx context.Context, g *Group, next targets.Target, name string) error {
	d, err := l.startDestination(ctx, next, name)
	if err != nil {
		return err
	}
	if err := g.late.keep(g.ctx, d); err != nil {
		return err
	}
	for _, in := range g.isolated() {
		if _, err := d.addProxy(g.Board, in); err != nil {
			return err
		}
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) { r.Destinations = in.isolation.destinations })
	}
	return nil
}

// extendDestination gives a further broker the topics that it lacks.
func (l *Launcher) extendDestination(ctx context.Context, g *Group, next targets.Target, name string) error {
	d, err := l.startDestination(ctx, next, name)
	if err != nil {
		return err
	}
	for _, old := range slices.Backward(slices.Concat(l.Destinations, g.LateDestinations())) {
		if old.Server == d.Server && old.Kind() == d.Kind() {
			return g.late.extend(ctx, old, d)
		}
	}
	return ErrNeedsRestart
}

func (l *Launcher) addLateService(g *Group, next targets.Target, name string) error {
	alone := *l
	alone.Target.Services = map[string]targets.Service{name: next.Services[name]}
	alone.ConfigFilesDir = filepath.Join(g.filesDir, name)
	started, err := alone.startServices(g.ctx, g.logsDir, g.OnServiceExit)
	if err != nil {
		return errors.Join(err, started.stop())
	}
	g.services.startedByName.Store(name, started.list[0])
	g.services.late.Store(new(append(slices.Clip(g.services.lateOnes()), started)))
	for _, in := range g.isolated() {
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) {
			r.Services = append(slices.Clip(r.Services), started.routeTo(name, next.Services[name], started.list[0].addr))
		})
	}
	return nil
}
