package route

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file divides a pass among its requests. They overlap there, so the result is a first look, and decides no verdict.

// step is a commit, or else an event that was sent.
type step struct {
	at      time.Duration
	program faults.Role
	rows    []outboxrow.Change
	sent    *event
	// mayBeOfGuest marks a call or a mail of a process that has got a message before, and so may have a consumer inside.
	mayBeOfGuest bool
	// owners are the indexes of the requests from which it has most likely followed. It is empty if no value shows that.
	owners []int
	// isOfEachOwner is true for a relay's claim or mark of a whole batch.
	isOfEachOwner bool
	outbox        outboxTables
}

// Steps is what has followed from one request of a pass, in the order of time.
type Steps struct {
	call Call
	list []step
}

// maxOwnerDistance limits the work for a large test suite. A step that comes so many requests after its own has no owner.
const maxOwnerDistance = 50

// StepsByRequest has the order of [Pass.Requests].
func (p Pass) StepsByRequest() []Steps {
	all := make([]Steps, len(p.Requests))
	for i, r := range p.Requests {
		all[i].call = r.Call
	}
	for _, s := range p.steps() {
		for n, i := range s.owners {
			if s.isOfEachOwner || n == len(s.owners)-1 {
				all[i].list = append(all[i].list, s)
			}
		}
	}
	return all
}

