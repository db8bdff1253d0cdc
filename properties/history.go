package properties

import (
	"io"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// Version is the version of the history format. [Read] refuses a file of another version.
const Version = history.Version

// A history is a list of events. The page docs/reference/history.md describes the file, and the source of each type explains
// its fields.
type (
	Event            = history.Event       // one line of a history
	Kind             = history.Kind        // says which part of an Event is filled in
	Trial            = history.Trial       // what was planned, and what the target claims
	Promise          = history.Promise     // the delivery deadline, as a number of polls and as a duration
	Waits            = history.Waits       // the settings that decided how long a trial waited
	Baseline         = history.Baseline    // the results of the same workload without faults
	Call             = history.Call        // a request to the app
	Operation        = history.Operation   // what a call does to its order, in a trial with operations
	Ordering         = history.Ordering    // which of two events of one call commits first
	Answer           = history.Answer      // the result of a request to the app
	Outcome          = history.Outcome     // ok, failed or unknown
	Wire             = history.Wire        // what a proxy forwarded, held or dropped on a link
	Carried          = history.Carried     // an outbox event that a proxy saw in a message
	Destination      = brokers.Kind        // the kind of a destination at which messages end
	NamedDestination = history.Destination // one of several destinations
	Source           = history.Source      // where the events for such a destination come from
	JobLibrary       = history.JobLibrary  // a library for job queues that the traffic has shown
	LearnedHop       = history.LearnedHop  // what a fault-free trial has shown of a relay or a consumer
	HopKind          = history.HopKind     // what such a hop does
	DatabaseKind     = databases.Kind      // the kind of the trial's database
	Answers          = brokers.Answers     // the ways in which a broker can answer a publish
	Batch            = history.Batch       // messages that a broker confirms together
	Process          = history.Process     // the start, readiness or end of a process
	Fault            = history.Fault       // what happened to a planned fault
	Ledger           = history.Ledger      // a snapshot of one ledger, such as the broker's log
	Row              = history.Row         // a committed order
	Message          = history.Message     // an event of the broker's log
	Effect           = history.Effect      // how often a consumer applied an event
	State            = history.State       // how the results of the two state queries compare
	StateRows        = history.StateRows   // the result of one state query
	Backlog          = history.Backlog     // what the broker still holds for a consumer
	Slot             = history.Slot        // a replication slot
	Resent           = history.Resent      // what the copies of a route's request have done
	KeyKind          = history.KeyKind     // what shows that two requests are the same
	Restart          = history.Restart     // what a server had lost when it came back from a restart
	Loss             = loss.Loss           // one thing that a server has lost
	LossReport       = loss.Report         // all that a server has lost
	LossKind         = loss.Kind           // the kind of thing that a server has lost
	Holder           = history.Holder      // an open transaction that may force a slot to keep WAL
	Commit           = history.Commit      // a transaction that committed
	Changed          = history.Changed     // a row that a transaction changed
	Skip             = history.Skip        // planned orders that the harness gave up on
	Stall            = history.Stall       // a period in which the harness did not run
	ClockSkip        = history.ClockSkip
	Probe            = history.Probe         // an experiment that shows why an event or an effect is missing
	RealWait         = history.RealWait      // a wait in real time before the first probe
	UnmovedTime      = history.UnmovedTime   // a time in a row that a probe could not move
	ServiceTimers    = history.ServiceTimers // when the keys of a side service expire
	ProbeKind        = history.ProbeKind     // time, order or restart
	ControlStop      = history.ControlStop   // a moment at which the right result of a query is known
	Decision         = history.Decision      // the point of a history at which the harness decided something
	Delivery         = history.Delivery      // lost, stuck, stalled or late
	Drain            = history.Drain         // how the wait for the outbox ended
	Basis            = history.Basis         // the reason why the wait for the outbox ended
)

// These types describe the manifest's alarm and its readings.
type (
	Alarm         = history.Alarm         // the alarm's time and its rules
	AlarmRule     = history.AlarmRule     // a query, a health check, or a metric with its threshold
	AlarmSource   = history.AlarmSource   // sql, health or metric
	AlarmReading  = history.AlarmReading  // one reading of all rules
	AlarmOccasion = history.AlarmOccasion // why the harness reads the alarm
	AlarmResult   = history.AlarmResult   // what a reading shows of one rule
	AlarmState    = history.AlarmState    // silent, holds, absent, unanswered or failed
	AlarmForecast = history.AlarmForecast // when the alarm's queries will fire
)

// These types describe the outbox rows in the reading of the commits.
type (
	Mismatch = history.Mismatch // a key under which an event and its outbox row differ

	UnequalCopies = history.UnequalCopies // an event whose messages differ, and whose id only names its order
	StoredID      = history.StoredID      // an id from one such message in a row of the database
	Alteration    = history.Alteration    // rounded, shifted or other
	RowEnd        = history.RowEnd        // what had become of an outbox row by the end
	AppCall       = history.AppCall       // a call of a consumer to the app
	DeadLetter    = history.DeadLetter    // an event in a dead-letter queue
)

// These constants are the kinds of events in a history.
const (
	KindTrial      = history.KindTrial
	KindCall       = history.KindCall
	KindAnswer     = history.KindAnswer
	KindAppCall    = history.KindAppCall
	KindWire       = history.KindWire
	KindProcess    = history.KindProcess
	KindFault      = history.KindFault
	KindLedger     = history.KindLedger
	KindSegment    = history.KindSegment
	KindRelaysHeld = history.KindRelaysHeld
	KindSkip       = history.KindSkip
	KindStall      = history.KindStall
	KindClock      = history.KindClock
	KindRedelivery = history.KindRedelivery
	KindProbe      = history.KindProbe
	KindRun        = history.KindRun
	KindAlarm      = history.KindAlarm
	KindDrain      = history.KindDrain
	KindQuiesced   = history.KindQuiesced
	KindProblem    = history.KindProblem
	KindEnd        = history.KindEnd
)

// These constants are the possible outcomes of a call to the app.
const (
	OK      = history.OK
	Failed  = history.Failed
	Unknown = history.Unknown
)

// These constants are the probes, in the order in which the harness tries them.
const (
	ProbeTime    = history.ProbeTime
	ProbeOrder   = history.ProbeOrder
	ProbeRestart = history.ProbeRestart
)

// These constants are the outcomes of an event or an effect that did not come in time.
const (
	Lost    = history.Lost    // newer ones passed it, or nothing is pending and no probe brought it
	Stuck   = history.Stuck   // it is still pending, nothing goes out, and no probe brought it
	Stalled = history.Stalled // it came only with the next order, or after a restart
	Late    = history.Late    // it came when the time in its row had passed
)

// These constants are the values of a [Ledger]'s Name field.
const (
	LedgerCommitted    = history.LedgerCommitted
	LedgerLog          = history.LedgerLog
	LedgerApplied      = history.LedgerApplied
	LedgerState        = history.LedgerState
	LedgerPending      = history.LedgerPending
	LedgerBroker       = history.LedgerBroker
	LedgerBackends     = history.LedgerBackends
	LedgerSlots        = history.LedgerSlots
	LedgerTransactions = history.LedgerTransactions
	LedgerUndone       = history.LedgerUndone
	LedgerCommits      = history.LedgerCommits
	LedgerDeadLetters  = history.LedgerDeadLetters
	LedgerGivenUp      = history.LedgerGivenUp
	LedgerResent       = history.LedgerResent
	LedgerRestart      = history.LedgerRestart
	LedgerOverlooked   = history.LedgerOverlooked
	LedgerControl      = history.LedgerControl
)

// These constants are the values of a [Wire]'s What field.
const (
	WireOpen     = history.WireOpen
	WireClose    = history.WireClose
	WireRequest  = history.WireRequest
	WireReply    = history.WireReply
	WireOneWay   = history.WireOneWay
	WirePush     = history.WirePush
	WireHeld     = history.WireHeld
	WireReleased = history.WireReleased
	WireDropped  = history.WireDropped
	WireAnswered = history.WireAnswered
	WireOpaque   = history.WireOpaque
)

// These constants are the reasons why a [Drain] can end, from the strongest evidence to no evidence.
const (
	BasisComplete    = history.BasisComplete
	BasisPendingZero = history.BasisPendingZero
	BasisPromise     = history.BasisPromise
	BasisNone        = history.BasisNone
)

// MaxLine is the length of the longest line of a history, in bytes, without its newline.
const MaxLine = history.MaxLine

// Read reads a history with one JSON object on each line. It does not close r.
//
// Read is strict. It rejects an unknown key, another format version, a gap in the sequence numbers, an event
// without its payload, and a line longer than [MaxLine]. The error gives the line number and says how to fix the
// problem. Read accepts a history that has no end event, but [Judge] gives such a history the verdict unknown.
func Read(r io.Reader) ([]Event, error) { return history.Read(r) }

// Write writes a history in the format that [Read] reads. It returns an error if Read would reject an event, or if
// writing to w fails. After an error, w may contain the first part of the history.
func Write(w io.Writer, h []Event) error { return history.Write(w, h) }

// Guest is a consumer that runs in the process of the app or of the relay.
type Guest = history.Guest
