package infer

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Answer is the answer to a request that comes before the orders, such as a login.
type Answer struct {
	// Request is the request's method and path.
	Request string
	fieldrule.Message
}

// SavedValue finds the value that a later request means by a variable such as TOKEN or CUSTOMER_ID. It returns the
// index of the answer that has the value.
func SavedValue(variable string, answers []Answer) (index int, field fieldrule.Field, ok bool) {
	type candidate struct {
		fieldrule.Field
		index int
	}
	want := plainName(variable)
	var found []candidate
	for i, a := range slices.Backward(answers) {
		for _, f := range fieldrule.List(a.Message) {
			if strings.EqualFold(f.Name, "Set-Cookie") {
				f.Name, f.Rule = "cookie", f.Rule+" ~ ^([^;]+)"
				f.Value = find(f.Rule, a.Message)
			}
			if strings.EqualFold(f.Rule, "header:Location") && strings.HasSuffix(want, "id") {
				f.Name, f.Rule = "id", f.Rule+" ~ ([^/]+)$"
				f.Value = find(f.Rule, a.Message)
			}
			if name := plainName(f.Name); strings.HasSuffix(name, want) || strings.HasSuffix(want, name) || name == "" || name == "body" {
				found = append(found, candidate{f, i})
			}
		}
	}
	chosen, ok := best(found, func(c candidate) []bool {
		name := plainName(c.Name)
		subject := strings.TrimSuffix(strings.TrimSuffix(want, "id"), name) // "customer" for CUSTOMER_ID
		return []bool{name == want, subject != "" && strings.Contains(plainName(answers[c.index].Request+c.Rule), subject), name != "" && name != "body", !strings.Contains(name, "refresh"), strings.Count(c.Rule, ".") == 1}
	})
	return chosen.index, chosen.Field, ok
}
