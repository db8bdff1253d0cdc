package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// MaxReplicas is the largest number of instances of one role. The limit exists because each instance is a process
// with its own proxies.
const MaxReplicas = 16

const (
	maxDrainPolls   = 1000 // the largest drain.polls; a longer deadline would test nothing
	maxDrainSeconds = 3600 // the largest drain.seconds, one hour; a trial can wait ten times the deadline
)

// ClaimNames returns the properties that a manifest can claim.
func ClaimNames() []string {
	return []string{
		"writes-survive-broker-outage", "survives-silent-connections", perCustomerOrderClaim, "position-never-passes-delivery", "wal-is-bounded",
		oneOwnerClaim, "event-matches-row", "event-in-transaction", "one-event-per-change", "every-change-has-event", eventsInOrderClaim, "no-deadlock",
		"others-not-held-up", "others-get-no-duplicates", "reaches-a-queue", "repeats-have-a-key",
	}
}

// These claims conflict with "ordering: none".
const perCustomerOrderClaim, eventsInOrderClaim = "per-customer-order", "events-in-order"

// oneOwnerClaim is the only claim that needs several relays.
const oneOwnerClaim = "one-owner"

// mandatoryProperties returns the properties that every outbox must have. A manifest does not need to claim them.
func mandatoryProperties() []string {
	return []string{"no-lost-event", "no-ghost-event", "applied-once", "no-stall", "ok-means-committed", "comes-to-rest", "takes-orders"}
}

var targetNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// checkTarget validates a decoded target and adds each problem to f. It skips the keys that already have a problem
// from decoding.
func checkTarget(t Target, f *problemList) {
	t = t.withScheduleDefaults()
	if requireNonBlank(f, "name", t.Name, "the name that reports use for the target") && !targetNamePattern.MatchString(t.Name) {
		f.add("name", "%q cannot be part of a file's name; use up to 64 letters, digits, dots, dashes and underscores", t.Name)
	}
	f.serviceNames, f.hasSharedURL, f.hasTLS = t.ServiceNames(), t.HasSharedURL(), t.TLS
	f.destinationNames = DestinationNames(t.Manifest)
	checkBuild(t.Build, f)
	checkServices(t, f)
	checkSetup(t, f)
	checkSchema(t, f)
	checkDatabase(t.Manifest, f)
	checkImages(t.Manifest, f)
	checkProtocols(t.Manifest, f)
	checkBroker(t.Broker, f)
	checkAnswer(t, f)
	checkDestinations(t, f)
	checkDeadLetters(t, f)
	checkOutbox(t.Manifest, f)
	checkClock(t.Manifest, f)
	checkApp(t, f)
	checkOperations(t, f)
	checkRoutes(t, f)
	checkRelay(t, f)
	checkSchedule(t, f)
	checkConsumers(t, f)
	checkState(t, f)
	if t.Committed != "" {
		requireNonBlank(f, "committed", t.Committed, "the query for the committed orders, such as SELECT ref, id FROM orders")
	}
	checkHandlers(t, f)
	checkAlarm(t, f)
	if !brokers.Of(t.Broker.Kind).IsAbsent && t.Handlers == nil {
		checkEventRules(t.Event, f)
	}
	checkDeliveryDeadlineAndClaims(t.Manifest, f)
	for _, role := range slices.Sorted(maps.Keys(t.Go)) {
		switch {
		case !slices.Contains([]string{RoleApp, RoleRelay, RoleConsumer}, role) && !slices.Contains(Programs(t.Manifest, faults.Consumer), faults.Role(role)):
			f.add("", "there is a Go function for %q, which is not a role; known: %s, %s, %s", role, RoleApp, RoleRelay, RoleConsumer)
		case t.Go[role] == nil:
			f.add(role, "the role's Go function is nil")
		}
	}
}

// requireNonBlank records a problem if the value is blank, and reports whether the value is present. The argument what
// describes the expected value.
func requireNonBlank(f *problemList, key, value, what string) bool {
	if strings.TrimSpace(value) != "" {
		return true
	}
	if !f.hasProblem(key) {
		f.add(key, "the key is missing; write %s", what)
	}
	return false
}

// manifestKeyPresence holds the name of a manifest key, and whether the manifest sets that key.
type manifestKeyPresence struct {
	key   string
	isSet bool
}

// keysThatAreSet returns the names of the keys that the manifest sets.
func keysThatAreSet(choices []manifestKeyPresence) []string {
	var keys []string
	for _, c := range choices {
		if c.isSet {
			keys = append(keys, c.key)
		}
	}
	return keys
}

func checkEventRules(e EventRules, f *problemList) {
	hints := map[string]string{
		"event.order": "where an event names its order, such as body:$.order",
		"event.id":    "where an event carries its id, such as header:Event-Id",
		"event.each":  "where a message has its events, such as body:$.events",
	}
	compileEventRules(e, func(key, rule string, err error) {
		if rule != "" && requireNonBlank(f, key, rule, cmp.Or(hints[key], "a field rule")) {
			f.add(key, "%v", err)
		}
	})
	checkFormat(e.Format, f)
}

func checkDeliveryDeadlineAndClaims(m Manifest, f *problemList) {
	if m.Drain.Polls < 0 || m.Drain.Polls > maxDrainPolls {
		f.add("drain.polls", "%d is out of range; write 1 to %d", m.Drain.Polls, maxDrainPolls)
	}
	if s := m.Drain.Seconds; s < 0 || s > maxDrainSeconds || math.IsNaN(s) {
		f.add("drain.seconds", "%v is out of range; write more than 0 and at most %d", s, maxDrainSeconds)
	}
	if m.Limits.Replicas < 0 {
		f.add("limits.replicas", "%d is out of range; write how many relays may run, or leave it out for any number", m.Limits.Replicas)
	}
	if o := m.Limits.Ordering; o != "" && o != orderingNone {
		f.add("limits.ordering", "there is no ordering %q; write %s if events may come in any order, or leave it out", o, orderingNone)
	}
	if q := m.Limits.GivesUp; q != "" && !strings.ContainsAny(strings.TrimSpace(q), " \t\n") {
		f.add("limits.gives-up", "%q is no query; write one that returns the orders whose event was given up, such as SELECT order_id FROM outbox WHERE state = 'failed'", q)
	}
	for i, claim := range m.Claims {
		key := fmt.Sprintf("claims[%d]", i)
		switch {
		case claim == eventsInOrderClaim && len(m.OperationNames()) == 0 && m.Event.Sequence == "":
			f.add(key, "%s compares the events of one order; add operations, or event.sequence", claim)
		case (claim == perCustomerOrderClaim || claim == eventsInOrderClaim) && m.Limits.Ordering == orderingNone:
			f.add(key, "%s is claimed, and limits.ordering says that there is no order: leave one of them out", claim)
		case claim == oneOwnerClaim && (m.Limits.Replicas == 1 || m.Limits.Partitioned && m.Relay.Replicas < 2):
			f.add(key, "%s is claimed, and limits allows only one relay: leave one of them out", claim)
		case slices.Contains(ClaimNames(), claim), slices.Contains(IncidentClaims(), claim):
		case claim == "alarm-fires":
			f.add(key, "%s is judged for every manifest with the key alarm; leave it out", claim)
		case slices.Contains(mandatoryProperties(), claim):
			f.add(key, "%s is judged for every target; leave it out", claim)
		default:
			f.add(key, "there is no claim %q; %s", claim, yamlfile.SuggestName(claim, append(ClaimNames(), IncidentClaims()...)))
		}
	}
}
