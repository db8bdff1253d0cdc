package properties

import (
	"io"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Version is the version of the history format. [Read] refuses a file of another version.
const Version = history.Version

// A history is a list of events. The page docs/history.md describes the file, and the source of each type explains
// its fields.
type (
	Event    = history.Event    // one line of a history
	Kind     = history.Kind     // says which part of an Event is filled in
	Trial    = history.Trial    // what was planned, and what the target claims
	Promise  = history.Promise  // the delivery deadline: a number of polls and a time
	Baseline = history.Baseline // what the same workload showed without faults
	Call     = history.Call     // a request to the app
	Answer   = history.Answer   // how a call ended for the caller
	Outcome  = history.Outcome  // ok, failed or unknown
	Wire     = history.Wire     // what a proxy forwarded, held or dropped on a link
	Carried  = history.Carried  // an event in a message on a link
	Batch    = history.Batch    // messages that a broker confirms together
	Process  = history.Process  // a change in the life of an instance
	Fault    = history.Fault    // what happened to a planned fault
	Ledger   = history.Ledger   // one reading of one ledger
	Row      = history.Row      // a committed order
	Message  = history.Message  // an event of the broker's log
	Effect   = history.Effect   // how often a consumer applied an event
	Backlog  = history.Backlog  // what the broker still holds for a consumer
	Slot     = history.Slot     // a replication slot
	Holder   = history.Holder   // an open transaction that may force a slot to keep WAL
	Commit   = history.Commit   // a transaction that committed
	Changed  = history.Changed  // a row that a transaction changed
	Stall    = history.Stall    // a period in which the harness did not run
	Drain    = history.Drain    // how the wait for the outbox ended
	Basis    = history.Basis    // the evidence on which that wait ended
)

// The kinds of events.
const (
	KindTrial    = history.KindTrial
	KindCall     = history.KindCall
	KindAnswer   = history.KindAnswer
	KindWire     = history.KindWire
	KindProcess  = history.KindProcess
	KindFault    = history.KindFault
	KindLedger   = history.KindLedger
	KindSegment  = history.KindSegment
	KindStall    = history.KindStall
	KindDrain    = history.KindDrain
	KindQuiesced = history.KindQuiesced
	KindProblem  = history.KindProblem
	KindEnd      = history.KindEnd
)

// The outcomes of a call.
const (
	OK      = history.OK
	Failed  = history.Failed
	Unknown = history.Unknown
)

// The ledgers, for the name of a [Ledger].
const (
	LedgerCommitted = history.LedgerCommitted
	LedgerLog       = history.LedgerLog
	LedgerApplied   = history.LedgerApplied
	LedgerPending   = history.LedgerPending
	LedgerBroker    = history.LedgerBroker
	LedgerBackends  = history.LedgerBackends
	LedgerSlots     = history.LedgerSlots
	LedgerCommits   = history.LedgerCommits
)

// What happened on the wire, for [Wire].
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

// The bases of a [Drain], from the strongest to none.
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
// Read is strict. It refuses an unknown key, another version, a gap in the numbering, a line without the payload
// of its kind, and a line longer than [MaxLine]. The error names the line and the fix. A history that stops early
// is read as far as it goes, and [Judge] gives it the verdict unknown.
func Read(r io.Reader) ([]Event, error) { return history.Read(r) }

// Write writes a history in the format that [Read] reads. It returns an error for an event that Read would refuse,
// and if w fails. The lines written until then stay in w.
func Write(w io.Writer, h []Event) error { return history.Write(w, h) }
