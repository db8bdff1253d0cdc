package footprint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Outcome says how often an event has had each of its effects.
type Outcome struct {
	EventID string
	// Missing and Repeated are the effects that it has had less and more than once.
	Missing, Repeated []manifest.Effect
	// Doubtful are those that it lacks, unless a commit that names no event has served several events at once.
	Doubtful []manifest.Effect
	// Unattributed are those whose count depends on who has made a commit. Only [CountOfGuest] and [CountAmongRivals] find them.
	Unattributed []manifest.Effect
	// Unkeyed are the calls that it has had again, in a way that the receiver cannot recognize.
	Unkeyed []manifest.Effect
	// Instead is a line of a footprint with a status such as failed, which the event has got in place of a listed one.
	Instead string
	// StandIn is another program whose work [Counter.WithStandIns] has counted too.
	StandIn faults.Role
	// Times is the highest count of an effect if one is repeated, and otherwise 0 if one is missing or doubtful.
	Times int
	// Reverted is the effect of the order's newest event that a duplicate of this one has overwritten, or nil. A duplicate of
	// that newer event may still repair it.
	Reverted *manifest.Effect
}

// TimesOf returns how often the event has had one of its effects.
func (o Outcome) TimesOf(e manifest.Effect) int {
	switch {
	case slices.Contains(o.Repeated, e):
		return o.Times
	case slices.Contains(o.Missing, e), slices.Contains(o.Doubtful, e):
		return 0
	}
	return 1
}

// Count returns the outcome of each delivered event for which the footprint has an effect.
func Count(r Record, f manifest.Footprint) (outcomes []Outcome) {
	// Most commits are the app's and the relay's. They matter only if the consumer changes their tables too.
	isWritten := map[string]bool{}
	for _, c := range r.Commits {
		for _, change := range c.Changes {
			isWritten[change.Table] = isWritten[change.Table] || c.IsOwn
		}
	}
	r.Commits = lists.Keep(r.Commits, func(c Commit) bool {
		return slices.ContainsFunc(c.Changes, func(change outboxrow.Change) bool { return isWritten[change.Table] })
	})
	t := newTally(r, f)
	reverted := t.revertedByDuplicate()
	for _, e := range t.events {
		if len(f.Of(e.Type)) > 0 && !e.IsOld {
			o := t.outcomeOf(e)
			o.Reverted = reverted[e]
			outcomes = append(outcomes, o)
		}
	}
	return outcomes
}

// tally gives each write to the events that have caused it.
type tally struct {
	*index
	footprint manifest.Footprint
	// accounts has the effects without their counts as keys, because two types of event may add different numbers of rows.
	accounts    map[manifest.Effect]*account
	faults      []Span
	commitCount int
	statuses    map[statusKey]*status
}

// account follows one effect.
type account struct {
	effect       manifest.Effect
	shareByEvent map[*event]*share
	// open holds the events that lack the effect, and the last delivered one. A commit that names nothing belongs to one of them.
	open []*event
	// hasWriteWithoutCause means that the consumer has made such a write before it had any event for it.
	hasWriteWithoutCause bool
	// hasNamedRow means that such a row has named an event or an order.
	hasNamedRow bool
	// isLog means that the rows record attempts.
	isLog bool
	// turnAtLastDelete is the number of deliveries when the consumer last deleted a row of the table.
	turnAtLastDelete, turn int
	// shareByKey has the keys of the calls that have named nothing. unansweredRedeliveries have brought no repeat of one so far.
	shareByKey             map[string]*share
	unansweredRedeliveries int
}

// share is what one event has got of one effect.
type share struct {
	due, got int
	// isCovered means that one row stands for a whole batch, or that the rows were complete before they were replaced.
	isCovered, isDoubtful bool
	// lastCommit and lastTurn say when the event last got something.
	lastCommit, lastTurn int
	decline              decline
	// reportedAt is the number of a commit, or 0. See [tally.noteReport].
	reportedAt int
	// statuses are those of another row that its rows have recorded.
	statuses []string
	// calls and keys are those of the calls that were due. The two flags describe the further calls.
	calls                            []outboxrow.Row
	keys                             []string
	isRepeated, isRepeatedWithoutKey bool
	// guess is the last of those calls that has named nothing, or nil.
	guess *guessedCall
}

