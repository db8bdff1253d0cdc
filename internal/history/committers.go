package history

import (
	"slices"
	"strings"
)

// kind is the same for the exchanges that a role has under one label.
func (x Exchange) kind() string { return x.Role() + " " + x.Label }

// toldCommit reports whether the answer itself tells that work was committed.
func (x Exchange) toldCommit() bool {
	return x.Answer != nil && x.Answer.Wire.Ended == "commit" && !strings.HasSuffix(x.Label, " idle")
}

// CommitsPrepared reports whether the request is the second phase of a commit.
func (x Exchange) CommitsPrepared() bool {
	return x.Request != nil && strings.HasPrefix(x.Request.Wire.Label, "commit prepared")
}

// CommittedBy finds, for each of the commits, the exchange during which it happened. It is zero
// where none was under way: somebody committed past the proxies.
//
// Several may have been under way. An order first appears by the app; then an answer that tells of
// a commit counts, once, and first on a connection that asks for such changes;
// then how often exchanges of that label meet with a commit, which a poll
// does only by chance; and of a pipeline it is the last request.
func CommittedBy(h []Event, commits []Commit) []Exchange {
	during := make([][]Exchange, len(commits))
	asked := map[int]map[string]bool{} // the labels of each connection
	all, met := map[string]int{}, map[string]int{}
	for _, x := range ExchangesAsSent(h) {
		if x.Request == nil || x.Server() != "postgres" {
			continue
		}
		w, meets := x.Request.Wire, false
		if asked[w.Conn] == nil {
			asked[w.Conn] = map[string]bool{}
		}
		asked[w.Conn][w.Label] = true
		for i, c := range commits {
			if x.Request.At <= c.At && (x.Answer == nil || c.At <= x.Answer.At) {
				during[i], meets = append(during[i], x), true
			}
		}
		if all[x.kind()]++; meets {
			met[x.kind()]++
		}
	}
	by := make([]Exchange, len(commits))
	known, taken := map[string]bool{}, map[*Event]bool{} // orders, and requests
	for i, c := range commits {
		appears := false
		for _, r := range c.Rows {
			for _, order := range r.Orders {
				appears, known[order] = appears || !known[order], true
			}
		}
		// A request without an answer stays under way for ever, and commits once.
		list := slices.DeleteFunc(during[i], func(x Exchange) bool { return x.Answer == nil && taken[x.Request] })
		list = prefer(list, func(x Exchange) bool { return appears && x.Of("app") })
		list = prefer(list, func(x Exchange) bool { return x.toldCommit() && !taken[x.Request] })
		list = prefer(list, func(x Exchange) bool { return x.Answer != nil })
		list = prefer(list, func(x Exchange) bool {
			return x.toldCommit() && slices.ContainsFunc(slices.Concat(c.Rows, c.Others), func(r Changed) bool {
				return asked[x.Conn][r.Kind+" "+r.Table] || r.Kind == "update" && asked[x.Conn]["insert "+r.Table] // ON CONFLICT
			})
		})
		best := 0.0
		for _, x := range list {
			if share := float64(met[x.kind()]) / float64(all[x.kind()]); share >= best {
				by[i], best = x, share
			}
		}
		taken[by[i].Request] = true
	}
	return by
}

// prefer narrows a list to those that are such, if any is.
func prefer(list []Exchange, such func(Exchange) bool) []Exchange {
	if !slices.ContainsFunc(list, such) {
		return list
	}
	return slices.DeleteFunc(list, func(x Exchange) bool { return !such(x) })
}

// OnlyCommits reports whether a label names a request that commits work and does none itself. To keep
// such a request back is to keep a transaction open with all its rows written.
func OnlyCommits(label string) bool { return label == "commit" || label == "commit prepared" }
