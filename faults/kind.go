package faults

import (
	"fmt"
	"slices"
	"strings"
)

// Kind is the type of a fault, such as kill or cut.
type Kind string

// These are the kinds of fault that outboxtest can inject.
const (
	// Kill sends SIGKILL to an instance's process group.
	Kill Kind = "kill"
	// Cut closes every connection of a link. The link accepts new connections at once, or after [Fault.For].
	Cut Kind = "cut"
	// Hang blocks all traffic on a link until outboxtest ends the fault. It closes no connection.
	Hang Kind = "hang"
	// Hold delays one request at the proxy until the trial reaches the point in [Fault.Until].
	Hold Kind = "hold"
	// Silence drops all traffic on the open connections of a link and does not tell the client. New connections work.
	Silence Kind = "silence"
	// Pause freezes an instance with SIGSTOP, and resumes it after [Fault.For].
	Pause Kind = "pause"
	// Stop ends an instance as a deployment does: with SIGTERM, and with SIGKILL if the instance does not exit in time.
	Stop Kind = "stop"
	// KillChild sends SIGKILL only to the forked worker that has the connection of the fault's point. Its master lives on.
	KillChild Kind = "kill-child"
	// HangUp closes the client's connection to the app, which may cancel the request.
	HangUp Kind = "hangup"
	// Lag makes the database at [Fault.Replica] show the state from before the request, for [Fault.For].
	Lag Kind = "lag"
	// Refuse makes the server answer a request with the error in [Fault.With].
	Refuse Kind = "refuse"
	// RestartServer ends the server in [Fault.Server], and starts it again on the same data.
	RestartServer Kind = "restart"
	// Failover promotes a standby of PostgreSQL. Open connections stay on the old primary, which becomes read-only.
	Failover Kind = "failover"
	// Elapse lets the time in [Fault.Elapse] pass in the database.
	Elapse Kind = "elapse"
)

// Traits are the properties of one kind of fault. Code should check a trait instead of listing kinds. A new kind
// then needs only a new row in the table of traits.
type Traits struct {
	Kind Kind
	// About describes the kind in one line, for the manual.
	About  string
	ActsOn Subject
	Ends   Ending
	// For says whether the fault has a duration, [Fault.For].
	For Parameter
	// BreaksConnections is true if the fault closes connections. Only such a fault can drop messages that are in
	// transit.
	BreaksConnections bool
	// EndsProcess is true when the instance's process exits because of the fault.
	EndsProcess bool
	// InterruptsServer is true if no instance can rely on its connections to the fault's server afterwards.
	InterruptsServer bool
	// OnlyReorders is true when the fault does no damage and only changes the order of messages.
	OnlyReorders bool
	// NeedsRefusal is true if the server answers the fault's own request, with the error in [Fault.With].
	NeedsRefusal bool
	// KeepsItsMessage is true if the message of the fault's own point waits at the proxy until the fault has had its effect.
	KeepsItsMessage bool
	// Slow is true if a trial with this kind of fault always takes seconds to run.
	Slow bool
	// Default is true if outboxtest injects this kind of fault when the user does not choose any kinds.
	Default bool
	// Random is true when random scenarios may contain the fault.
	Random bool
}

// Subject is what a fault acts on.
type Subject uint8

// A fault acts on a link, a process or a server.
const (
	ALink    Subject = iota + 1 // the connections between one instance and one server
	AProcess                    // the process of one instance
	AServer                     // PostgreSQL or the broker, for all instances
)

// Ending says which event ends the effect of a fault.
type Ending uint8

// These are the events that can end a fault.
const (
	WhenHealed  Ending = iota // outboxtest ends the fault
	AtRestart                 // the instance runs again
	AtReconnect               // the client opens a new connection
	AtRelease                 // the trial reaches the point in [Fault.Until]
)

// Parameter says whether a fault's parameter, such as its duration, is forbidden, optional or required.
type Parameter uint8

// A kind of fault can forbid, allow or require a parameter.
const (
	Forbidden Parameter = iota
	Optional
	Required
)

