package history

import (
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file finds the commits that the app makes for a consumer, which has called its API.

// AppCall is the beginning or the answer of a consumer's call to the app. A GET is only a lookup, and is not recorded.
type AppCall struct {
	Program faults.Role `json:"program"`
	// ID is the same in both events of a call. A call whose caller has left has no answer, and the app may go on with it.
	ID       int64 `json:"id"`
	IsAnswer bool  `json:"is_answer,omitempty"`
}

// CallersOfApp has each program with an [AppCall].
func CallersOfApp(h []Event) map[faults.Role]bool {
	hasCalled := map[faults.Role]bool{}
	for _, e := range h {
		if e.AppCall != nil {
			hasCalled[e.AppCall.Program] = true
		}
	}
	return hasCalled
}

// Callers says for which consumers the app may have made a commit.
type Callers struct {
	// Waiting has the programs that were waiting for the app when the transaction began.
	Waiting []faults.Role
	// Earlier has those that had called it, because the app may work after its answer. It is empty during a client's request.
	Earlier []faults.Role
	// HasRequest means that the app was also answering a client.
	HasRequest bool
}

// Only returns the program whose call alone explains the commit, or "".
func (c Callers) Only() faults.Role {
	if len(c.Waiting) != 1 || c.HasRequest {
		return ""
	}
	return c.Waiting[0]
}

// AppCallers returns a function that takes the exchange of a commit.
func (v *View) AppCallers() func(*Exchange) Callers {
	type moment struct {
		seq              int
		waiting, earlier []faults.Role
	}
	var open []AppCall
	moments := []moment{{}}
	for _, e := range v.Events {
		if e.AppCall == nil {
			continue
		}
		if open = slices.DeleteFunc(open, func(c AppCall) bool { return c.ID == e.AppCall.ID }); !e.AppCall.IsAnswer {
			open = append(open, *e.AppCall)
		}
		now := moment{seq: e.Seq, earlier: lists.AppendNew(slices.Clip(moments[len(moments)-1].earlier), e.AppCall.Program)}
		for _, c := range open {
			now.waiting = lists.AppendNew(now.waiting, c.Program)
		}
		moments = append(moments, now)
	}
	return func(x *Exchange) Callers {
		if len(moments) == 1 || x.Program() != faults.App {
			return Callers{}
		}
		if earlier := x.TransactionSoFar(); len(earlier) > 0 {
			x = earlier[0]
		}
		last := moments[sort.Search(len(moments), func(i int) bool { return moments[i].seq > x.First.Seq })-1]
		if v.requestDuring(x) != nil {
			return Callers{Waiting: last.waiting, HasRequest: true}
		}
		return Callers{Waiting: last.waiting, Earlier: last.earlier}
	}
}
