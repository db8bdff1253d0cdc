package route

import (
	"cmp"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Attribution says which call each row of a trial belongs to, and so what each call owes.
type Attribution struct {
	// CallByCommit has the call for which the app made each commit, and CallByRow the call that each of its rows belongs to.
	// Either may be empty.
	CallByCommit []string
	CallByRow    [][]string
	// CallByName has the values by which the outputs of a repeated route name their calls.
	CallByName map[string]string
	// Pending is the number of new outbox rows that still wait.
	Pending int64

	route       *Route
	calls       []Call
	commits     []Commit
	isCommitted map[string]bool
	rowCounts   map[rowsOfCall]int
	versions    rowVersions
	// callByIdentity has the call that each new row belongs to, and callByKey the long keys of those rows.
	callByIdentity, callByKey map[string]string
	keysByCall                map[string][]string
}

// anyStates counts the rows of a change, whatever [statesOf] returns for them.
const anyStates = "*"

type rowsOfCall struct {
	token  string
	change Change
	states string
}

// Attribute follows the commits of a trial. The calls are in the order in which they were sent. An instance has one at a time.
func (r *Route) Attribute(calls []Call, commits []Commit) *Attribution {
	a := &Attribution{
		route: r, calls: calls, commits: commits, CallByName: map[string]string{}, isCommitted: map[string]bool{}, rowCounts: map[rowsOfCall]int{},
		callByIdentity: map[string]string{}, callByKey: map[string]string{}, keysByCall: map[string][]string{},
		Pending: r.countPending(commits), versions: versionsOf(r.OldRows),
	}
	for _, c := range commits {
		a.addCommit(c)
	}
	return a
}

// Route returns the route whose calls are followed.
func (a *Attribution) Route() *Route { return a.route }

// lastCallBefore returns the last call that the committing instance had got, or the zero value.
func (a *Attribution) lastCallBefore(c Commit) Call {
	sent := sort.Search(len(a.calls), func(i int) bool { return a.calls[i].SentAt > c.At })
	for _, call := range slices.Backward(a.calls[:sent]) {
		if c.Instance == call.Instance || c.Instance == "" || !a.route.IsRepeated {
			return call
		}
	}
	return Call{}
}

func (a *Attribution) addCommit(c Commit) {
	call, owner, tokens := a.lastCallBefore(c), "", make([]string, len(c.Changes))
	decides := slices.ContainsFunc(c.Changes, func(row outboxrow.Change) bool { return changeOf(row) == a.route.First })
	if decides {
		call = a.callThatCommitsLate(call)
	}
	isOfApp := c.mayBeOfApp() && !a.route.isOfHandler(c, call)
	isOfRequest := isOfApp && (call.isOpenAt(c.At) || decides)
	for i, row := range c.Changes {
		if !a.isNoise(row) {
			tokens[i] = a.callOf(row, call, isOfRequest)
		}
		if tokens[i] == "" {
			continue
		}
		if a.addNames(row, tokens[i]); isOfApp {
			a.rowCounts[rowsOfCall{tokens[i], changeOf(row), statesOf(row)}]++
			a.rowCounts[rowsOfCall{tokens[i], changeOf(row), anyStates}]++
			a.isCommitted[tokens[i]] = a.isCommitted[tokens[i]] || changeOf(row) == a.route.First
		}
		if isOfRequest && tokens[i] == call.Token && !a.route.isMark(row) {
			owner = call.Token
		}
	}
	a.CallByCommit, a.CallByRow = append(a.CallByCommit, owner), append(a.CallByRow, tokens)
}

// callThatCommitsLate returns the last call, unless that has all its deciding rows, and an earlier one has neither an answer nor a
// commit. The app may go on with a request that its client has given up.
func (a *Attribution) callThatCommitsLate(last Call) Call {
	if !a.route.IsRepeated || a.rowCounts[rowsOfCall{last.Token, a.route.First, anyStates}] < a.route.firstRowCount {
		return last
	}
	for _, earlier := range a.calls {
		lacksRows := a.rowCounts[rowsOfCall{earlier.Token, a.route.First, anyStates}] < a.route.firstRowCount
		if isGivenUp := earlier.SentAt < last.SentAt && !earlier.isAnswered(); isGivenUp && lacksRows && earlier.Instance == last.Instance {
			return earlier
		}
	}
	return last
}

// isNoise must get each row once, in the order of the log.
func (a *Attribution) isNoise(row outboxrow.Change) bool {
	if len(a.route.noise) == 0 {
		return false
	}
	changed, isKnown := a.versions.advance(row)
	return a.route.noise.explains(row, changed, isKnown)
}

// isOfHandler is true for the commit of a consumer inside the app, which may write the same table as the request.
func (r *Route) isOfHandler(c Commit, last Call) bool {
	isBeforeAnswer := last.isAnswered() && last.isOpenAt(c.At)
	// A request that its client has given up may still commit, after a delivery.
	isLateRequest := !last.isAnswered() && !r.handlerCommitsAlike && r.isLikeRequest(c)
	mayBeOfRequest := r.commitsLate || isBeforeAnswer || isLateRequest
	return c.MayBeOfHandler && !mayBeOfRequest
}

// isLikeRequest reports whether a commit has the deciding change together with another of the request's.
func (r *Route) isLikeRequest(c Commit) bool {
	changes := lists.Map(c.Changes, changeOf)
	isOfRequest := func(change Change) bool { return change != r.First && slices.Contains(r.footprint, change) }
	return slices.Contains(changes, r.First) && slices.ContainsFunc(changes, isOfRequest)
}

func (r *Route) isMark(row outboxrow.Change) bool {
	return !row.Adds() && slices.Contains(r.Outbox, row.Table)
}

// callOf goes by the row's identity, then by its names, and last by the call that was open.
func (a *Attribution) callOf(row outboxrow.Change, last Call, isOfRequest bool) string {
	r, known := a.route, a.callByIdentity[row.Identity()]
	isUsual := slices.Contains(r.Changes, changeOf(row)) || r.isDecisive(changeOf(row))
	switch {
	case known != "" && !row.Adds(), r.isMark(row):
		return known
	case isOfRequest && changeOf(row) == r.First:
		return last.Token
	case isOfRequest && (isUsual || slices.Contains(r.Outbox, row.Table)), isUsual && !r.IsRepeated:
		return cmp.Or(a.callNamedIn(row, last.Token), last.Token)
	}
	return a.callNamedIn(row, last.Token)
}

func (r *Route) isDecisive(c Change) bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool {
		return slices.ContainsFunc(o.Due, func(d Decision) bool { return d.Change == c })
	})
}

