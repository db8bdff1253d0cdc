package properties

import "github.com/outboxtest/outboxtest/properties/internal/rules"

// The names of the properties that this package judges.
const (
	NoLostEvent                 = rules.NoLostEvent                 // "no-lost-event"
	NoGhostEvent                = rules.NoGhostEvent                // "no-ghost-event"
	AppliedOnce                 = rules.AppliedOnce                 // "applied-once"
	ComesToRest                 = rules.ComesToRest                 // "comes-to-rest"
	WritesSurviveBrokerOutages  = rules.WritesSurviveBrokerOutages  // "writes-survive-broker-outage"
	PerCustomerOrder            = rules.PerCustomerOrder            // "per-customer-order"
	PositionNeverPassesDelivery = rules.PositionNeverPassesDelivery // "position-never-passes-delivery"
	WALIsBounded                = rules.WALIsBounded                // "wal-is-bounded"
)

// Rule describes one property that [Judge] checks.
type Rule struct {
	Name string
	// About explains the property in one paragraph.
	About string
	// Always means that every outbox must have the property. Any other property counts only if
	// the target claims it. If the target does not, its result is only for information.
	Always bool
}

// All returns the rules, in the order in which they are reported.
func All() (list []Rule) {
	for _, r := range rules.All() {
		list = append(list, Rule{Name: r.Name, About: r.About, Always: r.Always})
	}
	return list
}
