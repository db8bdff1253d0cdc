package propose

import (
	"slices"
	"strings"
)

// rule is a field rule, with the place that shows it; the zero rule: none was found.
type rule struct {
	text  string
	where Place
	// guess says why it may be wrong; empty: the place shows it.
	guess string
}

func headerRule(name string, where Place) rule { return rule{text: "header:" + name, where: where} }

// body is what is known of the messages: what is made where they are published, and
// what was made where the row of the outbox is written.
type body struct{ published, stored []literal }

const (
	nearPublish = 25 // lines
	nearInsert  = 20
)

// beforeHeaders is what stands ahead of an object that holds headers.
var beforeHeaders = lazily(`(?:[hH]eaders\s*(?::=|[=:])|[mM]essageAttributes['"]?\s*[=:(])\s*$`)

// bodyOf sorts the objects that programs make.
func bodyOf(calls []publish, inserts []insert, outbox *table, all []*source) body {
	b := body{published: handedTo(calls, all), stored: givenTo(inserts, outbox, all)}
	for _, s := range all {
		for _, l := range append(literalsIn(s), writtenObjects(s, all)...) {
			line := l.line(l.at)
			if beforeHeaders().MatchString(l.before()) {
				continue
			}
			published, stored := 1<<20, 1<<20
			for _, call := range calls {
				if d := call.line(call.at) - line; call.source == s && (d >= -2 || line <= call.until) && d <= nearPublish {
					published = min(published, max(d, 0))
				}
			}
			for _, x := range inserts {
				if d := x.line(x.at) - line; outbox != nil && x.source == s && sameTable(x.table, outbox.name) && max(d, -d) <= nearInsert {
					stored = min(stored, max(d, -d))
				}
			}
			if outbox != nil && stored > nearInsert && published > nearPublish && namesModel(l, outbox.name) {
				stored = nearInsert
			}
			switch {
			case stored <= nearInsert && stored <= published:
				b.stored = append(b.stored, l)
			case published <= nearPublish:
				b.published = append(b.published, l)
			}
		}
	}
	return b
}

// givenTo are the objects that statements write into the outbox as they stand among the
// arguments. A key whose value is a parameter of the function around has the keys of the object
// that a caller gives for it.
func givenTo(inserts []insert, outbox *table, all []*source) []literal {
	var list []literal
	for _, x := range inserts {
		for _, name := range x.columns {
			value := strings.TrimSpace(x.given[name])
			if outbox == nil || !sameTable(x.table, outbox.name) || !isPayload(column{name: name}) || !strings.HasPrefix(value, "{") {
				continue
			}
			keys := objectKeys(value, 0)
			for i, k := range keys {
				if k.inner != nil || !variableName().MatchString(k.value) {
					continue
				}
				for _, f := range (expression{x.source, x.at, k.value}).functions() {
					given, _ := f.handed(all, k.value)
					for _, e := range given {
						if strings.HasPrefix(e.text, "{") && keys[i].inner == nil {
							keys[i].inner = objectKeys(e.text, 1)
						}
					}
				}
			}
			list = append(list, literal{x.hit, keys})
		}
	}
	return list
}

// namesModel tells whether an object is made near the class that stands for the outbox.
func namesModel(l literal, outbox string) bool {
	near := strings.ToLower(strings.ReplaceAll(l.around(l.at, nearInsert, 8), "_", ""))
	name := strings.ReplaceAll(strings.ToLower(bare(outbox)), "_", "")
	return containsAny(near, strings.TrimSuffix(name, "s"), "outbox")
}

// pathRule is the rule for a way into a body.
func pathRule(keys []string) string {
	var b strings.Builder
	b.WriteString("body:$")
	for _, k := range keys {
		if variableName().MatchString(k) {
			b.WriteString("." + k)
		} else {
			b.WriteString(`["` + k + `"]`)
		}
	}
	return b.String()
}

