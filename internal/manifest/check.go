package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// MostReplicas is how many relays may run at once: each is a process with proxies of its own.
const MostReplicas = 16

const (
	mostPolls   = 1000 // beyond this it is no promise
	mostSeconds = 3600 // an hour; a trial waits ten times as long
)

// ClaimNames are the properties that a manifest can claim. The ones that every
// outbox must keep are judged without a claim.
func ClaimNames() []string {
	return []string{"writes-survive-broker-outage", perCustomerOrder, "position-never-passes-delivery", "wal-is-bounded"}
}

// perCustomerOrder is the claim that needs an order to be kept.
const perCustomerOrder = "per-customer-order"

// alwaysJudged need no claim.
func alwaysJudged() []string {
	return []string{"no-lost-event", "no-ghost-event", "applied-once", "comes-to-rest"}
}

var goodName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// check notes what is wrong with a target whose manifest has been decoded. It
// is silent about keys where decoding already found something.
func check(t Target, f *findings) {
	if text(f, "name", t.Name, "what reports should call the target") && !goodName.MatchString(t.Name) {
		f.add("name", "%q cannot be part of a file's name; use up to 64 letters, digits, dots, dashes and underscores", t.Name)
	}
	checkBuild(t.Build, f)
	checkSchema(t, f)
	checkBroker(t.Broker, f)
	checkApp(t, f)
	checkRelay(t, f)
	checkConsumer(t, f)
	text(f, "committed", t.Committed, "the query for the committed orders, such as SELECT ref, id FROM orders")
	checkEvent(t.Event, f)
	checkPromises(t.Manifest, f)
	for _, role := range slices.Sorted(maps.Keys(t.Go)) {
		switch {
		case !slices.Contains([]string{RoleApp, RoleRelay, RoleConsumer}, role):
			f.add("", "the Go function for role %q has no such role; known: %s, %s, %s", role, RoleApp, RoleRelay, RoleConsumer)
		case t.Go[role] == nil:
			f.add(role, "its Go function is nil")
		}
	}
}

// text demands a text that is not blank, and tells whether it is there.
func text(f *findings, key, value, what string) bool {
	if strings.TrimSpace(value) != "" {
		return true
	}
	if !f.spoiled(key) {
		f.add(key, "it is missing; write %s", what)
	}
	return false
}

// choice is a key, and whether a manifest sets it.
type choice struct {
	key string
	set bool
}

// chosen are the keys that are set.
func chosen(choices []choice) []string {
	var keys []string
	for _, c := range choices {
		if c.set {
			keys = append(keys, c.key)
		}
	}
	return keys
}

func checkEvent(e EventRules, f *findings) {
	hints := map[string]string{
		"event.order": "where an event names its order, such as body:$.order",
		"event.id":    "where an event carries its id, such as header:Event-Id",
		"event.each":  "where a message has its events, such as body:$.events",
	}
	compileEvent(e, func(key, rule string, err error) {
		if text(f, key, rule, cmp.Or(hints[key], "a field rule")) {
			f.add(key, "%v", err)
		}
	})
}

func checkPromises(m Manifest, f *findings) {
	if m.Drain.Polls < 0 || m.Drain.Polls > mostPolls {
		f.add("drain.polls", "%d is out of range; write 1 to %d", m.Drain.Polls, mostPolls)
	}
	if s := m.Drain.Seconds; s < 0 || s > mostSeconds || math.IsNaN(s) {
		f.add("drain.seconds", "%v is out of range; write more than 0 and at most %d", s, mostSeconds)
	}
	if m.Limits.Replicas < 0 {
		f.add("limits.replicas", "%d is out of range; write how many relays may run, or leave it out for any number", m.Limits.Replicas)
	}
	if o := m.Limits.Ordering; o != "" && o != orderingNone {
		f.add("limits.ordering", "there is no ordering %q; write %s if events may come in any order, or leave it out", o, orderingNone)
	}
	for i, claim := range m.Claims {
		key := fmt.Sprintf("claims[%d]", i)
		switch {
		case claim == perCustomerOrder && m.Limits.Ordering == orderingNone:
			f.add(key, "%s is claimed, and limits.ordering says that there is no order: leave one of them out", claim)
		case slices.Contains(ClaimNames(), claim):
		case slices.Contains(alwaysJudged(), claim):
			f.add(key, "%s is judged for every target; leave it out", claim)
		default:
			f.add(key, "there is no claim %q; %s", claim, yamlfile.Suggest(claim, ClaimNames()))
		}
	}
}
