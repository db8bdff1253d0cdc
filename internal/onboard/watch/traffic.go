package watch

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// maxMessages limits the memory and the work for a service that publishes without a pause. It counts for each given request.
const maxMessages = 200

// traffic keeps what the proxies show of a service. It is safe for concurrent use.
type traffic struct {
	destinations brokerkey.Collector
	messageLimit int
	// mayManageTables means that the app or the relay has defined a table, or has asked whether one exists.
	mayManageTables atomic.Bool

	mu sync.Mutex
	// elapsed returns the time since the trial began, on its own clock.
	elapsed func() time.Duration
	// format decodes the bodies, and has no rules.
	format   manifest.EventReader
	messages []publish
	// messageCount also counts the publishes beyond the limit.
	messageCount int
	// further holds what went to the destinations after the first.
	further furtherTraffic
	// deliveriesByProgram holds the messages that each process has received.
	deliveriesByProgram map[string][]infer.Delivery
	// conflictsByProgram counts by table the inserts of each process whose row was there already.
	conflictsByProgram map[string]map[string]int
	// uses holds the fingerprints of the statements by which each role has polled a table.
	uses map[tableUse][]uint32
	// idleStatementsOfApp holds fingerprints by table. It forgets none, because a sweeper beside the app may look only at its start.
	idleStatementsOfApp map[string][]uint32
	// readCounts says how often each role has used a table since the last order, other than to add rows.
	readCounts map[tableUse]int
	// arePollsKnown is true once operations are tried. A read that finds nothing may then be one of a deleted order.
	arePollsKnown bool
	// ownCalls has the destination of each message that the app has sent while it answered a request.
	ownCalls []string
	// requests has the time from each request to its answer.
	requests []footprint.Span
	// isPlacing is true while the app answers a request. What the app reads then is no poll.
	isPlacing         bool
	hasAppLoggedIn    bool
	missingTableError string
	// missingTableErrorByOwner has an entry for each consumer with a database of its own.
	missingTableErrorByOwner map[string]string
}

type publish struct {
	manifest.Message
	role         faults.Role
	connection   int
	expectsReply bool
	at           time.Duration
}

type tableUse struct {
	role  faults.Role
	table string
}

