package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAWrongOperationGetsItsLineAndItsFix(t *testing.T) {
	var tooMany strings.Builder
	for i := range maxOperations + 1 {
		fmt.Fprintf(&tooMany, "  step%d: {committed: q}\n", i)
	}
	const key = "operations:\n"
	wantProblems(t, map[string]string{
		key + "  pay: {committed: q}\n  delete: {after: pay, gone: q, events: []}\n  import: {after: none}\n  place: {events: [Placed]}": "",
		key + "  a: {after: b, committed: q}\n  b: {after: a, committed: q}":                                                             "m.yaml:7:14: operations.a.after: the operations wait for each other: a after b after a; let one",
		key + "  a: {after: a, committed: q}":                               "a after a",
		key + "  pay: {committed: q}\n  refund: {after: pai, committed: q}": `m.yaml:8:19: operations.refund.after: there is no operation "pai"; did you mean "pay"?`,
		key + "  pay: {committed: ' '}":                                     "operations.pay.committed",
		key + "  pay: {committed: q, gone: q}":                              "committed and gone are set",
		key + "  import: {after: none, gone: q}":                            "creates an order",
		key + "  none: {committed: q}":                                      "cannot be an operation's name",
		key + "  place: {committed: q}":                                     "write only events here",
		key + "  place: {events: []}":                                       "give the silent request after: none",
		key + "  pay: {committed: q, request: {http: 'POST /pay'}}":         "leave out request and sql",
		key + tooMany.String():                                              "at most 200",
	})
}

func TestWhileNeedsAnEventThatCanWait(t *testing.T) {
	const key = "operations:\n  stop: {committed: q, while: "
	wantProblems(t, map[string]string{
		key + "unpublished}":              "",
		key + "pending}":                  "write unpublished or undelivered",
		key + "undelivered}":              "no consumer of the manifest",
		key + "unpublished, after: none}": "has no earlier event",
		key + "unpublished}\n  undo: {committed: q, after: stop, while: unpublished}": "stop has while too",
	})
}

func TestTheStepsBeforeAnOperationBeginWithTheCreation(t *testing.T) {
	m := Manifest{Operations: map[string]Operation{"pay": {}, "refund": {After: "pay"}, "import": {After: AfterNone}, "approve": {After: "import"}}}
	for name, want := range map[string][]string{"place": nil, "import": nil, "pay": {"place"}, "refund": {"place", "pay"}, "approve": {"import"}} {
		if got := m.StepsBefore(name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestATokenSplitsIntoItsOperationAndOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name, order := rapid.StringMatching(`[A-Za-z][A-Za-z0-9_-]{0,9}`).Draw(t, "name"), rapid.StringMatching(`[A-Za-z0-9-]{1,9}`).Draw(t, "order")
		if gotName, gotOrder := SplitToken(TokenOf(name, order, rapid.IntRange(1, 12).Draw(t, "n"))); gotName != name || gotOrder != order {
			t.Errorf("got %q and %q", gotName, gotOrder)
		}
		if gotName, gotOrder := SplitToken(order); gotName != "" || gotOrder != order {
			t.Errorf("the order's own token splits into %q and %q", gotName, gotOrder)
		}
	})
}