// search finds the best key of the objects, with its way.
func search(list []literal, worth func(literalKey) int) (way []string, where Place, best int) {
	for _, l := range list {
		var walk func(above []string, keys []literalKey)
		walk = func(above []string, keys []literalKey) {
			for _, k := range keys {
				here := append(slices.Clone(above), k.name)
				if w := worth(k); w > best && literalName().MatchString(k.name) {
					way, where, best = here, l.where(), w
				}
				walk(here, k.inner)
			}
		}
		walk(nil, l.keys)
	}
	return way, where, best
}

// find finds a key in what is published; or in what the row holds, which is then all of
// the message, a part of it, or below the key of the message that takes it.
func (b body) find(worth func(literalKey) int) (rule, int) {
	way, where, best := search(b.published, worth)
	holder, _, _ := search(b.published, func(k literalKey) int {
		if k.inner == nil && slices.Contains([]string{"payload", "data", "body", "event", "message", "content", "order"}, strings.ToLower(k.name)) {
			return 1
		}
		return 0
	})
	takes := slices.ContainsFunc(b.published, func(l literal) bool {
		return slices.ContainsFunc(l.keys, func(k literalKey) bool { return k.name == spread })
	})
	if best == 0 || holder != nil || takes {
		if inner, innerAt, w := search(b.stored, worth); w > best {
			way, where, best = slices.Concat(holder, inner), innerAt, w
		}
	}
	if best == 0 {
		return rule{}, 0
	}
	return rule{text: pathRule(way), where: where}, best
}

var orderNames = lazily(`^(?:order|order_ref|order_reference|order_id|order_uuid|order_number|order_no|order_token|order_key|ref|reference|aggregate_id|aggregateid|entity_id|external_id|external_ref|subject_id)$`)

// meansOrder tells whether a name is a usual one for an order, or that of a reference to its row.
func meansOrder(name string, orders *table) bool {
	return orderNames().MatchString(name) || orders != nil && name == strings.TrimSuffix(strings.ToLower(bare(orders.name)), "s")+"_id"
}

// orderRule is where the body of an event names its order.
func (b body) orderRule(t token, has bool, orders *table) rule {
	found, best := b.find(func(k literalKey) int {
		name := snake(k.name)
		score := 0
		switch {
		case k.inner != nil, eventIDName().MatchString(name) && (name != "id" || k.cloud):
			return 0
		case k.cloud && name == "subject" && !aString().MatchString(k.value):
			score = 45
		case has && (name == snake(t.field.name) || name == strings.ToLower(t.column.name)) && !t.weak:
			score = 60
		case meansOrder(name, orders), orders != nil && name != "id" && name == strings.ToLower(orders.primaryKey()):
			score = 40
		case has && name == snake(t.field.name):
			score = 20
		case name == "id" && orders != nil:
			score = 5
		}
		switch {
		case score == 0 || !has || !gives(k.value, t.field.name):
		case t.weak:
			score += 5 // other events of the order need not have it
		default:
			score += 30
		}
		return score
	})
	if best > 0 && best <= 20 {
		found.guess = "its name does not say that it is the order's"
	}
	return found
}

var (
	orderHeader = lazily(`(?i)^(?:x-)?order[-_]?(?:id|ref|number|reference)$`)
	eventIDName = lazily(`^(?:event_?id|message_?id|msg_?id|event_uuid|outbox_id|uuid|idempotency_key|id)$`)
)

// idRule is where an event carries its id.
func (b body) idRule(order, header rule) rule {
	const guess = "see that it is the event's own, the same in every repeat, and not the order's"
	if header.text != "" {
		if bareID().MatchString(strings.TrimPrefix(header.text, "header:")) {
			header.guess = guess
		}
		return header
	}
	found, best := b.find(func(k literalKey) int {
		name := snake(k.name)
		switch {
		case k.inner != nil:
			return 0
		case name == "id" && k.cloud:
			return 60 // it is the event's own by the standard
		case name == "id":
			return 20
		case eventIDName().MatchString(name):
			return 50
		}
		return 0
	})
	if best == 0 || found.text == order.text {
		return rule{}
	}
	if best <= 20 {
		found.guess = guess
	}
	return found
}
