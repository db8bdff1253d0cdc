package target

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// This file lets the group that init has watched go on as that of the manifest. Only a process that the manifest changes starts anew.
// Between [Launcher.RetireFor] and the end of [Launcher.Retarget], no trial may use the group. After an error it can only be ended.

// RetireFor ends the instances that cannot serve the next target. The error is [ErrNeedsRestart] if none can.
func (l *Launcher) RetireFor(g *Group, next targets.Target) error {
	last := g.late.target
	if !haveSameBasis(last, next) {
		return ErrNeedsRestart
	}
	gone := goneServers(last, next)
	staying := slices.DeleteFunc(slices.Clone(g.withSpares()), func(in *Instance) bool { return !l.For(next).canKeep(in, last, gone) })
	isChanged := len(staying) < len(g.withSpares()) || len(gone) > 0 || len(TestedRoles(next)) > len(TestedRoles(last))
	if isChanged && !canRewire(last, next) {
		return ErrNeedsRestart
	}
	for _, in := range g.withSpares() {
		if slices.Contains(staying, in) {
			continue
		}
		if err := in.retire(); err != nil {
			return err
		}
	}
	g.instances.Store(&staying)
	return nil
}

// haveSameBasis compares all keys but those that a running group can follow, so that a new key is safe by default.
func haveSameBasis(last, next targets.Target) bool {
	if len(namesBeyond(last.Services, next.Services)) > 0 || last.CallsConsumer() != next.CallsConsumer() {
		return false
	}
	for name, s := range next.Services {
		old, isOld := last.Services[name]
		if canBeAdded := !isOld && !s.InContainer(); !canBeAdded && !reflect.DeepEqual(old, s) {
			return false
		}
	}
	basisOf := func(t targets.Target) string {
		ownDatabases := map[string]*manifest.Database{}
		for _, c := range manifest.ConsumersOf(t.Manifest) {
			if c.Database != nil {
				ownDatabases[c.Key] = c.Database
			}
		}
		t.App.Process, t.Relay.Process, t.Relay.InApp, t.Consumer, t.Consumers = manifest.Process{}, manifest.Process{}, false, nil, nil
		t.Broker, t.Destinations, t.Services, t.Schema.ByApp = manifest.Broker{}, nil, nil, false
		t.Requests, t.Routes, t.NotStarted, t.Ref, t.Setup = nil, nil, nil, "", nil
		text, _ := json.Marshal([]any{t.Manifest, t.Dir, t.SchemaSQL, t.ConsumerSchemaSQL, ownDatabases}) // these types have a JSON form
		return string(text)
	}
	return basisOf(last) == basisOf(next)
}

// canRewire is false where more than a namespace's routes lead to the servers, or where a new role would need an image.
func canRewire(last, next targets.Target) bool {
	isMock := func(name string) bool {
		return manifest.DestinationOfMock(last.Manifest, name)+manifest.DestinationOfMock(next.Manifest, name) != ""
	}
	isAbsent := brokers.Of(last.Broker.Kind).IsAbsent || brokers.Of(next.Broker.Kind).IsAbsent
	hasImage := len(containersByKey(last))+len(containersByKey(next)) > 0
	return next.Isolate && !slices.Contains([]bool{hasImage, next.CallsConsumer(), isAbsent, slices.ContainsFunc(next.ServiceNames(), isMock)}, true)
}

// goneServers returns the destinations whose servers the next target does not have.
func goneServers(last, next targets.Target) (gone []faults.Server) {
	if last.Broker.Kind != next.Broker.Kind {
		gone = append(gone, faults.Broker)
	}
	for name, d := range last.Destinations {
		if n := next.Destinations[name]; d.Address != n.Address || !reflect.DeepEqual(d.Broker, n.Broker) {
			gone = append(gone, faults.DestinationNamed(name))
		}
	}
	return gone
}

func (l *Launcher) canKeep(in *Instance, last targets.Target, gone []faults.Server) bool {
	old, now := last.Process(in.ID.Role), l.Target.Process(in.ID.Role)
	if in.isolation != nil && in.isolation.port == l.isolatedPort(in) {
		old.Port = now.Port
	}
	old.Ready.Subscribed, old.ReadyWithin = now.Ready.Subscribed, now.ReadyWithin
	if !slices.Contains(TestedRoles(l.Target), in.ID.Role) || !reflect.DeepEqual(old, now) {
		return false
	}
	return in.isolation == nil || !slices.ContainsFunc(gone, func(server faults.Server) bool { return in.isolation.dependsOn(server, last) })
}

// dependsOn is true once a process has used a broker, where it may have left its queues. A receiver keeps nothing.
func (s *isolation) dependsOn(server faults.Server, t targets.Target) bool {
	entrance, kind, ledTo := s.entrances[server], t.Broker.Kind, isolate.LedToBroker
	if name := server.DestinationName(); name != "" {
		entrance, kind, ledTo = s.furtherEntrances[server], t.Destinations[name].Kind, string(server)
	}
	hasUsed := slices.ContainsFunc(s.attempts(), func(a isolate.Attempt) bool { return a.LedTo == ledTo })
	return hasUsed && (!brokers.Of(kind).IsFinal || entrance.IsInUse())
}

