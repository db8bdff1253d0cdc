package history

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Version is the version of the history format. [Read] refuses a file of another version.
const Version = 1

// MaxEvents is the maximum number of events in a history without orders. The limit prevents a target with very heavy
// traffic from using up the harness's memory. Above the limit a trial drops the events that come from proxies, and
// records a problem.
const MaxEvents = 200_000

// MaxEventsWith returns the limit for a history in which the app has been asked for so many orders. An order of the
// built-in targets takes 35 to 65 events.
func MaxEventsWith(orders int) int { return MaxEvents + 100*orders }

// Kind says which part of an [Event] is filled in.
type Kind string

// These constants are the kinds of events in a history.
const (
	KindTrial      Kind = "trial"      // the first event: what was planned
	KindCall       Kind = "call"       // the app was asked for an order
	KindAnswer     Kind = "answer"     // the app answered, or the harness stopped waiting for it
	KindSkip       Kind = "skip"       // the harness gave up on placing some of the planned orders
	KindAppCall    Kind = "app_call"   // a consumer called the app, or got its answer
	KindWire       Kind = "wire"       // a proxy forwarded, held or dropped something
	KindProcess    Kind = "process"    // a process started, became ready or ended
	KindRun        Kind = "run"        // a run of a scheduled relay began or ended
	KindFault      Kind = "fault"      // a fault fired, was healed, or did not fire
	KindLedger     Kind = "ledger"     // one reading of one ledger
	KindSegment    Kind = "segment"    // the next part of the workload begins, after the outbox has drained
	KindRelaysHeld Kind = "backlog"    // the relays cannot reach PostgreSQL until the segment's last order has ended
	KindStall      Kind = "stall"      // the harness itself did not run for a while
	KindClock      Kind = "clock"      // the target's clock skipped idle time
	KindRedelivery Kind = "redelivery" // the harness made the broker redeliver the unacknowledged messages early
	KindShortened  Kind = "shortened"  // the rest of the trial waits as a recheck does
	KindProbe      Kind = "probe"      // the harness tried to find out why an event or an effect is missing
	KindAlarm      Kind = "alarm"      // one reading of the manifest's alarm
	KindDrain      Kind = "drain"      // how the wait for the outbox to drain ended
	KindQuiesced   Kind = "quiesced"   // no client has an open transaction any more
	KindProblem    Kind = "problem"    // the harness could not do something that it needed to do
	KindEnd        Kind = "end"        // the last event: the trial ran to its end
)

// Event is one line of a history. Seq is the event's sequence number, which starts at 1, has no gaps, and defines
// the order of the events. At is the time since the trial began. The rules use At to measure waits, and never to
// order events.
type Event struct {
	Seq  int           `json:"seq"`
	At   time.Duration `json:"at_ns"`
	Kind Kind          `json:"kind"`

	Trial   *Trial     `json:"trial,omitempty"`
	Call    *Call      `json:"call,omitempty"`
	Answer  *Answer    `json:"answer,omitempty"`
	Skip    *Skip      `json:"skip,omitempty"`
	Wire    *Wire      `json:"wire,omitempty"`
	Process *Process   `json:"process,omitempty"`
	Run     *Run       `json:"run,omitempty"`
	Fault   *Fault     `json:"fault,omitempty"`
	Ledger  *Ledger    `json:"ledger,omitempty"`
	Stall   *Stall     `json:"stall,omitempty"`
	Clock   *ClockSkip `json:"clock,omitempty"`
	Probe   *Probe     `json:"probe,omitempty"`
	Drain   *Drain     `json:"drain,omitempty"`
	Problem string     `json:"problem,omitempty"`
	AppCall *AppCall   `json:"app_call,omitempty"`
	// Alarm is set only if the manifest has an alarm.
	Alarm *AlarmReading `json:"alarm,omitempty"`
	// Segment is the number of the segment that begins. The trial's second segment has the number 1.
	Segment int `json:"segment,omitempty"`
}

// BuiltinConsumerName is the name of the consumer that the harness plays.
const BuiltinConsumerName = "outboxtest"

