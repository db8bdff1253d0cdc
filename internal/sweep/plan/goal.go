package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// faultTemplate describes the first fault of a random scenario by its kind of exchange, its moment and its kind of
// fault. The occurrence number, the replica and the restart condition are chosen at random.
type faultTemplate struct {
	exchange  exchangeKind
	moment    faults.Moment
	faultKind faults.Kind
	with      faults.Refusal
	name      string
}

// templateName returns the name of the [faultTemplate] that matches a fault at a point. The hash of this name
// decides the order in which the templates are used.
func templateName(p faults.Point, do faults.Kind, with faults.Refusal) string {
	s := history.SeriesOf(p)
	return strings.TrimSpace(fmt.Sprintf("%s at %s/%s %q %s %s", do, s.Role, s.Server, s.Label, p.Moment, with))
}

func (s ScenarioSpace) listTemplates() (list []faultTemplate) {
	seen := map[string]bool{}
	add := func(e exchangeKind, m faults.Moment, do faults.Kind, with faults.Refusal) {
		if name := templateName(faults.Point{Link: e.link, Label: string(e.label), Moment: m}, do, with); !seen[name] {
			seen[name] = true
			list = append(list, faultTemplate{e, m, do, with, name})
		}
	}
	for _, e := range s.exchanges {
		for _, m := range e.moments {
			for _, do := range withoutRefusals(s.faultKinds) {
				add(e, m, do, "")
			}
		}
		for _, with := range e.refusals {
			if slices.Contains(s.faultKinds, faults.Refuse) {
				add(e, faults.Before, faults.Refuse, with)
			}
		}
	}
	return list
}

// PreferUntested returns a copy of the space that prefers faults that are not in the list. Two faults count as
// equal if they differ only in the occurrence number, the replica or the restart condition.
func (s ScenarioSpace) PreferUntested(list []faults.Fault) ScenarioSpace {
	visited := map[string]bool{}
	for _, f := range list {
		if f.At != nil {
			visited[templateName(*f.At, f.Do, f.With)] = true
		}
	}
	s.untestedTemplates = slices.DeleteFunc(slices.Clone(s.templates), func(g faultTemplate) bool { return visited[g.name] })
	return s
}

// templateForScenario returns the template for the first fault of random scenario i. One in four scenarios has no
// template. The other scenarios first use the templates that the sweep has not tested, and then cycle through all
// templates. The result depends only on the seed and on i, so it does not depend on the timing of other trials.
func (s ScenarioSpace) templateForScenario(seed uint64, i int) *faultTemplate {
	// In each group of four scenarios, vary which one has no template. Otherwise a shard that takes every n-th
	// scenario might never get a scenario without a template.
	group, position := i/4, i%4
	free := int(hashName(seed, fmt.Sprint("four ", group)) % 4)
	if len(s.templates) == 0 || position == free {
		return nil
	}
	if position > free {
		position--
	}
	step, goals, lap := 3*group+position, s.untestedTemplates, 0
	if step >= len(goals) {
		step -= len(goals)
		goals, lap = s.templates, 1+step/len(s.templates)
		step %= len(s.templates)
	}
	return &sortByHash(goals, seed, func(g faultTemplate) string { return fmt.Sprint("lap ", lap, g.name) })[step]
}
