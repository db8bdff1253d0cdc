package faults

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Restart says when a killed instance is started again.
type Restart string

// These constants say when a killed instance restarts. The choice decides whether the new process finds the old
// process's connections still open in the database.
const (
	// Immediately restarts the instance as soon as the old process is dead. The old connections are closed in the
	// same way as the kernel closes the connections of a killed process.
	Immediately Restart = "immediately"
	// BackendsGone restarts the instance after Postgres has ended all sessions (backends) of the dead process.
	BackendsGone Restart = "when backends are gone"
	// BackendsLinger restarts the instance at once, while the servers still keep the old connections open. This
	// simulates the loss of a whole host. The old connections are closed when outboxtest ends all faults of the
	// trial.
	BackendsLinger Restart = "while backends linger"
	// Never leaves the instance dead until outboxtest ends all faults of the trial.
	Never Restart = "never"
)

const (
	// LaterMost is the maximum delay of a kill or a stop, see [Fault.Later].
	LaterMost = time.Minute
	// ForMost is the maximum value of [Fault.For], except for a cut: see [MaxCut].
	ForMost = time.Minute
)

// Then holds the options for what happens after a fault has fired.
type Then struct {
	// Restart says when a killed instance starts again. The zero value means Immediately.
	Restart Restart `yaml:"restart,omitempty" json:"restart,omitempty"`
}

// Fault describes one failure to inject: its kind, when it fires, and what happens afterwards.
type Fault struct {
	// At is the request, and the stage of that request, at which the fault fires. If At is nil, the fault fires at
	// the time in Clock.
	At *Point `json:"at,omitempty"`
	// Clock is the time from the start of the workload until the fault fires.
	Clock time.Duration `json:"clock,omitempty"`
	Do    Kind          `json:"do"`
	// On is the link or the instance that the fault acts on. If On is not set, the fault acts on the link or the
	// instance that At names.
	On   Link `json:"on,omitzero"`
	Then Then `json:"then,omitzero"`
	// Later is the time to wait before a kill, at most [LaterMost]. During the wait, the proxy holds back the
	// request that At names, so the instance sees a slow server. That request never reaches the server.
	//
	// Before a stop, the instance works on from its point. The proxies hold back its writes, publishes and
	// acknowledgements, so that the signal finds its job unfinished.
	Later time.Duration `json:"later,omitempty"`
	// For is the duration of a pause or a cut, at most [ForMost] or [MaxCut]. During a cut, the proxy closes every new
	// connection, which simulates a server outage.
	For time.Duration `json:"for,omitempty"`
	// Until is the point at which a hold fault releases its request.
	Until *Point `json:"until,omitempty"`
	// Drop lists messages on the instance's other connections that are lost when the fault fires. The proxy holds
	// back each of these messages before it reaches its receiver, and the fault then discards it.
	Drop []Point `json:"drop,omitempty"`
	// Lasts is the duration of a fault that ends with a connection or with the workload. It excludes For.
	Lasts Span `json:"lasts,omitempty"`
	// With is the error of a refusal.
	With Refusal `json:"with,omitempty"`
	// Server is the server of a restart or a failover.
	Server Server `json:"server,omitempty"`
	// By says how a restart ends the server.
	By Shutdown `json:"by,omitempty"`
	// Lagging is an option of a failover. The standby lacks everything that was committed since the segment began.
	Lagging bool `json:"lagging,omitempty"`
	// LosesSlots is an option of a failover. The standby has none of the target's replication slots.
	LosesSlots bool `json:"loses_slots,omitempty"`
	// OneConnection is an option of a hang. Only the connection of its point hangs, and the link's other connections work.
	OneConnection bool `json:"one_connection,omitempty"`
	// Replica is the host and the port of a lag, as the service dials them.
	Replica string `json:"replica,omitempty"`
	// Elapse is the time that an elapse fault lets pass.
	Elapse time.Duration `json:"elapse,omitempty"`
}

// Instance returns the instance that the fault acts on. Its index can be [Any].
func (f Fault) Instance() Instance { return f.Target().Instance }

// Points returns all points of the fault: At, Until and Drop.
func (f Fault) Points() (points []Point) {
	for _, p := range []*Point{f.At, f.Until} {
		if p != nil {
			points = append(points, *p)
		}
	}
	return append(points, f.Drop...)
}

// Keeps reports whether the proxy holds back the message that triggers the fault.
func (f Fault) Keeps() bool {
	// A stop fault holds the message back, so that the instance receives SIGTERM in the middle of a call.
	stopsAtWork := f.Do == Stop && f.On.Role == "" && f.At != nil && f.At.Moment != After
	keepsByKind := f.Do == Hold || f.Do.Traits().KeepsItsMessage
	return keepsByKind || f.Later > 0 || stopsAtWork
}

// mayComeLater reports whether the fault's kind and point allow [Fault.Later].
func (f Fault) mayComeLater() bool {
	if f.At == nil || f.On.Role != "" {
		return false
	}
	moment, hasDelay := map[Kind]Moment{Kill: Before, Stop: After}[f.Do]
	return hasDelay && f.At.Moment == moment
}