func uncounted(e manifest.Effect) manifest.Effect {
	e.Times = 1
	return e
}

func newTally(r Record, f manifest.Footprint) *tally {
	t := &tally{index: newIndex(r.OrderTable), footprint: f, faults: r.Faults, accounts: map[manifest.Effect]*account{}, statuses: map[statusKey]*status{}}
	for _, effects := range f {
		for _, e := range effects {
			t.accounts[uncounted(e)] = &account{effect: e, shareByEvent: map[*event]*share{}, shareByKey: map[string]*share{}}
		}
	}
	t.replay(r, t.addDelivery, t.addCommit)
	return t
}

func (t *tally) addDelivery(e *event) {
	for _, effect := range t.footprint.Of(e.Type) {
		a := t.accounts[uncounted(effect)]
		if a.shareByEvent[e] == nil {
			a.shareByEvent[e] = &share{due: effect.Times, isCovered: effect.Verb == manifest.Ignore}
		} else {
			a.unansweredRedeliveries++
		}
		if a.open = append(a.open, e); !e.IsUncommitted {
			a.turn = e.turn
		}
	}
}

func (t *tally) addCommit(tx transaction) {
	t.commitCount++
	for _, w := range tx.writes {
		for _, a := range t.accounts {
			if strings.EqualFold(w.Table, a.effect.Table) && a.effect.Verb != manifest.Ignore {
				t.addWrite(a, tx, w)
				t.followStatus(a, w)
			}
		}
	}
}

func (a *account) lacks(e *event) bool { return a.shareByEvent[e].got < a.shareByEvent[e].due }

func (t *tally) addWrite(a *account, tx transaction, w write) {
	if w.Kind == history.ChangeDelete {
		a.turnAtLastDelete = a.turn
	}
	if !w.fits(a.effect) {
		t.noteDeclined(a, tx, w)
		t.noteRepeatedUpsert(a, w)
		return
	}
	a.hasNamedRow = a.hasNamedRow || len(w.byID)+len(w.byOrder) > 0
	causes, areAll := tx.causesOf(w, func(e *event) bool { return a.shareByEvent[e] != nil })
	if tx.namesNothing() {
		a.open = slices.DeleteFunc(a.open, func(e *event) bool { return !a.lacks(e) && e.turn != a.turn })
		causes, areAll = a.open, false
	}
	// Only a new row can prove an effect without a commit, and only if no committed call accounts for it.
	if due := lists.Keep(causes, func(e *event) bool { return !e.IsUncommitted }); w.Kind != history.ChangeInsert || slices.ContainsFunc(due, a.lacks) {
		causes = due
	}
	t.noteReport(a, w, causes)
	switch {
	case len(causes) == 0:
		a.hasWriteWithoutCause = a.hasWriteWithoutCause || tx.namesNothing()
	case a.effect.Verb == manifest.CallOut:
		a.addCall(w, causes, areAll)
	case a.effect.Verb == manifest.Insert && t.recordsFailedCall(w, a.likeliest(causes)):
		a.cover([]*event{a.likeliest(causes)})
	case a.effect.Verb == manifest.Insert:
		t.noteLog(a, tx, w, a.likeliest(causes))
		a.addRow(causes, areAll && len(causes) > 1)
	case a.effect.Verb == manifest.Adjust && !w.changesNumber(a.effect.Column): // a total that is computed anew may be right already
		a.markDoubtful(causes)
	case a.effect.Verb == manifest.Adjust && areAll && tx.mayHoldFailedAttempts(causes):
		a.cover(causes)
	default:
		a.addUpdate(causes, areAll || a.effect.Verb.IsIdempotent() && !tx.namesNothing(), t.commitCount)
	}
}

// likeliest returns the event that a write belongs to if it belongs to only one. The total is right even if the choice is not.
func (a *account) likeliest(causes []*event) *event {
	if lacking := lists.Keep(causes, a.lacks); len(lacking) > 0 {
		return lastDelivered(lacking)
	}
	return lastDelivered(causes)
}

