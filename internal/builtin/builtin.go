// Package builtin lists the targets that come with the harness. A reference is a correct outbox, and must pass. A
// mutant is an outbox with one deliberate bug, and must violate the property that is listed for it.
package builtin

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// Builtin is a target that is part of the harness.
type Builtin struct {
	// Name is the name that users and scenario files use, such as save-then-send.
	Name string
	// NeutralName is a name such as outbox-17, which does not reveal the target's bug. The field Target uses the
	// neutral name, so the code that runs and checks a target cannot know which result is expected.
	NeutralName string
	Target      targets.Target
	// ExpectedViolation is the property that a mutant must violate. The field is empty for a reference.
	ExpectedViolation string
	// Incident is set for a mutant that passes a sweep. It names the incident that catches the mutant.
	Incident string
	// ReferenceName is the name of the reference that this target is based on.
	ReferenceName string
	// Brokers is the list of broker kinds that the target can run on. Nil means all kinds but none.
	Brokers []string
	// Description is a one-line summary of the target. For a mutant, the summary describes the bug.
	Description string

	hasBugInConsumer, readsLog bool
}

// OnFastestClock returns the target as the command runs it. The field Target is on the real clock, as Go functions are by default.
//
// The targets have short timeouts, so that they recover quickly in real time. Their heartbeats and long polls would allow only
// tiny steps of the clock. So only a target that has neither skips time.
func (b Builtin) OnFastestClock() targets.Target {
	if !b.readsLog && brokers.Of(b.Target.Broker.Kind).Kind == brokers.NATS {
		b.Target.Clock = manifest.ClockAuto
	}
	return b.Target
}

// SupportsBroker reports whether the target can run on a kind of broker.
func (b Builtin) SupportsBroker(broker string) bool {
	if b.hasBugInConsumer && brokers.Of(broker).IsFinal {
		return false
	}
	return b.Brokers == nil && !brokers.Of(broker).IsAbsent || slices.Contains(b.Brokers, broker)
}

// Databases returns the kinds of database that the target can run on. Nil means all kinds.
func (b Builtin) Databases() (kinds []string) {
	for _, d := range databases.All() {
		if b.Target.Database.Kind != "" && b.SupportsDatabase(d.Kind) {
			kinds = append(kinds, string(d.Kind))
		}
	}
	return kinds
}

// SupportsDatabase reports whether the target can run on a kind of database. A target that names a kind needs its dialect.
func (b Builtin) SupportsDatabase(kind databases.Kind) bool {
	own := b.Target.Database.Kind
	return own == "" || databases.Of(own).Dialect == databases.Of(kind).Dialect
}

// All returns each reference, followed by its mutants. The caller may modify the result.
func All() []Builtin {
	var all []Builtin
	for _, e := range targetEntries() {
		t := e.reference.newTarget()
		family := t.Name
		t.Name, t.Ref = e.neutralName, e.name
		if e.mutatedRole != "" {
			t.Go[e.mutatedRole] = e.mutatedRoleFunc
			// No mutant's bug needs a second relay, and a second relay could hide the bug.
			t.Relay.Replicas = 1
			t.Claims = slices.DeleteFunc(t.Claims, func(claim string) bool { return claim == e.propertyNotClaimed })
		}
		incident := ""
		if e.alarm != nil {
			t.Alarm, t.Relay.Replicas, incident = e.alarm, 1, alarmIncident
		}
		if e.brokerKinds != nil {
			t = manifest.OnBroker(t, e.brokerKinds[0])
		}
		if e.database != "" {
			t = manifest.OnDatabase(t, e.database)
		}
		all = append(all, Builtin{
			Name: e.name, Brokers: e.brokerKinds, NeutralName: e.neutralName, Target: t, ReferenceName: family, ExpectedViolation: e.expectedViolation, Description: e.description,
			Incident: incident, hasBugInConsumer: e.mutatedRole == targets.RoleConsumer, readsLog: strings.HasPrefix(family, "cdc") || family == "binlog",
		})
	}
	return all
}

// TargetsWithoutManifests returns the built-in targets with only their names and Go functions filled in. The manifests are left out,
// because a child process that runs one role does not need them. Parsing all manifests would more than double the
// startup time of such a process.
func TargetsWithoutManifests() []targets.Target {
	var list []targets.Target
	for _, e := range targetEntries() {
		t := targets.Target{Go: e.reference.newRoles()}
		t.Name = e.neutralName
		if e.mutatedRole != "" {
			t.Go[e.mutatedRole] = e.mutatedRoleFunc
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