func (t *traffic) observe(o wire.Observation) {
	t.noteOwnCall(o)
	if name := o.Link.Server.DestinationName(); name != "" {
		t.withLock(func() { t.further.observe(name, o, t.messageLimit, t.isPlacing) })
		return
	}
	t.destinations.Observe(o)
	t.noteTableManagement(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	role, l := faults.Role(o.Link.Role).Base(), label.Of(o.Label)
	errorText := cmp.Or(o.Event.PrepareError, o.Event.Error)
	if _, hasOwnDatabase := t.missingTableErrorByOwner[o.Link.Role]; !hasOwnDatabase {
		t.noteError(errorText)
	} else if saysTableIsMissing(errorText) {
		t.missingTableErrorByOwner[o.Link.Role] = errorText
	}
	if recorder.IsPublish(o) {
		t.messageCount++
	}
	isDelivery := l.Kind().MayDeliver()
	switch m := o.Event.Message; {
	case slices.Contains([]string{wire.Held, wire.Answered, wire.Released, wire.Dropped}, o.Kind): // a message counts when it is forwarded
	case m != nil && recorder.IsPublish(o) && len(t.messages) < t.messageLimit:
		t.messages = append(t.messages, publish{t.format.Decode(recorder.MessageOf(m)), role, o.ConnID, o.Kind == wire.Request, t.elapsed()})
	case m != nil && isDelivery && t.takesDelivery(o):
		t.deliveriesByProgram[o.Link.Role] = append(t.deliveriesByProgram[o.Link.Role], infer.Delivery{Message: t.format.Decode(recorder.MessageOf(m)), At: t.elapsed()})
	case o.Link.Server == faults.Postgres && o.Kind == wire.Reply:
		t.hasAppLoggedIn = t.hasAppLoggedIn || role == faults.App && o.Event.Error == ""
		if t.isPlacing || t.readCounts == nil {
			t.readCounts = map[tableUse]int{}
		}
		for _, s := range l.Statements() {
			if use := (tableUse{role, s.WordsAfterVerb()}); s.Kind() != label.KindInsert {
				t.noteUse(use, o.Event.Fingerprint, l.IsIdle())
			} else if isConflict(o) {
				t.countConflict(o.Link.Role, use.table)
			}
		}
	}
}

func (t *traffic) noteOwnCall(o wire.Observation) {
	if recorder.IsPublish(o) && o.Link.Is(faults.App) {
		t.withLock(func() {
			if t.isPlacing {
				t.ownCalls = append(t.ownCalls, o.Link.Server.DestinationName())
			}
		})
	}
}

func (t *traffic) noteTableManagement(o wire.Observation) {
	isStatement := o.Link.Server == faults.Postgres && o.Kind == wire.Request
	if isStatement && faults.Role(o.Link.Role).Base() != faults.Consumer && mayManageTables(label.Of(o.Label)) {
		t.mayManageTables.Store(true)
	}
}

// isConflict reports whether the reply to an insert says that its row exists.
func isConflict(reply wire.Observation) bool {
	if text := reply.Event.Error; text != "" {
		return databases.MeaningOf(text) == databases.DuplicateKey
	}
	return reply.Event.Rows == 0
}

func (t *traffic) countConflict(program, table string) {
	if t.conflictsByProgram == nil {
		t.conflictsByProgram = map[string]map[string]int{}
	}
	if t.conflictsByProgram[program] == nil {
		t.conflictsByProgram[program] = map[string]int{}
	}
	t.conflictsByProgram[program][table]++
}

func (t *traffic) noteUse(use tableUse, fingerprint uint32, isIdle bool) {
	t.readCounts[use]++
	if known := t.idleStatementsOfApp[use.table]; isIdle && use.role == faults.App && !slices.Contains(known, fingerprint) {
		if t.idleStatementsOfApp == nil {
			t.idleStatementsOfApp = map[string][]uint32{}
		}
		t.idleStatementsOfApp[use.table] = append(known, fingerprint)
	}
	if isIdle && t.mayPoll(use.role) && !slices.Contains(t.uses[use], fingerprint) {
		t.uses[use] = append(t.uses[use], fingerprint)
	}
}

// takesDelivery counts a message that was held back only when it arrives.
func (t *traffic) takesDelivery(o wire.Observation) bool {
	hasArrived := o.Kind == wire.Push || o.Kind == wire.Reply
	return hasArrived && len(t.deliveriesByProgram[o.Link.Role]) < t.messageLimit
}

func (t *traffic) mayPoll(role faults.Role) bool {
	return !t.arePollsKnown && (!t.isPlacing || role != faults.App)
}

// noteError keeps an error of the database that says that a table is missing. The caller holds the lock.
func (t *traffic) noteError(text string) {
	if saysTableIsMissing(text) {
		t.missingTableError = text
	}
}

// mysqlMissingTablePattern matches the error as the proxies and Go's driver write it.
var mysqlMissingTablePattern = regexp.MustCompile(`^1146: |Error 1146 \(42S02\): `)

func saysTableIsMissing(errorText string) bool {
	const undefinedTable, undefinedSchema = "42P01", "3F000"
	return mysqlMissingTablePattern.MatchString(errorText) || slices.ContainsFunc([]string{undefinedTable, undefinedSchema}, func(code string) bool {
		// The proxies put the code first, and pgx puts it last. Anywhere else it may be a part of a value.
		return strings.HasPrefix(errorText, code) || strings.HasSuffix(errorText, "(SQLSTATE "+code+")")
	})
}

// unlessCreated returns "" if the table that an error misses exists by now. A migration tool asks for its own table before it
// creates that table.
func unlessCreated(errorText string, tables map[string]*infer.Table) string {
	for name := range tables {
		if strings.Contains(errorText, infer.BareName(name)+`" does not`) || strings.Contains(errorText, "."+infer.BareName(name)+"' doesn't") {
			return ""
		}
	}
	return errorText
}

func (t *traffic) withLock(do func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do()
}

func (t *traffic) hasPolled(role faults.Role, table string) bool {
	return len(t.pollsOf(role, table)) > 0
}

func (t *traffic) pollsOf(role faults.Role, table string) (fingerprints []uint32) {
	t.withLock(func() { fingerprints = slices.Clone(t.uses[tableUse{role, strings.ToLower(table)}]) })
	return fingerprints
}

func (t *traffic) idleStatementsOfAppOn(table string) (fingerprints []uint32) {
	t.withLock(func() { fingerprints = slices.Clone(t.idleStatementsOfApp[strings.ToLower(table)]) })
	return fingerprints
}

// isAnyTablePolled reports whether the role has polled one of the target's tables that has received rows. A relay that
// cannot publish finds its rows again and again, so its polls are never idle.
func (t *traffic) isAnyTablePolled(role faults.Role, seen infer.Seen) bool {
	const minBusyPolls = 5 // fewer reads may be the work that the last orders have caused
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(seen.Changes, func(c infer.Change) bool {
		return c.Definition.IsPolled || t.readCounts[tableUse{role, strings.ToLower(infer.BareName(c.Definition.Name))}] >= minBusyPolls
	})
}

// forgetPolls forgets what the roles have read so far. A migration reads tables that nobody polls.
func (t *traffic) forgetPolls() {
	t.withLock(func() {
		maps.DeleteFunc(t.uses, func(u tableUse, _ []uint32) bool { return u.role == faults.App })
	})
}

func (t *traffic) published() (list []publish) {
	t.withLock(func() { list = slices.Clone(t.messages) })
	return list
}

// hasDelivery reports whether the app or the relay has taken a message. Nobody takes the entries of a cache.
func (t *traffic) hasDelivery() (has bool) {
	t.withLock(func() {
		has = len(t.deliveriesByProgram[manifest.RoleApp])+len(t.deliveriesByProgram[manifest.RoleRelay]) > 0
	})
	return has
}
