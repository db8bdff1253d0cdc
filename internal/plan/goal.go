package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// goal fixes the first fault of a random scenario: its kind of exchange, its moment and its kind.
// The draw chooses the occurrence, the replica and the restart.
type goal struct {
	exchange exchangeKind
	moment   faults.Moment
	do       faults.Kind
	name     string
}

// goalName returns the name of the goal that a fault at a point meets. It decides the order of the draws.
func goalName(p faults.Point, do faults.Kind) string {
	s := traffic.SeriesOf(p)
	return fmt.Sprintf("%s at %s/%s %q %s", do, s.Role, s.Server, s.Label, p.Moment)
}

func (s Space) listGoals() (list []goal) {
	seen := map[string]bool{}
	for _, e := range s.exchanges {
		for _, m := range e.moments {
			for _, do := range s.kinds {
				if name := goalName(faults.Point{Link: e.link, Label: string(e.label), Moment: m}, do); !seen[name] {
					seen[name] = true
					list = append(list, goal{e, m, do, name})
				}
			}
		}
	}
	return list
}

// PreferUnvisited returns a space whose draws prefer the exchanges, moments and kinds of fault that the list
// does not have. It does not tell occurrences, replicas and restarts apart.
func (s Space) PreferUnvisited(list []faults.Fault) Space {
	visited := map[string]bool{}
	for _, f := range list {
		if f.At != nil {
			visited[goalName(*f.At, f.Do)] = true
		}
	}
	s.unvisited = slices.DeleteFunc(slices.Clone(s.goals), func(g goal) bool { return visited[g.name] })
	return s
}

// goalOfDraw returns the goal of the i-th draw. One of every four draws has none. The others go
// through the unvisited goals, and then repeatedly through all goals, in an order that the seed gives.
// The goal depends only on the seed and on i, so no draw depends on when another one finished.
func (s Space) goalOfDraw(seed uint64, i int) *goal {
	// The position of the free draw varies, so that shards that take every n-th draw each get their share.
	group, position := i/4, i%4
	free := int(hashName(seed, fmt.Sprint("four ", group)) % 4)
	if len(s.goals) == 0 || position == free {
		return nil
	}
	if position > free {
		position--
	}
	step, goals, lap := 3*group+position, s.unvisited, 0
	if step >= len(goals) {
		step -= len(goals)
		goals, lap = s.goals, 1+step/len(s.goals)
		step %= len(s.goals)
	}
	return &sortByHash(goals, seed, func(g goal) string { return fmt.Sprint("lap ", lap, g.name) })[step]
}