// callNamedIn returns the call whose deciding row or outbox row this row refers to, or "".
func (a *Attribution) callNamedIn(row outboxrow.Change, preferred string) (token string) {
	for _, c := range row.Row {
		if named := a.callByKey[c.Value]; token == "" || named == preferred && named != "" {
			token = named
		}
	}
	return token
}

func (a *Attribution) addNames(row outboxrow.Change, token string) {
	if !row.Adds() {
		return
	}
	if id := row.Identity(); id != "" {
		a.callByIdentity[id] = token
	}
	isCentral := row.Table == a.route.First.Table || slices.Contains(a.route.Outbox, row.Table)
	if key := keyColumnOf(row).Value; a.route.IsRepeated && row.Table == a.route.First.Table && len(key) >= minNameLength {
		a.keysByCall[token] = append(a.keysByCall[token], key)
	}
	for _, c := range row.Row {
		if isCentral && slices.Equal(row.Definition.Key, []string{c.Name}) && hasGeneratedPart(c.Value) {
			a.callByKey[c.Value] = token
		}
		for _, o := range a.route.Outputs {
			if o.Name.Table == row.Table && o.Name.Column == c.Name {
				a.CallByName[o.Name.of(c.Value)] = token
			}
		}
	}
}

// KeysOf returns those by which a consumer's row may name a call of a repeated route. The attribution may be nil.
func (a *Attribution) KeysOf(token string) []string {
	if a == nil {
		return nil
	}
	return a.keysByCall[token]
}

// IsCommitted reports whether the call may have outputs. One that commits nothing always may.
func (a *Attribution) IsCommitted(token string) bool {
	return a.isCommitted[token] || a.route.First == Change{}
}

// Ledger returns a row for each of the calls that has committed. The argument hasOutput is that of [Attribution.NotDue].
func (a *Attribution) Ledger(calls []Call, hasOutput bool) (rows []history.Row) {
	for _, c := range calls {
		if a.IsCommitted(c.Token) {
			rows = append(rows, history.Row{Order: c.Token, NotDue: history.JoinTypes(a.NotDue(c.Token, hasOutput)), Uncommitted: history.JoinTypes(a.uncommitted(c.Token))})
		}
	}
	return rows
}

// uncommitted returns the type of each message that would be a ghost, because the call has not committed the row that it names.
// It leaves out the outputs that followed their commits in the lesson: a message that reports a failure may have the same type.
func (a *Attribution) uncommitted(token string) (types []string) {
	for _, o := range a.route.Outputs {
		for _, d := range o.Due {
			if o.IsEarly && d.IsRequired && a.rowCounts[rowsOfCall{token, d.Change, anyStates}] < d.Rows {
				types = append(types, o.Type)
			}
		}
	}
	return types
}

// NotDue returns the type of each message that a committed call does not owe, because it has not got that far. The argument
// hasOutput says whether any of its messages has arrived.
func (a *Attribution) NotDue(token string, hasOutput bool) (types []string) {
	for _, o := range a.route.Outputs {
		for _, d := range o.Due {
			isDue := a.rowCounts[rowsOfCall{token, d.Change, d.States}] >= d.Rows
			if d == (Decision{}) {
				isDue = hasOutput && !o.IsDirect
			}
			if !isDue {
				types = append(types, o.Type)
			}
		}
	}
	return types
}