// retire ends an isolated instance, and frees its name.
func (in *Instance) retire() error {
	const timeout, interval = 10 * time.Second, 2 * time.Millisecond
	if err := errors.Join(in.Kill(), in.isolation.close()); err != nil {
		return err
	}
	s := in.isolation
	s.namespace = nil
	ctx, cancel := context.WithTimeout(in.group.ctx, timeout)
	defer cancel()
	for _, entrance := range slices.AppendSeq(slices.Collect(maps.Values(s.entrances)), maps.Values(s.furtherEntrances)) {
		for entrance.IsInUse() {
			if err := wait.Sleep(ctx, interval); err != nil {
				return err
			}
		}
		entrance.Remove()
	}
	return nil
}

// Retarget gives a suspended group the servers of the next target. The launcher then is one for that target, and its first stream is
// the result, also after an error.
func (l *Launcher) Retarget(ctx context.Context, g *Group, next targets.Target, first broker.Stream) (broker.Stream, error) {
	for _, server := range goneServers(g.late.target, next) {
		if err := l.removeDestination(ctx, g, server); err != nil {
			return first, err
		}
	}
	change := serverChange{launcher: l, group: g, last: g.late.target, next: next, onBroker: func(broker.Stream) {}}
	if err := change.addServers(ctx); err != nil {
		return first, err
	}
	if err := l.takeLateDestinations(ctx, g, first); err != nil {
		return first, err
	}
	*l = *l.For(next)
	if err := l.Stack.UseBroker(ctx, next.Broker.Kind); err != nil || l.Stack.Broker != g.late.broker.running {
		return g.late.broker.Stream, cmp.Or(err, ErrNeedsRestart)
	}
	for _, in := range g.withSpares() {
		l.updateInstance(in)
	}
	return g.late.broker.Stream, nil
}

// removeDestination leaves the other further destinations at their addresses. It does nothing for the first one, which is replaced.
func (l *Launcher) removeDestination(ctx context.Context, g *Group, server faults.Server) (err error) {
	if server == faults.Broker {
		return nil
	}
	for _, in := range g.isolated() {
		in.isolation.removeDestination(server)
	}
	without := func(list []*Destination) []*Destination {
		return slices.DeleteFunc(slices.Clone(list), func(d *Destination) bool {
			if d.Server == server {
				err = errors.Join(err, d.Stream.Drop(ctx))
			}
			return d.Server == server
		})
	}
	l.Destinations, g.late.target.Destinations = without(l.Destinations), maps.Clone(g.late.target.Destinations)
	delete(g.late.target.Destinations, server.DestinationName())
	g.late.withLock(func() { g.late.destinations = without(g.late.destinations) })
	return err
}

func (s *isolation) removeDestination(server faults.Server) {
	if entrance := s.furtherEntrances[server]; entrance != (wire.Entrance{}) {
		entrance.Remove()
		delete(s.furtherEntrances, server)
	}
	s.destinations = slices.Clone(s.destinations)
	for i, d := range s.destinations {
		if d.Name == string(server) {
			s.destinations[i] = isolate.Destination{}
		}
	}
	s.namespace.ChangeRoutes(func(r *isolate.Routes) { r.Destinations = s.destinations })
}

// takeLateDestinations makes the further ones the launcher's own, and drops the streams of the brokers that were replaced.
func (l *Launcher) takeLateDestinations(ctx context.Context, g *Group, first broker.Stream) (err error) {
	present, further := g.late.broker.running, slices.Clone(l.Destinations)
	if l.Stack.Broker != present {
		err = first.Drop(ctx)
	}
	for _, d := range g.LateDestinations() {
		if d.Server != faults.Broker {
			further = append(slices.DeleteFunc(further, func(old *Destination) bool { return old.Server == d.Server }), d)
		} else if d.running != present {
			err = errors.Join(err, d.Stream.Drop(ctx))
		}
	}
	g.late.withLock(func() { g.late.destinations = nil })
	l.Destinations = slices.SortedFunc(slices.Values(further), func(a, b *Destination) int { return cmp.Compare(a.Server, b.Server) })
	return err
}

// updateInstance takes the keys that matter only at the next start or connection.
func (l *Launcher) updateInstance(in *Instance) {
	p := l.Target.Process(in.ID.Role)
	in.mu.Lock()
	in.ReadyRule, in.ReadyTimeout, in.Spec.Secrets = p.Ready, p.StartBudget(), l.secretsWith(in.Addresses)
	if in.mu.Unlock(); in.isolation != nil {
		in.isolation.namespace.ChangeRoutes(func(r *isolate.Routes) { r.Greetings, r.Supply = l.greetings(in.Spec.Env), nil })
	}
}

// CompleteGroup adds the instances that [Launcher.RetireFor] has ended, under their new roles. It starts none.
func (l *Launcher) CompleteGroup(g *Group, countByRole map[string]int, db database.Database, stream broker.Stream) error {
	return l.addMissingInstances(g, scenario.Scenario{}, countByRole, db, stream)
}