// steps returns those since the first request.
func (p Pass) steps() (all []step) {
	outbox := p.findOutboxTables()
	for _, c := range p.Commits {
		if len(c.Changes) > 0 {
			all = append(all, step{at: c.At, program: cmp.Or(c.Program, faults.App), rows: c.Changes, outbox: outbox})
		}
	}
	firstDeliveryByProgram := map[faults.Role]time.Duration{}
	for _, m := range slices.Backward(p.Delivered) {
		firstDeliveryByProgram[m.Program] = m.At
	}
	for _, e := range eventsIn(p.Sent...) {
		got, hasGot := firstDeliveryByProgram[e.Program]
		all = append(all, step{at: e.At, program: e.Program, sent: &e, mayBeOfGuest: hasGot && got < e.At && e.Destination.isFinal()})
	}
	all = lists.Keep(all, func(s step) bool { return s.at >= p.Requests[0].SentAt })
	slices.SortStableFunc(all, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	rowsByRequest, begun := make([][]valuedRow, len(p.Requests)), 0
	for i, s := range all {
		for begun < len(p.Requests) && p.Requests[begun].SentAt <= s.at { // a long poll is listed late, and its steps may go to another
			begun++
		}
		isInRequest := s.program == faults.App && p.Requests[begun-1].isOpenAt(s.at)
		if !isInRequest || s.mayBeOfRelay() {
			all[i].owners, all[i].isOfEachOwner = s.likeliestOwners(rowsByRequest[:begun], isInRequest)
		}
		if isInRequest && len(all[i].owners) == 0 {
			all[i].owners = []int{begun - 1}
			for _, row := range s.rows {
				rowsByRequest[begun-1] = append(rowsByRequest[begun-1], withValues(row, outbox))
			}
		}
	}
	return all
}

// mayBeOfRelay is true of what a thread of the app may do for an earlier request, while the next one is open.
func (s step) mayBeOfRelay() bool {
	return !slices.ContainsFunc(s.rows, func(row outboxrow.Change) bool { return row.Adds() || !s.outbox.mayHoldOutputs(row) })
}

// valuedRow is a row of a request, with the values by which a later step may name it.
type valuedRow struct {
	outboxrow.Change
	values []string
	// outputIdentity is "" unless the row stores an output, and has a key.
	outputIdentity string
}

func withValues(row outboxrow.Change, outbox outboxTables) valuedRow {
	valued := valuedRow{Change: row, values: append(keysOf(row), valuesOf(row)...)}
	if outbox.isStoredOutput(row) {
		valued.outputIdentity = row.Identity()
	}
	return valued
}

// likeliestOwners returns the requests with whose rows the step shares most. Only a stored output takes a step away from an open request.
func (s step) likeliestOwners(rowsByRequest [][]valuedRow, isInRequest bool) (owners []int, areAllOwners bool) {
	named, changed, best := s.asEvent(), s.changedRows(), 1
	var ofBatch []int
	for i := max(0, len(rowsByRequest)-maxOwnerDistance); i < len(rowsByRequest); i++ {
		worth := 0
		for _, row := range rowsByRequest[i] {
			if changed[row.outputIdentity] {
				ofBatch = lists.AppendNew(ofBatch, i)
			}
			if row.outputIdentity != "" || !isInRequest {
				worth += row.worthFor(named)
			}
		}
		if worth > best {
			owners, best = nil, worth
		}
		if worth == best {
			owners = append(owners, i)
		}
	}
	if len(ofBatch) > 0 {
		return ofBatch, true
	}
	return owners, false
}

func (r valuedRow) worthFor(named event) (worth int) {
	for _, value := range r.values {
		if named.hasKey(r.Change, value) {
			worth += min(len(value), minNameLength) // small numbers are often equal by chance
		}
	}
	return worth
}

func (s step) asEvent() (e event) {
	if s.sent != nil {
		return *s.sent
	}
	const maxRows = 10
	for _, row := range s.rows[:min(len(s.rows), maxRows)] {
		for _, c := range row.Row {
			if !c.IsNull && !isTime(c) {
				e.fields = append(e.fields, fieldrule.Field{Name: c.Name, Value: c.Value})
			}
		}
	}
	return e
}

// verb says what the step does, without its object.
func (s step) verb() string {
	switch {
	case s.sent == nil:
		return "commits"
	case s.sent.Destination.takesCalls():
		return "calls"
	case s.sent.Destination.isFinal():
		return "mails"
	}
	return "publishes"
}

func (s step) String() string {
	const maxChanges = 4
	var words []string
	if s.sent != nil && s.verb() != "mails" {
		eventType, _, _ := strings.Cut(s.sent.eventType, manifest.OwedTo)
		words = append(words, eventType)
	}
	for _, row := range s.rows {
		words = lists.AppendNew(words, changeOf(row).String())
	}
	if len(words) > maxChanges+1 {
		words = append(words[:maxChanges], "and more")
	}
	return strings.TrimSpace(s.verb() + " " + strings.Join(words, ", "))
}

// String leaves out the repeats of a loop, and names a program whenever it changes.
func (s Steps) String() string {
	const maxSteps = 8
	var parts []string
	program, lastByProgram, isSaid := faults.App, map[faults.Role]string{}, map[[3]string]bool{}
	for _, next := range s.list {
		text, last := next.String(), lastByProgram[next.program]
		move := [3]string{string(next.program), last, text}
		if lastByProgram[next.program] = text; isSaid[move] || text == last {
			continue
		}
		if isSaid[move] = true; next.program != program {
			program, text = next.program, strings.TrimPrefix(string(next.program), string(faults.ConsumerNamed("")))+" "+text
		}
		parts = append(parts, text)
	}
	if len(parts) > maxSteps+1 {
		parts = append(parts[:maxSteps], "and more")
	}
	return strings.Join(parts, "; ")
}

// Suspect returns an order of steps between which a crash often costs an event, such as "commits, then publishes", or "".
// A sweeper may repair what it leaves, so only a trial can tell.
func (s Steps) Suspect() string {
	for i, next := range s.list {
		isEffectOfGuest := next.mayBeOfGuest && slices.ContainsFunc(s.list[:i], func(x step) bool { return x.sent != nil && !x.sent.Destination.isFinal() })
		if next.sent == nil || next.sent.isCallOfConsumer() || isEffectOfGuest {
			continue
		}
		if suspect := s.suspectAround(s.list[:i], next, s.list[i+1:]); suspect != "" {
			return suspect
		}
	}
	return ""
}

func (s Steps) suspectAround(before []step, output step, after []step) string {
	isOwnCommit := func(x step) bool { return x.sent == nil && x.program == faults.App && s.call.isOpenAt(x.at) }
	commits := lists.Keep(before, isOwnCommit)
	changesAgain := func(x step) bool { return slices.ContainsFunc(commits, x.changesRowOf) }
	stored, isMarkedLater := slices.IndexFunc(commits, step.storesOutput), slices.ContainsFunc(after, changesAgain)
	switch {
	case stored > 0 && commits[stored].storesOnlyOutputs():
		return "commits, then stores its event apart"
	case isMarkedLater:
	case stored >= 0 && slices.ContainsFunc(before, func(x step) bool { return x.program == output.program && x.changesRowOf(commits[stored]) }):
		return "marks, then " + output.verb()
	case stored >= 0, output.program != faults.App:
	case slices.ContainsFunc(after, isOwnCommit):
		return output.verb() + ", then commits"
	case len(commits) > 0:
		return "commits, then " + output.verb()
	}
	return ""
}

func (s step) storesOutput() bool { return slices.ContainsFunc(s.rows, s.outbox.isStoredOutput) }

func (s step) storesOnlyOutputs() bool {
	return len(lists.Keep(s.rows, s.outbox.isStoredOutput)) == len(s.rows)
}

// changesRowOf reports whether the step updates or deletes a row that the earlier one has written.
func (s step) changesRowOf(earlier step) bool {
	changed := s.changedRows()
	return s.at > earlier.at && slices.ContainsFunc(earlier.rows, func(old outboxrow.Change) bool { return changed[old.Identity()] })
}

// changedRows has the identities of the rows that the step updates or deletes.
func (s step) changedRows() map[string]bool {
	changed := map[string]bool{}
	for _, row := range s.rows {
		if !row.Adds() && row.Identity() != "" {
			changed[row.Identity()] = true
		}
	}
	return changed
}
