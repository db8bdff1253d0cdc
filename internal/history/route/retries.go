package route

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// A message does not always say which change it reports. This file asks the service: the request stops after an earlier commit, and
// is sent again. If that retry stores no message, the commit has decided.

// maxStops limits the experiments for one request.
const maxStops = 3

// Stop is the moment after one of a request's commits, at which an outbox row is still to come.
type Stop struct {
	// Tables has the SQL names of those that the request has changed so far.
	Tables []string
	// write and row are the positions of a write of that commit and of the outbox row.
	write, row int
	done, due  nthChange
}

// rowKind has the type of event in a row, because others may write to the same outbox.
type rowKind struct {
	Change
	eventType string
}

func kindOfRow(row outboxrow.Change) rowKind {
	return rowKind{changeOf(row), typeIn(eventOfRow(row).fields)}
}

func (a Activity) countRows(kind rowKind) (count int) {
	for _, commit := range a.Commits {
		count += len(lists.Keep(commit.Changes, func(row outboxrow.Change) bool { return changeOf(row) == kind.Change && kindOfRow(row) == kind }))
	}
	return count
}

func (a Activity) hasRowLike(w write) bool { return a.countRows(kindOfRow(w.Change)) > 0 }

// nthChange is reached when the app has committed so many rows of a kind.
type nthChange struct {
	kind rowKind
	n    int
}

func (d *decider) nthChangeOf(w write) nthChange {
	kind := kindOfRow(w.Change)
	return nthChange{kind, len(lists.Keep(d.writes[:w.position+1], func(other write) bool { return kindOfRow(other.Change) == kind }))}
}

// IsReachedBy takes what the request has done so far.
func (s Stop) IsReachedBy(a Activity) bool {
	ofApp := Activity{Commits: lists.Keep(a.Commits, Commit.mayBeOfApp)}
	return ofApp.countRows(s.done.kind) >= s.done.n && ofApp.countRows(s.due.kind) < s.due.n
}

// String says what is in doubt without a retry.
func (s Stop) String() string {
	return fmt.Sprintf("commits %s, and then %s", s.done.kind.Change, s.due.kind.Change)
}

// Retry is all that the service has done from the rows of a stop, when it got the request again.
type Retry struct {
	Stop
	Activity
}

// HasStoredMessage also counts a row that a sweeper has added.
func (r Retry) HasStoredMessage() bool { return r.countRows(r.due.kind) > 0 }

// Stops returns the moments from which a retry would say more than the lesson has, in their order.
func (r *Route) Stops() []Stop { return r.stops[:min(len(r.stops), maxStops)] }

// askRetries returns the first of the earlier writes after which a retry has not stored the row. It notes the stops that would show that.
func (d *decider) askRetries(e event, row write, earlier []write) (_ write, isFound bool) {
	// After an earlier message, a retry may be refused because that part of a bulk request is done.
	followsMessage := slices.ContainsFunc(d.writes, func(w write) bool { return w.commit < row.commit && d.isTaken[w.position] })
	if followsMessage || len(d.stated) > 0 || !d.isOnlyMessage(row, e) {
		return write{}, false
	}
	if d.again == nil || d.again.hasRowLike(row) { // even the whole request keeps no copy from its work
		return write{}, false
	}
	// A row that is changed again may be a lock.
	for _, w := range lists.Keep(earlier, func(w write) bool { return !w.isTakenUp && !d.precedesCall(w, row) }) {
		retry, isTried := d.retryAfter(w, row)
		isNoted := slices.ContainsFunc(d.stops, func(s Stop) bool { return d.writes[s.write].commit == w.commit && s.row == row.position })
		if isTried && !retry.HasStoredMessage() {
			return w, true
		} else if !isTried && !isNoted {
			d.stops = append(d.stops, d.stopAfter(w, row))
		}
	}
	return write{}, false
}

func (d *decider) stopAfter(w, row write) Stop {
	s := Stop{write: w.position, row: row.position, done: d.nthChangeOf(w), due: d.nthChangeOf(row)}
	for _, done := range lists.Keep(d.writes, func(done write) bool { return done.commit <= w.commit && !done.isIncidental }) {
		s.Tables = lists.AppendNew(s.Tables, done.SQLName)
	}
	return s
}

func (d *decider) retryAfter(w, row write) (_ Retry, isTried bool) {
	at := slices.IndexFunc(d.retries, func(r Retry) bool { return d.writes[r.write].commit == w.commit && r.row == row.position })
	if at < 0 {
		return Retry{}, false
	}
	return d.retries[at], true
}

// precedesCall reports whether the row's event may tell how a call after the write has ended, such as a payment.
func (d *decider) precedesCall(w, row write) bool {
	return slices.ContainsFunc(d.calls, func(at time.Duration) bool { return w.at <= at && at <= row.at })
}

// isPreparation reports whether a retry or a second copy has stored its event without such a write, which then has decided nothing.
func (d *decider) isPreparation(w, row write) bool {
	again := d.again
	if retry, isTried := d.retryAfter(w, row); isTried {
		again = &retry.Activity
	}
	return again != nil && again.hasRowLike(row) && !again.hasRowLike(w)
}
