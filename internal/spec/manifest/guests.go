package manifest

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file is about a consumer with the key in, which has no process of its own.

// ProcessKey returns the role in the names of the instances that run the program.
func (c ConsumerProgram) ProcessKey() string { return cmp.Or(c.In, c.Key) }

// StartedConsumers returns those of [ConsumersOf] that are processes.
func StartedConsumers(m Manifest) []ConsumerProgram {
	return slices.DeleteFunc(ConsumersOf(m), func(c ConsumerProgram) bool { return c.In != "" })
}

// ConsumerIn returns the consumer that runs in the process of the app or of the relay. It is zero if there is none.
func ConsumerIn(m Manifest, role string) ConsumerProgram {
	for _, c := range ConsumersOf(m) {
		if c.In == role {
			return c
		}
	}
	return ConsumerProgram{}
}

// GuestIn returns the name that a route gives to the consumer in a host, which no manifest has to list.
func GuestIn(host faults.Role) faults.Role { return faults.ConsumerNamed("in-" + string(host)) }

// PossibleHosts returns the roles whose processes may be consumers too.
func PossibleHosts(t Target) []faults.Role {
	t.Consumer, t.Consumers = nil, nil
	return lists.Keep([]faults.Role{faults.App, faults.Relay}, func(host faults.Role) bool {
		return whyNoHost(t, ConsumerProgram{Consumer: Consumer{In: string(host)}}) == ""
	})
}

// WithGuestIn adds the consumer [GuestIn] to a result of [WithoutOrders].
func WithGuestIn(t Target, host faults.Role) Target {
	consumers := map[string]Consumer{"in-" + string(host): {In: string(host), Process: Process{Ready: Ready{Subscribed: true}}}}
	maps.Copy(consumers, t.Consumers)
	t.Consumers = consumers
	return t
}

// whyNoHost returns "" if the consumer can run in the process that its key in names.
func whyNoHost(t Target, c ConsumerProgram) string {
	switch first := ConsumerIn(t.Manifest, c.In); {
	case c.In != RoleApp && c.In != RoleRelay:
		return "write app or relay, whichever process subscribes to the events"
	case t.CallsConsumer():
		return "this consumer is called by HTTP, so it needs a process of its own; write start"
	case first.Key != c.Key:
		return first.Key + " runs there too, and the traffic cannot tell the two apart; list all effects under one of them"
	case c.In == RoleApp && len(t.App.SQL) > 0:
		return "with app.sql, the app is no process of yours; write relay, or start"
	case c.In == RoleApp:
		return ""
	case t.Relay.InApp:
		return "the relay has no process of its own; write app"
	case t.Relay.Every > 0, t.Relay.Debezium.IsSet():
		return "a scheduled relay or Debezium cannot be tested as a consumer; write start"
	}
	return ""
}

func checkHost(t Target, c ConsumerProgram, f *problemList) {
	if why := whyNoHost(t, c); why != "" {
		f.add(c.Key+".in", "%s", why)
		return
	}
	allowed := Process{Replicas: min(c.Replicas, 1), Ready: Ready{Subscribed: c.Ready.Subscribed}, ReadyWithin: max(c.ReadyWithin, 0)}
	if !reflect.DeepEqual(c.Process, allowed) || c.Database != nil || t.Go[c.Key] != nil {
		f.add(c.Key, "this consumer has the process and the database of the %s; of their keys, keep only ready: subscribed and ready-within", c.In)
	}
	publishes := c.In == RoleRelay || t.Relay.InApp
	for _, name := range DestinationNames(t.Manifest) {
		if publishes && FootprintOf(c.Consumer).Calls(name) && GetsEvents(t.Manifest, name) {
			f.add(c.Key+".effects", "the %s also sends events to %s, and the traffic cannot tell them from calls; leave out this call or those events", c.In, name)
		}
	}
}
