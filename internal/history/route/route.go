// Package route says what a recorded request owes: the outputs that followed from it without a fault, once the change that
// decides has committed. [Learn] finds that in raw rows and messages, and [Route.Attribute] applies it to those of a trial.
// The package does no I/O.
package route

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Route is one kind of request, with all that it owes.
type Route struct {
	// Name is the method and the path without its ids, such as POST /orders/{id}/cancel.
	Name    string
	Request manifest.Request
	// Companions come before the request in the route [NameOfBatch], and if the request works only While their events wait.
	Companions []manifest.Request
	While      manifest.EventState
	// Ordering is zero unless the route is a batch of two requests about one subject.
	Ordering history.Ordering
	// PromisesCommit is false if an error may have the same answer, as with a page that shows a form again.
	PromisesCommit bool
	// First is the change without which no output may exist. It is zero if the request commits nothing.
	First   Change
	Outputs []Output
	Effects map[faults.Role]manifest.Footprint
	// Outbox names the tables in which the outputs wait.
	Outbox []string
	// Unstored has the types of the outputs that the app sends from its memory.
	Unstored []string
	// CountsPending means that [Attribution.Pending] counts the outputs that have yet to be sent.
	CountsPending bool
	// Changes lists all that the request and its hops commit.
	Changes []Change
	// LeftOut has a sentence for each thing that follows from the request, and is not judged.
	LeftOut []string
	// Doubt is set if the route may have a bug that no trial can show. It is a sentence without its subject.
	Doubt string
	// LostLines are those of the manifest that no longer follow from the request.
	LostLines []string
	// HasGhost means that the request announces a row that it has rolled back, without any fault.
	HasGhost bool
	// HasUndoneOutboxRow means that the request rolls back its row in another route's outbox, and has no output.
	HasUndoneOutboxRow bool
	// IsRepeated means that each call has fresh values, and that [Output.Name] tells their outputs apart.
	IsRepeated bool
	// OldRows has each updated row as it was before the request. The log has only the new version.
	OldRows []outboxrow.Change
	// Resend is nil if a second copy of the request could do no harm. IsResent marks the result of [Route.ForResend].
	Resend   *Resend
	IsResent bool

	// jobEffects is the manifest's key handlers.effects. It is empty unless the route is a result of [LearnJobs].
	jobEffects map[string]string
	// calledByGuests names the destinations to which only a consumer inside the app or the relay sends.
	calledByGuests []string
	// receivers has the programs that have got each message of the lesson.
	receivers [][]faults.Role
	// callsInVain has a line for each consumer that has made calls, of which none counts as its effect.
	callsInVain []manifest.Owed
	// footprint has the changes that the app has committed before its answer.
	footprint []Change
	// firstRowCount is how many rows with [Route.First] the request commits.
	firstRowCount int
	// commitsLate means that the request's work goes on after its answer.
	commitsLate bool
	// handlerCommitsAlike means that a consumer inside the app has made a commit that looks like the request's.
	handlerCommitsAlike bool
	// mayLeaveGhost means that a message without an idempotency key precedes its commit.
	mayLeaveGhost bool
	// entry is the argument of [Route.Owe].
	entry manifest.Route
	// noise has the deciding updates that other traffic makes too, in other columns.
	noise noisyColumns
	// marks are those of a row that has been sent, as [outboxrow.Row.MarksSince] lists them.
	marks []string
	stops []Stop
	// touchesRows means that each outbox row of the lesson was marked or deleted.
	touchesRows bool
}

// NameOfBatch is that of the route which sends the requests of several others, so that their events wait together.
const NameOfBatch = "several requests"

// Change is a kind of change to a table, such as insert orders.
type Change struct{ Kind, Table string }

func changeOf(row outboxrow.Change) Change { return Change{row.Kind, row.Table} }

func (c Change) String() string { return strings.TrimSpace(c.Kind + " " + c.Table) }

// Output stands for the messages of one type to one destination.
type Output struct {
	// Destination is empty for the first one.
	Destination string
	Type        string
	// Due has an entry for each message.
	Due []Decision
	// IDFields are the rules of the fields that tell the messages apart. HasEventID means that the only one is the event's own id,
	// such as the key of its outbox row.
	IDFields   []string
	HasEventID bool
	Name       Name
	// Sender is the program that sends it. IsDirect means that the request sends it itself.
	Sender   faults.Role
	IsDirect bool
	// IsEarly means that the request sends or stores one of the messages before it commits the row that the message names.
	IsEarly bool

	// jobLibrary is empty unless the message is a job of a known library.
	jobLibrary history.JobLibrary
	// news has the fields in which a message tells the new value of an updated row.
	news []newValue
	// needsMessageID means that a receiver has only the id of the message to recognize a repeat by.
	needsMessageID bool
	// envelopes is set for mails.
	envelopes []envelope
	// isStoredApart means that the outbox row of one of the messages commits without its deciding change.
	isStoredApart bool
	// sources lacks the messages that the request sends itself, and those that no commit has preceded.
	sources []source
}

// Decision is the point from which a message is due: the request has committed so many rows with this change and these states.
// With the zero value, it is due as soon as another output of the request has arrived.
type Decision struct {
	Change
	States string
	Rows   int
	// IsAlways means that the message is due with [Route.First].
	IsAlways bool
	// IsRequired means that the message names the row, and is a ghost without it.
	IsRequired bool
}