// Trial says what was planned and what the target claims. The rules need nothing else from the manifest.
type Trial struct {
	Version int    `json:"version"`
	Target  string `json:"target"`
	// Orders are the tokens of the orders that the workload places. Aborts are the tokens of the orders that the
	// app is asked to roll back.
	Orders []string `json:"orders"`
	Aborts []string `json:"aborts,omitempty"`
	// Route is set if the orders are requests of this route. The commit log then says which of them have committed.
	Route string `json:"route,omitempty"`
	// Unstored has the types of the route's events that the app has sent without a row or a mark, when there was no fault.
	Unstored []string `json:"unstored,omitempty"`
	// JobLibrary is set if all messages that the route's consumers take are jobs of that library.
	JobLibrary JobLibrary `json:"job_library,omitempty"`
	// Poison are the tokens of the orders whose events the broker refuses for ever.
	Poison []string `json:"poison,omitempty"`
	// Sequences is the value at which the database's sequences continued when the trial began, or 0. In JSON it is a
	// string, because many readers round a number above 2^53.
	Sequences int64 `json:"sequences,omitempty,string"`
	// Pooled are the roles that reached PostgreSQL through PgBouncer in transaction mode.
	Pooled []faults.Role `json:"pooled,omitempty"`
	// Database is the kind of the database. It is empty for PostgreSQL.
	Database databases.Kind `json:"database,omitempty"`
	// Destination is the kind of the destination if messages end there, such as http. It is empty for a broker.
	Destination brokers.Kind `json:"destination,omitempty"`
	// Destinations is set if the manifest has that key. It begins with the broker.
	Destinations []Destination `json:"destinations,omitempty"`
	// Called lists the destinations to which a consumer owes calls.
	Called []Destination `json:"called,omitempty"`
	// Focus is the destination to which [At] has narrowed the history. No stored history has one.
	Focus faults.Server `json:"-"`
	// Consumers lists the names of the consumers whose effects the rules check.
	Consumers []string `json:"consumers"`
	// Programs is set if the manifest has the key consumers. It lists which of the Consumers each of its programs has.
	Programs map[faults.Role][]string `json:"programs,omitempty"`
	// Guests lists the programs that have no process of their own.
	Guests []Guest `json:"guests,omitempty"`
	// Footprints holds the key effects of each consumer or handler that has it.
	Footprints map[string]string `json:"footprints,omitempty"`
	// EventsByConsumer holds the types of the events that a consumer applies, unless it applies all.
	EventsByConsumer map[string][]string `json:"events_by_consumer,omitempty"`
	// StateKeeper is the role that the manifest's state queries judge. It is empty if there are no such queries.
	StateKeeper faults.Role `json:"state_keeper,omitempty"`
	// Handlers is set only for a target without a broker. The log then holds one entry for each effect of a handler.
	// EffectQuery is the manifest's query for these effects, or else its lines for them.
	Handlers    []string `json:"handlers,omitempty"`
	EffectQuery string   `json:"effect_query,omitempty"`
	// Claims are the optional properties that the target says it has.
	Claims []string `json:"claims,omitempty"`
	// Promise is the delivery deadline. The manifest sets it under the key "drain".
	Promise Promise `json:"promise"`
	// OrderTable is the table that the manifest's committed query reads. The name is spelled as in the labels of
	// exchanges. It is empty if the query reads several tables, or if the table is not known.
	OrderTable string `json:"order_table,omitempty"`
	// Pending tells whether the manifest has a query that counts unpublished events.
	Pending bool `json:"pending"`
	// GivesUp tells whether the manifest has a query for the events that the sender gives up by design.
	GivesUp bool `json:"gives_up,omitempty"`
	// DeadLetterQueues is the manifest's limits.dead-letters.
	DeadLetterQueues []string `json:"dead_letter_queues,omitempty"`
	// Faults are the planned faults, one line each; empty for a fault-free run.
	Faults []string `json:"faults,omitempty"`
	// Roles are the roles that the target runs itself, behind proxies.
	Roles []string `json:"roles"`
	// TransactionTimeout is the real time after which the database ends an idle transaction, or 0.
	TransactionTimeout time.Duration `json:"transaction_timeout_ns,omitempty"`
	// Schedule is nil unless the harness runs the relay, as a scheduler would.
	Schedule *Schedule `json:"schedule,omitempty"`
	// Contest means that the trial has no fault, and that several relays compete for the rows.
	Contest bool `json:"contest,omitempty"`
	// Slow means that some publishes took [SlowPublishTime].
	Slow bool `json:"slow,omitempty"`
	// Unordered means that the manifest allows the events of an order in any sequence.
	Unordered bool `json:"unordered,omitempty"`
	// Baseline holds the results of a fault-free run of the same workload. It is nil if there was no such run, or
	// if that run did not pass.
	Baseline *Baseline `json:"baseline,omitempty"`
	// Waits holds the settings that decided how long the trial waited. It is nil in the history of a release that had
	// no probes.
	Waits *Waits `json:"waits,omitempty"`
	// Outbox holds the tables that the manifest names as the outbox.
	Outbox []string `json:"outbox,omitempty"`
	// Alarm is nil unless the manifest has one.
	Alarm *Alarm `json:"alarm,omitempty"`
	// LearnedOutbox is [Learned.Outbox] in a trial with operations.
	LearnedOutbox []string `json:"learned_outbox,omitempty"`
}

