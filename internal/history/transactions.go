package history

import (
	"cmp"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Transaction is a commit in the Postgres WAL, and the exchange during which it happened.
type Transaction struct {
	Commit
	// CommittedBy is the exchange that caused the commit. It is empty, but not nil, if the commit bypassed the proxies.
	CommittedBy *Exchange
	// Rivals are the other programs that were committing at that moment, on connections that send the same statements.
	Rivals []faults.Role
}

// MatchCommitsToExchanges finds, for each commit, the exchange during which it happened.
//
// Several exchanges may have been in flight. These preferences choose among them, in order:
//   - If one of them is a guest's, an exchange is preferred if its own transaction has a statement for one of the changes.
//   - An exchange that reports a commit is preferred if its connection sent a statement for each of the commit's changes.
//   - The first commit that names an order comes from the app.
//   - An exchange whose answer reports a commit is preferred, but only for one commit.
//   - Such an exchange is also preferred if its connection sent statements for the commit's changes.
//   - An exchange that is the only such one for another commit is passed over.
//   - Among the commits of one program, the first answer is preferred.
//   - A request that is usually in flight during a commit is preferred to a poll, which is in flight only by chance.
//   - Among pipelined requests, the last request is preferred.
func (v *View) MatchCommitsToExchanges(commits []Commit) []Transaction {
	if len(commits) == 0 {
		return nil
	}
	return matchCommits(commits, v.ExchangesAsSent())
}

func matchCommits(commits []Commit, sent Exchanges) (list []Transaction) {
	if len(commits) == 0 {
		return nil
	}
	// The WAL's order is not quite the order of the commits' times, so the search by time needs a list of its own.
	indexesByTime := make([]int, len(commits))
	for i := range indexesByTime {
		indexesByTime[i] = i
	}
	slices.SortFunc(indexesByTime, func(a, b int) int { return cmp.Compare(commits[a].At, commits[b].At) })
	inFlight := make([][]*Exchange, len(commits))
	sentLabels := map[int]map[string]bool{} // by connection
	total, overlapping := map[string]int{}, map[string]int{}
	for _, x := range sent {
		if x.Request == nil || x.Server() != faults.Postgres {
			continue
		}
		if sentLabels[x.Conn] == nil {
			sentLabels[x.Conn] = map[string]bool{}
		}
		for _, statement := range label.Of(x.Request.Wire.Label).Statements() {
			sentLabels[x.Conn][string(statement)] = true
		}
		overlaps := false
		first := sort.Search(len(commits), func(k int) bool { return commits[indexesByTime[k]].At >= x.Request.At })
		for _, i := range indexesByTime[first:] {
			if x.Answer != nil && commits[i].At > x.Answer.At {
				break
			}
			inFlight[i], overlaps = append(inFlight[i], x), true
		}
		if total[x.roleAndLabel()]++; overlaps {
			overlapping[x.roleAndLabel()]++
		}
	}
	keepSameDatabase(commits, inFlight)
	isNeeded := findOnlyExplanations(commits, inFlight, sentLabels)
	knownOrders, usedRequests, noExchange := map[string]bool{}, map[*Event]bool{}, &Exchange{}
	for i, c := range commits {
		hasNewOrder := false
		for _, r := range c.Rows {
			for _, order := range r.Orders {
				hasNewOrder, knownOrders[order] = hasNewOrder || !knownOrders[order], true
			}
		}
		fits := func(x *Exchange) bool { return x.reportsCommit() && c.mayAllComeFrom(sentLabels[x.Conn]) }
		fitting := lists.Keep(inFlight[i], fits)
		// A request without an answer stays in flight for ever, but it can commit only once.
		candidates := slices.DeleteFunc(inFlight[i], func(x *Exchange) bool { return x.Answer == nil && usedRequests[x.Request] })
		candidates = preferOwnStatements(candidates, c, usedRequests)
		// A consumer commits before the app does if the app publishes before its commit.
		candidates = preferMatching(candidates, func(x *Exchange) bool { return fits(x) && !usedRequests[x.Request] })
		// A cut may take the answer away, while another role's poll has one.
		candidates = preferMatching(candidates, func(x *Exchange) bool {
			mayCommit := x.Answer == nil || x.reportsCommit() && !usedRequests[x.Request]
			return mayCommit && c.mayComeFrom(sentLabels[x.Conn])
		})
		candidates = preferMatching(candidates, func(x *Exchange) bool { return hasNewOrder && x.ArrivedFrom(faults.App) })
		// No statement shows what a function writes. Its commit must not take the request that a later commit needs.
		candidates = preferMatching(candidates, func(x *Exchange) bool { return x.reportsCommit() && !usedRequests[x.Request] && !isNeeded[x] })
		candidates = preferMatching(candidates, func(x *Exchange) bool { return x.reportsCommit() && !usedRequests[x.Request] })
		candidates = preferMatching(candidates, func(x *Exchange) bool { return x.Answer != nil })
		candidates = preferMatching(candidates, func(x *Exchange) bool { return x.reportsCommit() && c.mayComeFrom(sentLabels[x.Conn]) })
		candidates = preferFirstAnswered(candidates)
		t, best := Transaction{Commit: c, CommittedBy: noExchange}, 0.0
		for _, x := range candidates {
			if share := float64(overlapping[x.roleAndLabel()]) / float64(total[x.roleAndLabel()]); share >= best {
				t.CommittedBy, best = x, share
			}
		}
		t.Rivals = programsBeside(t.CommittedBy, fitting)
		list, usedRequests[t.CommittedBy.Request] = append(list, t), true
	}
	return list
}

// findOnlyExplanations returns each request that is the only one whose statements fit a commit.
func findOnlyExplanations(commits []Commit, inFlight [][]*Exchange, labelsByConn map[int]map[string]bool) map[*Exchange]bool {
	found := map[*Exchange]bool{}
	for i, c := range commits {
		if fitting := lists.Keep(inFlight[i], func(x *Exchange) bool { return x.reportsCommit() && c.mayComeFrom(labelsByConn[x.Conn]) }); len(fitting) == 1 {
			found[fitting[0]] = true
		}
	}
	return found
}

func programsBeside(chosen *Exchange, exchanges []*Exchange) (programs []faults.Role) {
	for _, x := range exchanges {
		if x.Program() != chosen.Program() {
			programs = append(programs, x.Program())
		}
	}
	return programs
}

// preferFirstAnswered decides between the connections of one program that commit at once. The request with the later answer may be
// the only one that fits the next commit, which would otherwise go to another program.
func preferFirstAnswered(candidates Exchanges) []*Exchange {
	return lists.Keep(candidates, func(x *Exchange) bool {
		return !x.reportsCommit() || !candidates.Any(func(other *Exchange) bool {
			isRival := other.reportsCommit() && other.Conn != x.Conn && other.Program() == x.Program()
			return isRival && other.Answer.At < x.Answer.At
		})
	})
}

// preferOwnStatements decides between a guest and its host, whose pooled connections have sent the same statements.
func preferOwnStatements(candidates Exchanges, c Commit, usedRequests map[*Event]bool) []*Exchange {
	if !candidates.Any(func(x *Exchange) bool { return x.guest != "" }) {
		return candidates
	}
	return preferMatching(candidates, func(x *Exchange) bool {
		labels := map[string]bool{}
		for _, earlier := range x.TransactionSoFar() {
			for _, s := range earlier.Label.Statements() {
				labels[string(s)] = true
			}
		}
		return !usedRequests[x.Request] && c.mayComeFrom(labels)
	})
}

// mayComeFrom reports whether one of the labels is a statement for a change of the commit. An insert with ON CONFLICT may update a row.
func (c Commit) mayComeFrom(labels map[string]bool) bool {
	return slices.ContainsFunc(c.changes(), func(r Changed) bool {
		return labels[r.Kind+" "+r.TableInSQL()] || r.Kind == ChangeUpdate && labels[ChangeInsert+" "+r.TableInSQL()]
	})
}

// mayAllComeFrom reports whether the labels have a statement for each change of the commit.
func (c Commit) mayAllComeFrom(labels map[string]bool) bool {
	return !slices.ContainsFunc(c.changes(), func(r Changed) bool { return !labels[r.Kind+" "+r.TableInSQL()] })
}

// Changes returns all rows that the transaction changed, whether they name an order or not.
func (t Transaction) Changes() []Changed { return t.changes() }

// preferMatching returns only the exchanges that match. If no exchange matches, it returns the whole list.
func preferMatching(list []*Exchange, matches func(*Exchange) bool) []*Exchange {
	if !slices.ContainsFunc(list, matches) {
		return list
	}
	return slices.DeleteFunc(list, func(x *Exchange) bool { return !matches(x) })
}

func (x *Exchange) roleAndLabel() string { return x.Link.Role + " " + string(x.Label) }

// reportsCommit reports whether the answer itself says that work was committed.
func (x *Exchange) reportsCommit() bool {
	return x.Answer != nil && x.Answer.Wire.Ended == EndedCommit && !x.Label.IsIdle()
}

// IsCommitPrepared reports whether the request is the second phase of a commit.
func (x *Exchange) IsCommitPrepared() bool {
	return x.Request != nil && x.SentKind() == label.KindCommitPrepared
}
