package plan

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Options say which cells the user wants, and what the planner must know about the target.
type Options struct {
	// RoutesForRelays are the routes that also get the faults of their relay, and those of their handlers.
	RoutesForRelays []string
	// RoutesForHandlers are the others with a handler of their own, which gets its outages and its SIGTERM.
	RoutesForHandlers []string
	RouteByName       map[string]RouteShape
	// Quick replaces the cells of the whole sweep with those of the quick plan.
	Quick bool
	// Faults are the kinds of fault; nil means [DefaultFaults].
	Faults []faults.Kind
	// PointFilter selects the cells whose point contains this text. A text that names one replica, such as
	// relay.0, also selects the points that match any replica (relay.*).
	PointFilter string
	// FailedBefore are the faults that have shown a bug in an earlier run. They change only the order of the cells.
	FailedBefore []faults.Fault
	// HasSingleOrder is true if the stepwise run places only one order. A failed order may leave bad state in the
	// app's memory, which only the next order reveals. If the stepwise run has no second order, only the other
	// recorded runs can reveal that state.
	HasSingleOrder bool
	// Broker is the kind of the run's broker, which decides how a publish can be refused.
	Broker brokers.Kind
	// AutoCommitInterval is how often the broker's clients acknowledge messages automatically; 0 if they never do.
	AutoCommitInterval time.Duration
	// LeaseByRole is a map from a role to its lease time. The lease time is how long one instance may block the
	// other instances from taking over its work.
	LeaseByRole map[string]time.Duration
	// OmitsAlikeCells leaves out the cells that only an unusual program tells apart from others, such as the same step of a third order.
	OmitsAlikeCells bool
	// HarnessWritesOrders is true if the harness itself writes the orders, using SQL from the manifest.
	HarnessWritesOrders bool
	// HasOwnConsumer is false if the harness's own consumer stands in.
	HasOwnConsumer bool
	// CannotSilence is true if the machine cannot make a connection silent. The cells of that fault are then omitted.
	CannotSilence bool
	// IncludeOmitted makes the planner also create the cells that it normally omits. The tests use this option to
	// check that omitting them is safe.
	IncludeOmitted bool
}

// DefaultFaults returns the kinds of fault that a sweep injects when the user names none.
func DefaultFaults() []faults.Kind {
	return faults.KindsWhere(func(t faults.Traits) bool { return t.Default })
}

func (o Options) wantsFaultKind(k faults.Kind) bool {
	return slices.Contains(o.Faults, k) || o.Faults == nil && k.Traits().Default
}

// wantsPoint reports whether [Options.PointFilter] selects the fault.
func (o Options) wantsPoint(f faults.Fault) bool {
	if o.PointFilter == "" {
		return true
	}
	text := f.At.String()
	if f.On.Role != "" { // the fault hits the link f.On, and f.At only says when the fault fires
		text = f.On.String()
	}
	filter := strings.Replace(o.PointFilter, "/"+faults.DatabaseAlias, "/"+string(faults.Postgres), 1)
	return strings.Contains(text, filter) || f.At.Link.Index == faults.Any && strings.Contains(text, withAnyReplica(filter))
}

// withAnyReplica turns a text such as relay.0/broker into relay.*/broker.
func withAnyReplica(point string) string {
	instance, rest, hasServer := strings.Cut(point, "/")
	dot := strings.LastIndexByte(instance, '.')
	if _, err := strconv.Atoi(instance[dot+1:]); !hasServer || dot < 0 || err != nil {
		return point
	}
	return instance[:dot] + ".*/" + rest
}