// KnownOutbox returns the tables that hold the events, according to the manifest or to the fault-free run. It returns nil
// if neither says so.
func (t *Trial) KnownOutbox() []string {
	switch {
	case len(t.Outbox) > 0:
		return t.Outbox
	case t.Baseline != nil:
		return t.Baseline.Outbox
	}
	return t.LearnedOutbox
}

// Publisher returns the role that takes events from the outbox to the broker: the relay, or the app if the target has
// no relay process. It is the consumer if a consumer's process has done that work in the fault-free trial.
func (t *Trial) Publisher() faults.Role { return HopOf(t, ProducerOf(t)).Role }

// EndsAtDestination reports whether no consumer is meant to get the trial's events, so that there are no effects to read.
func (t *Trial) EndsAtDestination() bool {
	if t.Route != "" {
		return len(t.Consumers) == 0
	}
	return IsAtFurtherDestination(t) || brokers.Of(t.Destination).IsFinal && !slices.Contains(t.Roles, string(faults.Consumer))
}

// CallsConsumer reports whether the destination passes its requests to the target's consumer. The log then holds the events
// that the consumer has accepted.
func (t *Trial) CallsConsumer() bool {
	return brokers.Of(t.Destination).CallsConsumer && slices.Contains(t.Roles, string(faults.Consumer))
}

// HasHandlers reports whether the target has no broker, so that the effects of its handlers are the log.
func (t *Trial) HasHandlers() bool { return len(t.Handlers) > 0 }

// EffectReader returns what a sentence calls the key that finds the handlers' effects.
func (t *Trial) EffectReader() string {
	if len(t.Footprints) > 0 {
		return "handlers.effects"
	}
	return "the applied query"
}

// EffectQueryNames reports whether the query for the handlers' effects mentions the table.
func (t *Trial) EffectQueryNames(table string) bool { return containsWord(t.EffectQuery, table) }

// Waits holds the settings that decide how long a trial waits.
type Waits struct {
	// Rules is the version of the rules of waiting. The first ones have the version 0.
	Rules int `json:"rules,omitempty"`
	// Deadline is the manifest's delivery deadline. Stated is false if the manifest has none, and this is the default.
	Deadline Promise `json:"deadline"`
	Stated   bool    `json:"stated,omitempty"`
	// Recheck means that the trial only tests whether a proven violation happens again, and waits a fifth as long.
	Recheck bool `json:"recheck,omitempty"`
	// FullAckTimeout means that the trial waits for the consumers' whole acknowledgement timeout.
	FullAckTimeout bool `json:"full_ack_timeout,omitempty"`
	// MoveTimeEarly means that the trial moves the database's time after one deadline, and cannot prove a loss.
	MoveTimeEarly bool `json:"move_time_early,omitempty"`
	// RealTime is set if the trial tests whether a verdict also holds without moved timestamps.
	RealTime RealWait `json:"real_time,omitzero"`
	// ConnectsOnDemand means that the broker's clients connect only when they have something to send.
	ConnectsOnDemand bool `json:"connects_on_demand,omitempty"`
	// DryRun means that the trial only checks the target's setup, and gets no verdict.
	DryRun bool `json:"dry_run,omitempty"`
	// HasBulk means that the scenario has a bulk step. The trial then also waits for repeated events and slow polls.
	HasBulk bool `json:"has_bulk,omitempty"`
}