// Name is a field of a message, and the column of a new row that has the same value.
type Name struct{ Field, Table, Column string }

func (n Name) of(value string) string { return manifest.NameByRow(n.Table+"."+n.Column, value) }

// Commit is a transaction. Its changes are results of [outboxrow.Change.In].
type Commit struct {
	At time.Duration
	// Instance and Program are empty if the traffic does not show who has committed it.
	Instance string
	Program  faults.Role
	// Caller is the consumer for whose call the app has committed it. That is the Program too, unless it has a database of its own.
	Caller faults.Role
	// MayBeOfHandler means that the app has committed it after a delivery, in a process that had no request.
	MayBeOfHandler bool
	// LastRead is the last statement on its connection that has read rows, if no other commit lies between.
	LastRead label.Label
	Changes  []outboxrow.Change
}

func (c Commit) mayBeOfApp() bool { return c.Program == faults.App || c.Program == "" }

// Call is one sending of a request.
type Call struct {
	Token, Instance    string
	SentAt, AnsweredAt time.Duration
}

// NoAnswer is [Call.AnsweredAt] for a call on which the app may work for ever.
const NoAnswer time.Duration = math.MaxInt64

func (c Call) isOpenAt(at time.Duration) bool { return at >= c.SentAt && at <= c.AnsweredAt }

func (c Call) isAnswered() bool { return c.AnsweredAt != NoAnswer }

func (e event) isSentBy(c Call) bool { return e.Program == faults.App && c.isOpenAt(e.At) }

// Entry returns the route as a manifest has it.
func (r *Route) Entry() (entry manifest.Route) {
	for _, o := range r.Outputs {
		for _, d := range o.Due {
			if d.Rows > 0 {
				entry.Decides = lists.AppendNew(entry.Decides, d.Change.String())
			}
		}
		entry.Owes = append(entry.Owes, o.Type)
		for _, program := range slices.Sorted(maps.Keys(r.Effects)) {
			for _, e := range r.Effects[program][o.Type] {
				if e.Verb != manifest.Ignore {
					entry.Owes = lists.AppendNew(entry.Owes, manifest.Owed{Type: o.Type, Program: program, Effect: e}.String())
				}
			}
		}
	}
	if entry.Once = r.Resend.Lines(); r.KeyKind() == history.SureKey {
		entry.Key = r.Resend.Key.Rule
	}
	return entry
}

// FailsWithoutFault reports whether the lesson has shown a violation already.
func (r *Route) FailsWithoutFault() bool { return len(r.LostLines) > 0 || r.HasGhost }

// Likeness returns the same text for two routes that owe the same for the same change, and differ in no way that matters to a crash.
// It leaves out [Output.IsDirect], because a relay inside the app may be done before the answer by chance.
func (r *Route) Likeness() string {
	entry := r.Entry()
	parts := slices.Concat(entry.Decides, LinesOf(entry), r.newStates())
	for _, o := range r.Outputs {
		parts = append(parts, fmt.Sprint(o.Type, o.IsEarly, o.isStoredApart, slices.Contains(r.Unstored, o.Type)))
	}
	return fmt.Sprint(slices.Sorted(slices.Values(parts)), r.HasGhost)
}

// LinesOf returns those lines of an entry that tell the kinds of a route apart.
func LinesOf(entry manifest.Route) []string {
	if len(entry.Owes) > 0 {
		return entry.Owes
	}
	return entry.Once
}

// CanFail is false if no fault can break a rule, because the request commits nothing and has one output that leads no further.
func (r *Route) CanFail() bool {
	hasSecondHop := len(r.Outputs) > 1 && r.HasRelay()
	return r.First != Change{} || len(r.Effects) > 0 || hasSecondHop
}

// Relay returns the same text for two routes whose outputs take the same way out of the service.
func (r *Route) Relay() string {
	var ways []string
	for _, o := range r.Outputs {
		ways = lists.AppendNew(ways, string(o.Sender)+">"+o.Destination)
	}
	for program := range r.Effects {
		ways = append(ways, string(program))
	}
	return strings.Join(slices.Sorted(slices.Values(append(ways, r.Outbox...))), " ")
}

// Handlers returns a text for each piece of code that works on an output after the request: a program, and the type of its input.
func (r *Route) Handlers() (handlers []string) {
	for _, o := range r.Outputs {
		if !o.IsDirect {
			handlers = append(handlers, fmt.Sprint(o.Sender, " ", o.Type, " ", r.Outbox, " ", r.mailOf(o)))
		}
		for program, effectsByType := range r.Effects {
			if len(effectsByType[o.Type]) > 0 {
				handlers = append(handlers, fmt.Sprint(program, " ", o.Type, " ", effectsByType[o.Type]))
			}
		}
	}
	return handlers
}

// mailOf returns the route's name for a mail, because all mails have one type.
func (r *Route) mailOf(o Output) string {
	if len(o.envelopes) > 0 {
		return r.Name
	}
	return ""
}

// HasRelay reports whether anything but the request itself works on the outputs.
func (r *Route) HasRelay() bool {
	return len(r.Effects) > 0 || slices.ContainsFunc(r.Outputs, func(o Output) bool { return !o.IsDirect })
}