func (a *account) addRow(causes []*event, isOfBatch bool) {
	e := a.likeliest(causes)
	s := a.shareByEvent[e]
	if s.lastTurn < e.turn && a.turnAtLastDelete >= e.turn { // the consumer replaces the rows of an earlier delivery
		s.got, s.isCovered = 0, s.isCovered || s.got >= s.due
	}
	s.got, s.lastTurn = s.got+1, e.turn
	if isOfBatch {
		a.cover(causes)
	}
}

func (a *account) cover(events []*event) {
	for _, e := range events {
		a.shareByEvent[e].isCovered = true
	}
}

// addUpdate counts a transaction once, however many rows it updates for an event.
func (a *account) addUpdate(causes []*event, areAll bool, commit int) {
	if slices.ContainsFunc(causes, func(e *event) bool { return a.shareByEvent[e].lastCommit == commit }) {
		return
	}
	served := lists.Keep(causes, a.lacks)
	if !areAll || len(served) == 0 {
		served = []*event{a.likeliest(causes)}
		a.markDoubtful(lists.Keep(causes, func(e *event) bool { return e != served[0] && e.earlierFaults == served[0].earlierFaults }))
	}
	for _, e := range served {
		s := a.shareByEvent[e]
		s.got, s.lastCommit = s.got+1, commit
	}
}

func (a *account) markDoubtful(events []*event) {
	for _, e := range events {
		a.shareByEvent[e].isDoubtful = true
	}
}

func (t *tally) outcomeOf(e *event) Outcome {
	o := Outcome{EventID: e.ID, Times: 1}
	for _, effect := range t.footprint.Of(e.Type) {
		switch s := t.accounts[uncounted(effect)].shareByEvent[e]; {
		case s.isRepeatedWithoutKey && s.got >= s.due:
			o.Unkeyed = append(o.Unkeyed, effect)
		case s.got > s.due && !effect.Verb.IsIdempotent():
			o.Repeated, o.Times = append(o.Repeated, effect), max(o.Times, (s.got+s.due-1)/s.due)
		case s.got >= s.due, s.isCovered, e.MayHaveNoEffect, e.IsSuperseded && effect.Verb.IsIdempotent():
		case t.hasReportedDecline(e, s):
			if o.Instead = s.decline.line; s.decline.followsFault || t.accounts[uncounted(effect)].hasOnlyDeclines() {
				o.Doubtful = append(o.Doubtful, effect)
			}
		case s.decline.commit > 0 && t.accounts[uncounted(effect)].hasUnprovokedDecline():
			o.Doubtful, o.Instead = append(o.Doubtful, effect), s.decline.line
		case s.isDoubtful:
			o.Doubtful = append(o.Doubtful, effect)
		default:
			o.Missing, o.Instead = append(o.Missing, effect), cmp.Or(s.decline.line, o.Instead)
		}
	}
	if len(o.Repeated) == 0 && len(o.Missing)+len(o.Doubtful) > 0 {
		o.Times = 0
	}
	return o
}

// fits reports whether a write to the effect's table is of the effect's kind. The first event may create the row that later ones update.
func (w write) fits(e manifest.Effect) bool {
	switch {
	case w.call != nil, e.Verb == manifest.CallOut:
		return w.call != nil && w.call.fits(e)
	case e.Verb == manifest.Insert:
		return w.Kind == history.ChangeInsert
	case e.Verb == manifest.Delete, w.Kind == history.ChangeDelete:
		return e.Verb == manifest.Delete && w.Kind == history.ChangeDelete
	case e.Column == "":
		return true
	}
	c, isSet := columnOf(w.Row, e.Column)
	asNumber := map[string]string{"true": "1", "false": "0"} // MySQL logs a truth value so
	hasValue := c.Value == e.Value || c.Value != "" && c.Value == asNumber[e.Value]
	return isSet && (e.Value == "" || hasValue)
}

func (w write) changesNumber(column string) bool {
	c, isNew := columnOf(w.newColumns(), column)
	return isNew && (w.Kind != history.ChangeInsert || strings.Trim(c.Value, "0.") != "")
}