// Target returns the link that the fault acts on. Its Server is empty when the fault names only an instance.
func (f Fault) Target() Link {
	if f.On.Role != "" {
		return f.On
	}
	if f.At != nil {
		return f.At.Link
	}
	return Link{}
}

// String returns the fault on one line, such as: kill at relay.0/postgres "update outbox" #1 unanswered.
func (f Fault) String() string {
	var b strings.Builder
	b.WriteString(f.Action())
	if f.At != nil {
		b.WriteString(" at " + f.At.String())
	} else if !f.IsDuringPrevious() {
		b.WriteString(" at clock " + f.Clock.String())
	}
	for i, p := range f.Drop {
		if i == 0 {
			b.WriteString(", dropping ")
		} else {
			b.WriteString(" and ")
		}
		b.WriteString(p.Exchange())
	}
	if f.Until != nil {
		b.WriteString(" until " + f.Until.String())
	}
	if f.Later != 0 {
		b.WriteString(", later by " + f.Later.String())
	}
	if f.With != "" {
		b.WriteString(", with " + string(f.With))
	}
	if f.By != "" {
		b.WriteString(", by " + string(f.By))
	}
	if f.Lagging {
		b.WriteString(", lagging")
	}
	if f.LosesSlots {
		b.WriteString(", losing slots")
	}
	if f.OneConnection {
		b.WriteString(", one connection")
	}
	if duration := f.DurationText(); duration != "" {
		b.WriteString(", for " + duration)
	}
	if f.Then.Restart != "" && f.Then.Restart != Immediately {
		b.WriteString(", restart " + string(f.Then.Restart))
	}
	return b.String()
}

func (f Fault) targetText() string {
	if f.On.Server == "" {
		return f.On.Instance.String()
	}
	return f.On.String()
}

// Validate returns every reason why the fault cannot be injected as written. A parameter that does not apply to
// the fault's kind is an error.
func (f Fault) Validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	traits := f.Do.Traits()
	if f.Do == "" {
		bad("a fault needs do, such as do: kill")
	} else if err := f.Do.Validate(); err != nil {
		bad("do: %w", err)
	}
	if f.At == nil {
		if f.Clock < 0 {
			bad("at: clock %v is before the workload begins", f.Clock)
		}
		if f.On.Role == "" && traits.ActsOn != AServer && f.Do != Refuse {
			bad("%s at a time on the clock must name its target: kill relay.0, or cut relay.0/broker", f.Do)
		}
	}
	if traits.ActsOn == ALink && f.Do != Hold && f.On.Role != "" && f.On.Server == "" {
		bad("%s %s names no server: use %s/postgres or %s/broker", f.Do, f.On.Instance, f.On.Instance, f.On.Instance)
	}
	if f.Do == Hold {
		if f.At == nil || f.At.Moment != Before {
			bad("hold keeps a request back, so its point has the moment before")
		}
		if f.Until == nil {
			bad("hold needs until: POINT")
		}
	} else if f.Until != nil {
		bad("until belongs to hold, not to %s", f.Do)
	}
	switch {
	case f.Later == 0:
	case !f.mayComeLater():
		bad("later belongs to the kill of an instance at its own point, with the moment before, or to its stop, with the moment after")
	case f.Later < 0 || f.Later > LaterMost:
		bad("later: %v is not between 0s and %v", f.Later, LaterMost)
	}
	switch {
	case f.For == 0 && f.Lasts == "" && traits.For == Required:
		bad("%s needs for: a time that is longer than a lease, such as 5s (on one line: \", for 5s\")", f.Do)
	case f.For == 0:
	case traits.For == Forbidden:
		bad("for belongs to %s, not to %s", formatKindNames("and", func(t Traits) bool { return t.For != Forbidden }), f.Do)
	case f.For < 0 || f.For > f.longestDuration():
		bad("for: %v is not between 0s and %v", f.For, f.longestDuration())
	}
	if f.Then.Restart != "" {
		if f.Do != Kill {
			bad("then.restart belongs to kill, not to %s", f.Do)
		}
		switch f.Then.Restart {
		case Immediately, BackendsGone, BackendsLinger, Never:
		default:
			bad("then.restart %q: use %q, %q, %q or %q", f.Then.Restart, Immediately, BackendsGone, BackendsLinger, Never)
		}
	}
	for _, p := range f.Drop {
		if !traits.BreaksConnections {
			bad("drop belongs to %s, not to %s", formatKindNames("and", func(t Traits) bool { return t.BreaksConnections }), f.Do)
		}
		if p.Link.Role != f.Instance().Role {
			bad("drop %s: only messages of the faulted instance %s can be dropped with it", p, f.Instance())
		}
	}
	return errors.Join(append(errs, f.validateRefusal(), f.validateServerOptions(), f.validateSpan(), f.validateOneConnection(), f.validateOwnPoint())...)
}
