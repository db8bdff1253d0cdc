package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// exchange is a request of the manifest and an answer to it. The request gets a rule for each value that a later one uses.
type exchange struct {
	request *manifest.Request
	answer  request.Answer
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
	var answers []request.Answer
	for _, e := range earlier {
		answers = append(answers, e.answer)
	}
	for _, name := range request.SavedNames(*r) {
		if slices.ContainsFunc(earlier, func(e exchange) bool { return e.request.Save[name] != "" }) {
			continue
		}
		switch i, field, ok := request.SavedValue(name, answers); {
		case ok:
			// A later answer may repeat the id, and only the first request can make another row.
			hasValue := func(e exchange) bool { return request.Find(field.Rule, e.answer.Message) == field.Value }
			if request.IsIDName(name) && len(field.Value) > 0 {
				i = slices.IndexFunc(earlier, hasValue)
			}
			earlier[i].save(name, field.Rule)
		case slices.Contains(w.QuotedNames, name) && name != strings.ToUpper(name): // a name in capitals is meant as a variable
			*r = request.WithSaved(*r, map[string]string{name: "$" + name})
		default:
			return &target.TargetError{Stage: target.StageOrder, What: fmt.Sprintf("no earlier answer has a field that is named like $%s", name),
				Mend: "name the variable after the field of the answer that has its value; to load rows, give --setup an SQL file in place of a " + databases.Of(w.Target.Database.Kind).Client + " command"}
		}
	}
	return nil
}

// renewVersions saves a version again from each later answer that has it, because a service refuses an old one.
func renewVersions(exchanges []exchange) {
	for i, e := range exchanges {
		for name, rule := range e.request.Save {
			for _, later := range exchanges[i+1:] {
				if request.IsVersionName(name) && request.Find(rule, later.answer.Message) != "" {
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
			if value := request.Find(rule, e.answer.Message); value != "" {
				values[name] = value
			}
		}
	}
	return values
}

// withoutUnusedRules returns the requests without the rules whose values none of them uses. A rule that finds nothing would fail its request.
func withoutUnusedRules(exchanges []exchange) (requests []manifest.Request) {
	var used []string
	for _, e := range exchanges {
		used = append(used, request.SavedNames(*e.request)...)
	}
	for _, e := range exchanges {
		r := *e.request
		r.Save = maps.Clone(r.Save)
		maps.DeleteFunc(r.Save, func(name, _ string) bool { return !slices.Contains(used, name) })
		requests = append(requests, r)
	}
	return requests
}
