// Package builtin lists the targets that come with the harness. A reference must pass. A mutant must violate the
// property that is listed for it.
package builtin

import (
	"slices"

	"github.com/outboxtest/outboxtest/targets"
)

// Builtin is a target that is part of the harness.
type Builtin struct {
	// Name is the name that users and scenario files use, such as save-then-send.
	Name string
	// NeutralName is a neutral name, which is also the name in Target. So the code that runs and judges a target cannot
	// know which target it is.
	NeutralName string
	Target      targets.Target
	// Expected is the property that a mutant must violate. It is empty for a reference.
	Expected string
	// Family is the name of the reference that this target is based on.
	Family string
	// Brokers lists the kinds of broker that the target applies to. Nil means all kinds.
	Brokers []string
	// About describes the target in one line. For a mutant it describes the bug.
	About string
}

// On reports whether the target applies to a kind of broker.
func (b Builtin) On(broker string) bool {
	return b.Brokers == nil || slices.Contains(b.Brokers, broker)
}

// All returns each reference, followed by its mutants. The caller may modify the result.
func All() []Builtin {
	var all []Builtin
	for _, e := range entries() {
		t := e.reference.target()
		family := t.Name
		t.Name, t.Ref = e.code, e.name
		if e.role != "" {
			t.Go[e.role] = e.run
			// No mutant's bug needs a second relay, and a second relay could hide the bug.
			t.Relay.Replicas = 1
			t.Claims = slices.DeleteFunc(t.Claims, func(claim string) bool { return claim == e.unclaimed })
		}
		if e.brokers != nil {
			t.Broker.Kind = e.brokers[0]
		}
		all = append(all, Builtin{Name: e.name, Brokers: e.brokers, NeutralName: e.code, Target: t, Family: family, Expected: e.expected, About: e.about})
	}
	return all
}

// Roles returns the targets with only their names and their Go functions. A child process that plays one role
// needs no manifest, and parsing all manifests would take longer than its start.
func Roles() []targets.Target {
	var list []targets.Target
	for _, e := range entries() {
		t := targets.Target{Go: e.reference.roles()}
		t.Name = e.code
		if e.role != "" {
			t.Go[e.role] = e.run
		}
		list = append(list, t)
	}
	return list
}

// Find returns the built-in target with the given name.
func Find(name string) (Builtin, bool) {
	for _, b := range All() {
		if b.Name == name {
			return b, true
		}
	}
	return Builtin{}, false
}
