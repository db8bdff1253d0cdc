package routes

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// OfOrder returns a target whose routes judge what its manifest has no query for, and a note that says so. An order that can be
// judged stays. A manifest that lacks no query is returned as it is.
func OfOrder(t manifest.Target) (_ manifest.Target, note string, _ error) {
	missing := manifest.MissingQueries(t.Manifest)
	if len(missing) == 0 {
		return t, "", nil
	}
	keys := strings.Join(missing, ", ")
	if why := whyNoRoutes(t.Manifest); why != "" {
		return t, "", &target.TargetError{Stage: target.StageManifest, What: "the manifest leaves out " + keys + ", and " + why, Mend: "write the missing keys, and check them with outboxtest doctor"}
	}
	var requests manifest.Requests
	if t.Requests != nil {
		requests = *t.Requests
	}
	requests.Send = append(requestsOfOrders(t.Manifest), requests.Send...)
	if manifest.CanJudgeOrder(t.Manifest) {
		t.Manifest, note = manifest.WithJudgedOrders(t.Manifest), "so its requests were also tested as routes"
	} else {
		t.Manifest, note = manifest.WithOnlyRoutes(t.Manifest), "so its requests were tested as routes, which use none of its queries and rules"
	}
	t.Requests = &requests
	return t, "The manifest leaves out " + keys + ", " + note + ".", nil
}

func whyNoRoutes(m manifest.Manifest) string {
	if keys := manifest.KeysThatNeedOrders(m); len(keys) > 0 && !manifest.CanJudgeOrder(m) {
		return keys[0] + " needs them"
	}
	for _, name := range operationsAsRoutes(m) {
		chain := requestsOfChain(m, name)
		switch {
		case manifest.HasPipedApp(m):
			return "the operation " + name + " has no request that could be a route"
		case slices.ContainsFunc(chain, request.UsesRowID) && !slices.ContainsFunc(chain, func(r manifest.Request) bool { return r.ID != "" }):
			return "only a query finds the {{.ID}} of the operation " + name + ", because app.place has no key id"
		}
	}
	return ""
}

func operationsAsRoutes(m manifest.Manifest) []string {
	if len(manifest.ConsumersWithoutQuery(m)) > 0 || !manifest.CanJudgeOrder(m) {
		return m.OperationNames()
	}
	judged := manifest.WithJudgedOrders(m).Operations
	return slices.DeleteFunc(m.OperationNames(), func(name string) bool {
		_, isJudged := judged[name]
		return isJudged
	})
}

// requestsOfOrders gives each operation an order of its own, because one operation may rule out another.
func requestsOfOrders(m manifest.Manifest) (list []manifest.Request) {
	if manifest.HasPipedApp(m) {
		return []manifest.Request{manifest.PipedOrder()}
	}
	for i, name := range append([]string{manifest.OperationPlace}, operationsAsRoutes(m)...) {
		for _, r := range requestsOfChain(m, name) {
			if r.Once == "" || i == 0 {
				list = append(list, request.AsSample(r, i+1))
			}
		}
	}
	return list
}

// requestsOfChain returns those that take a new order through the named operation.
func requestsOfChain(m manifest.Manifest, name string) (list []manifest.Request) {
	for _, step := range append(m.StepsBefore(name), name) {
		if step == manifest.OperationPlace {
			list = append(list, m.App.Place...)
		} else {
			list = append(list, m.Operations[step].Request...)
		}
	}
	return list
}
