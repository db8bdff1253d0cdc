package properties

import "github.com/outboxtest/outboxtest/properties/internal/rules"

// These constants are the names of the properties that this package checks.
const (
	NoLostEvent                 = rules.NoLostEvent                 // "no-lost-event"
	NoGhostEvent                = rules.NoGhostEvent                // "no-ghost-event"
	AppliedOnce                 = rules.AppliedOnce                 // "applied-once"
	NoStall                     = rules.NoStall                     // "no-stall"
	OKMeansCommitted            = rules.OKMeansCommitted            // "ok-means-committed"
	TakesOrders                 = rules.TakesOrders                 // "takes-orders"
	SurvivesSilentConnections   = rules.SurvivesSilentConnections   // "survives-silent-connections"
	ComesToRest                 = rules.ComesToRest                 // "comes-to-rest"
	WritesSurviveBrokerOutages  = rules.WritesSurviveBrokerOutages  // "writes-survive-broker-outage"
	PerCustomerOrder            = rules.PerCustomerOrder            // "per-customer-order"
	PositionNeverPassesDelivery = rules.PositionNeverPassesDelivery // "position-never-passes-delivery"
	WALIsBounded                = rules.WALIsBounded                // "wal-is-bounded"
	OneOwner                    = rules.OneOwner                    // "one-owner"
	EventMatchesRow             = rules.EventMatchesRow             // "event-matches-row"
	EventInTransaction          = rules.EventInTransaction          // "event-in-transaction"
	OneEventPerChange           = rules.OneEventPerChange           // "one-event-per-change"
	EveryChangeHasEvent         = rules.EveryChangeHasEvent         // "every-change-has-event"
	EventsInOrder               = rules.EventsInOrder               // "events-in-order"
	NoDeadlock                  = rules.NoDeadlock                  // "no-deadlock"
	OthersNotHeldUp             = rules.OthersNotHeldUp             // "others-not-held-up"
	OthersGetNoDuplicates       = rules.OthersGetNoDuplicates       // "others-get-no-duplicates"
	ReachesAQueue               = rules.ReachesAQueue               // "reaches-a-queue"
	RepeatsHaveAKey             = rules.RepeatsHaveAKey             // "repeats-have-a-key"
	AlarmFires                  = rules.AlarmFires                  // "alarm-fires"
)

// Rule describes one property that [Judge] checks.
type Rule struct {
	Name string
	// About explains the property in one paragraph.
	About string
	// Always means that every outbox must have the property. Any other property affects the verdict only if the
	// target claims it. The result of an unclaimed property is only for information.
	Always bool
	// Warns means that a violation is reported as a warning if the target does not claim the property.
	Warns bool
}

// All returns the rules, in the order in which they are reported.
func All() (list []Rule) {
	for _, r := range rules.All() {
		list = append(list, Rule{Name: r.Name, About: r.Description, Always: r.IsAlwaysRequired, Warns: r.Warns})
	}
	return list
}
