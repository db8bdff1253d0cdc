package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// exchange is a request of the manifest and an answer to it. The request gets a rule for each value that a later one uses.
type exchange struct {
	request *manifest.Request
	answer  infer.Answer
}

// cloneRequests returns copies that can be given rules without changing the originals.
func cloneRequests(requests []manifest.Request) (clones []*manifest.Request) {
	for _, r := range requests {
		r.Save = maps.Clone(r.Save)
		clones = append(clones, &r)
	}
	return clones
}

func (e exchange) save(name, rule string) {
	saves := map[string]string{name: rule}
	maps.Copy(saves, e.request.Save)
	e.request.Save = saves
}

// bindVariables adds a rule for each variable of the request to the exchange that has its value. Among equally good
// answers the last one counts.
func (w *Watcher) bindVariables(r *manifest.Request, earlier []exchange) *target.TargetError {
	earlier = slices.Concat(w.setupExchanges, earlier)
	var answers []infer.Answer
	for _, e := range earlier {
		answers = append(answers, e.answer)
	}
	for _, name := range request.SavedNames(*r) {
		if slices.ContainsFunc(earlier, func(e exchange) bool { return e.request.Save[name] != "" }) {
			continue
		}
		switch i, field, ok := infer.SavedValue(name, answers); {
		case ok:
			earlier[i].save(name, field.Rule)
		case slices.Contains(w.QuotedNames, name) && name != strings.ToUpper(name): // see [Watcher.runSetup]
			*r = request.WithSaved(*r, map[string]string{name: "$" + name})
		default:
			return &target.TargetError{Stage: target.StageOrder, What: fmt.Sprintf("no earlier answer has a field that is named like $%s", name),
				Mend: "name the variable after the field of the answer that has its value"}
		}
	}
	return nil
}

// renewVersions saves a version again from each later answer that has it, because a service refuses an old one.
func renewVersions(exchanges []exchange) {
	for i, e := range exchanges {
		for name, rule := range e.request.Save {
			for _, later := range exchanges[i+1:] {
				if request.IsVersionName(name) && infer.Find(rule, later.answer.Message) != "" {
					later.save(name, rule)
				}
			}
		}
	}
}

// valuesOf returns the values that the rules find in the answers. A later answer replaces the value of an earlier one.
func valuesOf(exchanges []exchange) map[string]string {
	values := map[string]string{}
	for _, e := range exchanges {
		for name, rule := range e.request.Save {
			if value := infer.Find(rule, e.answer.Message); value != "" {
				values[name] = value
			}
		}
	}
	return values
}

// dropUnusedRules removes the rules whose values no request uses. A rule that finds nothing would fail its request.
func dropUnusedRules(requests []*manifest.Request) {
	var used []string
	for _, r := range requests {
		used = append(used, request.SavedNames(*r)...)
	}
	for _, r := range requests {
		r.Save = maps.Clone(r.Save)
		maps.DeleteFunc(r.Save, func(name, _ string) bool { return !slices.Contains(used, name) })
	}
}

func plainRequests(requests []*manifest.Request) (plain []manifest.Request) {
	for _, r := range requests {
		plain = append(plain, *r)
	}
	return plain
}
