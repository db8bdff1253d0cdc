package faults

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"
)

// Span is a duration of a fault that the trial decides, and not the clock.
type Span string

// These constants are the values of [Fault.Lasts].
const (
	// TheConnection makes a refusal last until the client closes the refused connection. Other connections work.
	TheConnection Span = "the connection"
	// TheWorkload makes an outage or a downtime last until the app has answered the segment's last order.
	TheWorkload Span = "the workload"
	// TheFirstRetries is the short outage. A cut lasts for thirty delivery deadlines, but at least [MinShortOutage] and at most
	// a minute. That holds on both clocks.
	TheFirstRetries Span = "the first retries"
	// TheRetries is the long outage. A cut lasts for [MaxOutageForRetries]. If the clock does not skip, it ends as [TheFirstRetries] does.
	TheRetries Span = "the retries"
)

// AwaitsRetries reports whether the fault is an outage that is meant to outlast the sender's retries.
func (s Span) AwaitsRetries() bool { return s == TheFirstRetries || s == TheRetries }

// Shutdown says how a server ends before it restarts. The zero value is an orderly shutdown.
type Shutdown string

// SIGKILL ends a server without any notice to its clients.
const SIGKILL Shutdown = "SIGKILL"

// MaxElapse is the maximum value of [Fault.Elapse].
const MaxElapse = 10 * 365 * 24 * time.Hour

// MinOutageForWorkload is the least time for which a cut or a server's restart lasts if it lasts for [TheWorkload]. It outlasts
// a first attempt that waits five seconds for an answer, and the ten seconds after which a replication client, by default,
// confirms its WAL position.
const MinOutageForWorkload = 11 * time.Second

// MinShortOutage outlasts twenty attempts that are a second apart.
const MinShortOutage = 25 * time.Second

// MinLongOutage outlasts a retry policy that counts minutes, and not attempts.
const MinLongOutage = 10 * time.Minute

// MaxCut is the maximum value of [Fault.For] for a cut.
const MaxCut = time.Hour

func (f Fault) longestDuration() time.Duration {
	if f.Do == Cut {
		return MaxCut
	}
	return ForMost
}

// MaxOutageForRetries is how long a cut lasts for [TheRetries].
const MaxOutageForRetries = 40 * time.Minute

// HasDowntime reports whether the fault can last long enough for an elapse to happen during it.
func (f Fault) HasDowntime() bool {
	hasDuration := f.For > 0 || f.Lasts == TheWorkload || f.Lasts.AwaitsRetries()
	isPlainKill := f.Do == Kill && f.Then.Restart == "" && f.Later == 0
	return hasDuration || isPlainKill || f.Do == RestartServer
}

// ActsOnServer returns the server that a restart, a failover or an elapse acts on. It is empty for other kinds.
func (f Fault) ActsOnServer() Server {
	if f.Do == Elapse {
		return Postgres
	}
	return f.Server
}

// IsDuringPrevious reports whether the fault has no trigger of its own, and happens during the fault before it.
// That fault does not end until this one is complete.
func (f Fault) IsDuringPrevious() bool { return f.Do == Elapse && f.At == nil }

// Action returns the fault's kind with its object, such as "kill relay.0", "restart broker" or "elapse 10m0s".
func (f Fault) Action() string {
	switch {
	case f.Elapse != 0:
		return fmt.Sprintf("%s %v", f.Do, f.Elapse)
	case f.Server != "":
		return fmt.Sprintf("%s %s", f.Do, f.Server)
	case f.Replica != "":
		return fmt.Sprintf("%s %s", f.Do, f.Replica)
	case f.On.Role != "":
		return fmt.Sprintf("%s %s", f.Do, f.targetText())
	}
	return string(f.Do)
}

// ParseAction reads what [Fault.Action] writes. The other fields of the result are empty.
func ParseAction(text string) (Fault, error) {
	do, object, _ := strings.Cut(strings.TrimSpace(text), " ")
	f := Fault{Do: Kind(do)}
	if object = strings.TrimSpace(object); object == "" {
		return f, nil
	}
	return f, f.setObject(object)
}

func (f *Fault) setObject(object string) (err error) {
	switch {
	case f.Do == Elapse:
		if f.Elapse, err = time.ParseDuration(object); err != nil {
			return fmt.Errorf("%q is not a time: want elapse 10m, or elapse 168h for a week", object)
		}
	case f.Do == Lag:
		f.Replica = object
	case f.Do.Traits().ActsOn == AServer:
		if f.Server = ServerNamed(object); f.Server != Postgres && f.Server != Broker {
			return fmt.Errorf("%q is not a server: use postgres or broker", object)
		}
	default:
		f.On, err = parseInstanceOrLink(object)
	}
	return err
}