// allTraits returns the traits of every kind of fault, in the order of the manual.
func allTraits() []Traits {
	return []Traits{
		{Kind: Kill, ActsOn: AProcess, Ends: AtRestart, EndsProcess: true, BreaksConnections: true, Default: true, Random: true,
			About: "The instance gets SIGKILL. Its messages that are still on their way are dropped"},
		{Kind: Cut, ActsOn: ALink, Ends: AtReconnect, For: Optional, BreaksConnections: true, Default: true, Random: true,
			About: "Every connection of the link is closed. New connections are accepted at once"},
		{Kind: Hang, ActsOn: ALink, Random: true,
			About: "The link carries no traffic until the fault is healed. No connection is closed"},
		{Kind: Hold, ActsOn: ALink, Ends: AtRelease, OnlyReorders: true, Default: true,
			About: "One request waits at the proxy until another point has passed"},
		{Kind: Silence, ActsOn: ALink, Slow: true, Default: true,
			About: "The open connections of the link stop carrying traffic. New connections work"},
		{Kind: Pause, ActsOn: AProcess, For: Required, Slow: true, Default: true,
			About: "The instance gets SIGSTOP, and SIGCONT when its leases have expired"},
		{Kind: Stop, ActsOn: AProcess, EndsProcess: true, Slow: true, Default: true,
			About: "The instance gets SIGTERM, and SIGKILL if it does not exit in time"},
		{Kind: KillChild, ActsOn: AProcess, KeepsItsMessage: true, Default: true,
			About: "The forked worker that has the connection gets SIGKILL, and its master lives on. The message is dropped"},
		{Kind: HangUp, ActsOn: AProcess, KeepsItsMessage: true, Default: true,
			About: "The client of the app closes its connection. The message waits until the app has noticed that"},
		{Kind: Lag, ActsOn: AProcess, KeepsItsMessage: true, For: Required, Default: true,
			About: "A second address of the database shows the rows from before the request, as a replica that lags"},
		{Kind: Refuse, ActsOn: ALink, For: Optional, NeedsRefusal: true, Default: true, Random: true,
			About: "The server answers the request with an error of its own: once, for a time, or for the life of the connection"},
		{Kind: RestartServer, ActsOn: AServer, For: Optional, InterruptsServer: true, Slow: true,
			About: "PostgreSQL or the broker shuts down in order, or gets SIGKILL, and starts again on the same data"},
		{Kind: Failover, ActsOn: AServer, InterruptsServer: true, Slow: true,
			About: "A standby of PostgreSQL is promoted. Open connections stay on the old primary, which is read-only"},
		{Kind: Elapse, ActsOn: AServer,
			About: "Time passes in the database, at a point or during the fault before it"},
	}
}

// Traits returns the traits of the kind, or the zero value for an unknown kind.
func (k Kind) Traits() Traits {
	for _, t := range allTraits() {
		if t.Kind == k {
			return t
		}
	}
	return Traits{}
}

// KindsWhere lists the kinds whose traits meet a condition, in the order of the manual.
func KindsWhere(condition func(Traits) bool) (kinds []Kind) {
	for _, t := range allTraits() {
		if condition(t) {
			kinds = append(kinds, t.Kind)
		}
	}
	return kinds
}

// Kinds lists every kind of fault with one line about it, in the order of the manual.
func Kinds() (kinds []struct {
	Kind  Kind
	About string
}) {
	all := allTraits()
	kinds = slices.Grow(kinds, len(all))[:len(all)]
	for i, t := range all {
		kinds[i].Kind, kinds[i].About = t.Kind, t.About
	}
	return kinds
}

// OnProcess reports whether the fault acts on an instance's process, and not on one of its links.
func (k Kind) OnProcess() bool { return k.Traits().ActsOn == AProcess }

// Validate returns an error for an unknown kind. The error lists the known kinds.
func (k Kind) Validate() error {
	if k != "" && k.Traits().Kind == k {
		return nil
	}
	return fmt.Errorf("%q is not a fault: use %s", k, formatKindNames("or", func(Traits) bool { return true }))
}

// formatKindNames formats the kinds that meet a condition as text for an error message, such as "kill, cut or hang".
func formatKindNames(conjunction string, condition func(Traits) bool) string {
	var names []string
	for _, k := range KindsWhere(condition) {
		names = append(names, string(k))
	}
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last]
}
