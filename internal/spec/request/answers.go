package request

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Answer is the answer to a request that supplies values to later ones, such as a login.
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
				f.Value = Find(f.Rule, a.Message)
			}
			if strings.EqualFold(f.Rule, "header:Location") && strings.HasSuffix(want, "id") {
				f.Name, f.Rule = "id", f.Rule+" ~ ([^/]+)$"
				f.Value = Find(f.Rule, a.Message)
			}
			if name := plainName(f.Name); strings.HasSuffix(name, want) || strings.HasSuffix(want, name) || name == "" || name == "body" {
				found = append(found, candidate{f, i})
			}
		}
	}
	if len(found) == 0 {
		return 0, field, false
	}
	likelihood := func(c candidate) int {
		name := plainName(c.Name)
		subject := strings.TrimSuffix(strings.TrimSuffix(want, "id"), name) // "customer" for CUSTOMER_ID
		isAboutSubject := subject != "" && strings.Contains(plainName(answers[c.index].Request+c.Rule), subject)
		return Score(name == want, isAboutSubject, name != "" && name != "body", !strings.Contains(name, "refresh"), strings.Count(c.Rule, ".") == 1)
	}
	chosen := slices.MaxFunc(found, func(a, b candidate) int { return likelihood(a) - likelihood(b) })
	return chosen.index, chosen.Field, true
}

func plainName(name string) string {
	return strings.NewReplacer("-", "", "_", "", ".", "").Replace(strings.ToLower(name))
}

// Find returns the value that a field rule selects in an answer, or "".
func Find(rule string, answer fieldrule.Message) string {
	compiled, err := fieldrule.CompileJoined(rule)
	if err != nil {
		return ""
	}
	value, _ := compiled.FindValue(&fieldrule.Input{Message: answer}) // a missing value is empty
	return value
}

// Score is higher for the better list of facts. An earlier fact outweighs all later ones.
func Score(facts ...bool) (n int) {
	for _, holds := range facts {
		n *= 2
		if holds {
			n++
		}
	}
	return n
}