// Promise is the delivery deadline. When everything is healthy, the target publishes an event within this many
// polls or within this time, whichever takes longer.
type Promise struct {
	Polls int           `json:"polls"`
	Time  time.Duration `json:"time_ns"`
}

// These constants are the values of [Call.Op] and [Answer.Op].
const (
	OpPlace = "place"
	OpAbort = "abort" // the app begins the order and rolls it back
)

// Call is a request to the app.
type Call struct {
	Op       string `json:"op"` // place or abort
	Order    string `json:"order"`
	Customer string `json:"customer,omitempty"`
	Instance string `json:"instance"`
	// Operation is set if the scenario names operations, or if the manifest lists the events of an order. Op is then place
	// for every operation, and Order is the call's own token.
	Operation *Operation `json:"operation,omitempty"`
}

// Outcome is how a call ended for the caller. Unknown means that the order may or may not exist.
type Outcome string

// These constants are the possible outcomes of a call to the app.
const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"
	Unknown Outcome = "unknown"
)

// Answer is the app's answer to a call. An answer never proves a ghost event or a lost event. Only the ledgers and
// the recorded traffic can prove a violation of that kind.
type Answer struct {
	Op      string  `json:"op"`
	Order   string  `json:"order"`
	Outcome Outcome `json:"outcome"`
	Error   string  `json:"error,omitempty"`
	// Accepted means that the app took the order to commit it later, as with HTTP status 202, or has redirected. The outcome is then
	// ok only if the harness has seen the order committed.
	Accepted bool `json:"accepted,omitempty"`
	// ID is the id that the answer gave the order, if the manifest says where to find it.
	ID string `json:"id,omitempty"`
	// Status is the status of the response, such as "HTTP 201". Body is the start of the response's body without secrets,
	// unless Error has it. Both are empty if the app takes no requests.
	Status string `json:"status,omitempty"`
	Body   string `json:"body,omitempty"`
}

// DescribeResponse returns the status and the body of an answer without an error, in brackets and after a space. It is
// empty for any other answer.
func (a *Answer) DescribeResponse() string {
	if a.Status == "" || a.Error != "" {
		return ""
	}
	return " (" + strings.TrimSuffix(a.Status+": "+a.Body, ": ") + ")"
}

// Skip lists planned orders that the app was never asked for. Why is the reason, as a sentence without a full stop.
type Skip struct {
	Orders []string `json:"orders"`
	Why    string   `json:"why"`
	// Operations is set if only these operations on the one order were left out. That is ordinary after a fault.
	Operations []string `json:"operations,omitempty"`
}

// These constants are the values of [Process.What].
const (
	ProcessStarted       = "started"
	ProcessReady         = "ready"
	ProcessKilled        = "killed"
	ProcessExited        = "exited" // the process exited by itself
	ProcessFailedToStart = "failed to start"
	ProcessStopped       = "stopped"
)

// Process records that an instance's process started, became ready or ended.
type Process struct {
	Instance string `json:"instance"`
	What     string `json:"what"` // started, ready, killed, exited, failed to start, stopped
	Status   string `json:"status,omitempty"`
	// The next two fields are set on a start. StartTimeout is how long the process may take to become ready, or to
	// connect to a server if it has no readiness rule.
	HasReadyRule bool          `json:"has_ready_rule,omitempty"`
	StartTimeout time.Duration `json:"start_timeout_ns,omitempty"`
	// IsInherited is set on the start of a process that an earlier trial has left running. The events up to the first call are then
	// those that the instance had when it started.
	IsInherited bool `json:"inherited,omitempty"`
	// TaskFailure is set on the end of a Kafka Connect worker whose task had FAILED. It holds the task's exceptions.
	TaskFailure string `json:"task_failure,omitempty"`
}

// Ended reports whether the process is gone after this change. That includes a failed start.
func (p *Process) Ended() bool {
	return p.What == ProcessKilled || p.What == ProcessExited || p.What == ProcessStopped || p.What == ProcessFailedToStart
}

// These constants are the values of [Fault.What].
const (
	FaultFired    = "fired"
	FaultReleased = "released" // a hold fault has stopped holding back its message
	FaultHealed   = "healed"
	FaultNotFired = "not fired"
)