// SetDuration reads the value of the option "for": a time, or a [Span].
func (f *Fault) SetDuration(text string) (err error) {
	if span := Span(text); span == TheConnection || span == TheWorkload || span.AwaitsRetries() {
		f.Lasts = span
	} else if f.For, err = time.ParseDuration(text); err != nil {
		return fmt.Errorf("%q is not a time: want 8s, %s, %s, %s or %s", text, TheConnection, TheFirstRetries, TheRetries, TheWorkload)
	}
	return nil
}

// DurationText returns what [Fault.SetDuration] reads. It is empty for a fault without a duration.
func (f Fault) DurationText() string {
	if f.For != 0 {
		return f.For.String()
	}
	return string(f.Lasts)
}

// validateServerOptions checks the options of the faults that act on a server.
func (f Fault) validateServerOptions() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	switch {
	case f.Do == RestartServer && f.Server != Postgres && f.Server != Broker:
		bad("restart names no server: use restart postgres or restart broker")
	case f.Do == Failover && f.Server != Postgres:
		bad("only PostgreSQL can fail over: use failover postgres")
	case f.Do != RestartServer && f.Do != Failover && f.Server != "":
		bad("%s does not act on a server: leave %s out", f.Do, f.Server)
	case f.Do.Traits().ActsOn == AServer && f.On.Role != "":
		bad("%s acts on a server: leave %s out", f.Do, f.targetText())
	}
	if f.By != "" && (f.Do != RestartServer || f.By != SIGKILL) {
		bad("by belongs to restart, and its only value is %s", SIGKILL)
	}
	if (f.Lagging || f.LosesSlots) && f.Do != Failover {
		bad("a lagging standby and lost slots belong to failover, not to %s", f.Do)
	}
	switch {
	case f.Do != Elapse && f.Elapse != 0:
		bad("a time that passes belongs to elapse, not to %s", f.Do)
	case f.Do == Elapse && (f.Elapse < time.Second || f.Elapse > MaxElapse):
		bad("elapse needs a time from 1s to ten years, such as elapse 10m")
	case f.Do == Elapse && f.Clock != 0:
		bad("elapse happens at a point, or during the fault before it: leave the clock out")
	}
	return errors.Join(errs...)
}

func (f Fault) validateRefusal() error {
	switch {
	case f.Do != Refuse && f.With != "":
		return fmt.Errorf("with belongs to refuse, not to %s", f.Do)
	case f.Do != Refuse:
	case f.On.Role != "" || f.At == nil || f.At.Moment != Before:
		return errors.New("refuse answers the request of its own point, so it needs a point with the moment before, and names no other link")
	case f.With == "":
		return errors.New("refuse needs with: an SQLSTATE such as 40001, MySQL's error number such as 1213, or a broker's error such as nack (on one line: \", with 40001\")")
	case f.At.Link.Server == Postgres && !f.With.IsDatabaseError():
		return fmt.Errorf("with: %q is not the SQLSTATE of an error: want five digits or capital letters, such as 40P01, or on MySQL an error number, such as 1213", f.With)
	case !refusalNamePattern.MatchString(string(f.With)):
		return fmt.Errorf("with: %q is not the name of a broker's error, such as nack", f.With)
	}
	return nil
}

func (f Fault) validateOneConnection() error {
	switch {
	case !f.OneConnection:
	case f.Do != Hang:
		return fmt.Errorf("one connection belongs to hang, not to %s", f.Do)
	case f.At == nil || f.On.Role != "":
		return errors.New("a hang of one connection hits the connection of its own point, so it needs a point, and names no other link")
	}
	return nil
}

func (f Fault) validateOwnPoint() error {
	_, _, notAddress := net.SplitHostPort(f.Replica)
	switch {
	case f.Do == Lag && notAddress != nil:
		return errors.New("lag needs the address at which the service dials its replica, such as lag localhost:5433")
	case f.Do != Lag && f.Replica != "":
		return fmt.Errorf("a replica belongs to lag, not to %s", f.Do)
	case !f.Do.Traits().KeepsItsMessage:
	case f.At == nil || f.On.Role != "" || f.At.Moment == After:
		return fmt.Errorf("%s keeps back the message of its own point, so it needs a point with the moment before or unanswered, and names no instance", f.Do)
	case f.Do == HangUp && !f.At.Link.Is(App):
		return errors.New("only the app has a client that can hang up: use a point of the app")
	}
	return nil
}

func (f Fault) validateSpan() error {
	switch {
	case f.Lasts == "":
	case f.For != 0:
		return fmt.Errorf("for is either a time or %s", f.Lasts)
	case f.Lasts == TheConnection && f.Do == Refuse, f.Lasts.AwaitsRetries() && f.Do == Cut:
	case f.Lasts == TheWorkload && (f.Do == Cut || f.Do == Hang || f.Do == Pause || f.Do == RestartServer || f.Do == Kill && f.Then.Restart == ""):
	default:
		return fmt.Errorf("for: %q does not fit this %s: %s belongs to refuse, %s to cut, and %s to cut, hang, pause, restart, and a kill without then.restart",
			f.Lasts, f.Do, TheConnection, TheRetries, TheWorkload)
	}
	return nil
}