// Fault says what happened to a planned fault.
type Fault struct {
	Index int    `json:"index"`
	What  string `json:"what"` // fired, released, healed, not fired
	Text  string `json:"text"` // the fault in one line
	Why   string `json:"why,omitempty"`
	// On is the link, the instance or the server that the fault acted on, as exactly as it is known. It is set when
	// the fault fires and when it is healed.
	On string `json:"on,omitempty"`
	Do string `json:"do,omitempty"`
	// Conn and Exchange identify the exchange at which the fault fired, as they do in a [Wire].
	Conn     int    `json:"conn,omitempty"`
	Exchange uint64 `json:"exchange,omitempty"`
	// Unaware is the number of connections that a silence fault has broken without the client noticing. The client
	// does not notice when the fault is healed either.
	Unaware int `json:"unaware,omitempty"`
	// Impossible is set on a fault that did not fire and never can with this target, such as an elapse that would make a
	// trigger fire.
	Impossible bool `json:"impossible,omitempty"`
	// Unmoved is set when an elapse is healed. It names the columns whose times it could not move, separated by commas.
	Unmoved string `json:"unmoved,omitempty"`
	// OnClock means that an elapse has moved the target's clock, and changed no row.
	OnClock bool `json:"on_clock,omitempty"`
}

// Basis is the reason why the harness stopped waiting for the outbox to drain.
type Basis string

// These constants are the values of [Basis], from the strongest evidence to no evidence.
const (
	// BasisComplete means that every committed order has its event, every consumer has applied it, and the relay
	// had nothing left to do.
	BasisComplete Basis = "complete"
	// BasisPendingZero means that the manifest's pending query returned 0 both before and after the harness read
	// the broker's log. In addition, no relay had a request in flight.
	BasisPendingZero Basis = "pending is zero"
	// BasisPromise means that the delivery deadline passed ten times while the relay and its links were healthy.
	BasisPromise Basis = "ten times the promise"
	// BasisNone means that the wait ended without evidence. [Drain.Why] gives the reason.
	BasisNone Basis = "none"
)

// Drain records how the harness's wait ended. The harness waits first for the outbox, and then for the consumers.
type Drain struct {
	Basis Basis `json:"basis"`
	// Polls is the number of polls during the wait, and Time is the duration of the wait. Both restart when a
	// fault is healed or a stall ends.
	Polls int           `json:"polls"`
	Time  time.Duration `json:"time_ns"`
	// Healthy means that all faults were healed, and that every relay ran and was connected to both servers during
	// the whole wait.
	Healthy bool   `json:"healthy"`
	Why     string `json:"why,omitempty"`
	// Consumers means that the broker held no message for the consumers, and that the consumers' timeout has
	// passed. An effect that is still missing will then never be applied. Grace is a description of the wait for
	// the consumers.
	Consumers bool   `json:"consumers"`
	Grace     string `json:"grace,omitempty"`
	// Hastened is the acknowledgement timeout that a consumer had asked for, if the harness forced a redelivery
	// before that timeout. Otherwise it is 0.
	Hastened time.Duration `json:"hastened_ns,omitempty"`
	// Stuck is the time for which the consumers had a backlog but applied nothing. The value is 0 unless it
	// exceeds every known redelivery timer.
	Stuck time.Duration `json:"stuck_ns,omitempty"`
	// Restless is the id of an event that was already in the log, and that the relays were still publishing again
	// and again when the wait ended. The copies may have other ids.
	Restless string `json:"restless,omitempty"`
	// Requeued is the id of an event that a consumer was still getting again and again, although no effect was missing.
	Requeued string `json:"requeued,omitempty"`
	// Looping is the instance whose crash loop ended the wait.
	Looping string `json:"looping,omitempty"`
	// Pools names the consumers that have had forked workers, with spaces between them. Only a route's fault-free trial looks.
	Pools string `json:"pools,omitempty"`
	// Replicas has in the same way the addresses of the database at which the service has only read.
	Replicas string `json:"replicas,omitempty"`
	// AtLimit means that the wait has taken all the real time that a trial may take.
	AtLimit bool `json:"at_limit,omitempty"`
	// Decided is the point of the history at which the harness stopped waiting. It is nil after a crash loop, and in
	// the history of a release that had no probes.
	Decided *Decision `json:"decided,omitempty"`
}
