package propose

import (
	"fmt"
	"slices"
	"strings"
)

// proposeSQL proposes statements that write an order and its event, for a folder that
// has only a relay and its tables.
func (p *Proposal) proposeSQL() bool {
	if p.orders == nil || p.outbox == nil {
		return false
	}
	if p.bestColumn(); !p.hasToken {
		return false
	}
	notes := []string{fmt.Sprintf("no program here takes orders: the harness writes them itself, into %s (%s) and %s (%s)", p.orders.name, p.orders.where, p.outbox.name, p.outbox.where)}
	orders, made, ok := p.insertInto(*p.orders)
	outbox, also, good := p.insertInto(*p.outbox)
	if made = append(made, also...); len(made) > 0 {
		notes = append(notes, "made up, see that your relay takes them: "+strings.Join(made, ", "))
	}
	if l, _ := p.example(); l.source != nil {
		notes = append(notes, fmt.Sprintf("an event has the keys of %s", l.where()))
	}
	if !ok || !good {
		return false
	}
	p.m.App.SQL = []string{orders, outbox}
	p.found(Order, notes...)
	p.found(Start)
	return true
}

// bestColumn takes the column of the orders that is the likeliest to keep a token.
func (p *Proposal) bestColumn() {
	if p.orders == nil {
		return
	}
	best := 0
	for _, c := range p.orders.columns {
		if n := worth(c); n > best {
			p.token, p.hasToken, best = token{field: field{name: c.name}, column: c, uuid: c.isUUID()}, true, n
		}
	}
}

var refersToOrder = lazily(`^(?:order|aggregate|entity)_?(?:id|ref|uuid|key|number)?$`)

// insertInto writes a statement for a table, with the columns that need a value.
func (p *Proposal) insertInto(t table) (statement string, made []string, ok bool) {
	var names, values []string
	isOrders := sameTable(t.name, p.orders.name)
	for _, c := range t.columns {
		name := strings.ToLower(c.name)
		needed := c.notNull && !c.hasDefault && !c.byItself
		value, own := "", true
		switch {
		case c.byItself:
			continue
		case isOrders && c.name == p.token.column.name:
			value = "'" + p.orderWord() + "'"
		case !isOrders && (isPayload(c) || strings.HasPrefix(c.kind, "json") && needed):
			value, own = p.payload(c), false
		case !isOrders && refersToOrder().MatchString(name) && (c.refers || c.isNumber()):
			key := p.orders.primaryKey()
			if key == "" {
				return "", nil, false
			}
			value = fmt.Sprintf("(SELECT %s FROM %s WHERE %s = '%s')", quoted(key), quoted(p.orders.name), quoted(p.token.column.name), p.orderWord())
		case !isOrders && refersToOrder().MatchString(name):
			value = "'{{.Order}}'"
			if c.isUUID() {
				value = "'{{.UUID}}'"
			}
		case !needed && !(isOrders && strings.Contains(name, "customer") && c.isText() && !c.hasDefault):
			continue
		case c.refers:
			return "", nil, false // a row of another table has to be there
		case c.isUUID() && strings.Contains(name, "customer"):
			value = "'{{.CustomerUUID}}'"
		case c.isUUID():
			value = "gen_random_uuid()"
		case name == "topic" || name == "subject" || name == "exchange":
			value = "'" + topicName + "'"
		case c.isText() && strings.Contains(name, "customer"):
			value = "'{{.Customer}}'"
		case c.isNumber():
			value, own = "1", false
		case strings.HasPrefix(c.kind, "interval"):
			value, own = "'1 second'", false
		case strings.HasPrefix(c.kind, "bool"):
			value, own = "false", false
		case strings.HasPrefix(c.kind, "timestamp"), strings.HasPrefix(c.kind, "date"):
			value = "now()"
		case strings.HasPrefix(c.kind, "json"):
			value, own = "'{}'", false
		case c.isText():
			const word = "order"
			value, own = "'"+word[:min(len(word), c.room())]+"'", false
		default:
			return "", nil, false
		}
		names, values = append(names, quoted(c.name)), append(values, value)
		if !own {
			made = append(made, bare(t.name)+"."+c.name)
		}
	}
	if len(names) == 0 {
		return "", nil, false
	}
	return fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", quoted(t.name), strings.Join(names, ", "), strings.Join(values, ", ")), made, true
}

func (p *Proposal) orderWord() string {
	if p.token.uuid {
		return "{{.UUID}}"
	}
	return "{{.Order}}"
}

// payload makes an event up: it has the keys of one that a program writes, where there is one.
func (p *Proposal) payload(c column) string {
	object := "json_build_object('order', '" + p.orderWord() + "')"
	if l, values := p.example(); l.source != nil {
		object = objectLike(l.keys, nil, values)
	}
	switch {
	case strings.HasPrefix(c.kind, "jsonb"):
		return strings.ReplaceAll(object, "json_build_object(", "jsonb_build_object(")
	case strings.HasPrefix(c.kind, "json"):
		return object
	}
	return object + "::text"
}

// example is an event that a program writes into the outbox, with what goes into the keys that
// name its order and itself, by their rules.
func (p *Proposal) example() (literal, map[string]string) {
	code := codeIn(p.t.files)
	stored := bodyOf(publishes(code), p.inserts, p.outbox, code).stored
	order := body{stored: stored}.orderRule(p.token, p.hasToken, p.orders)
	if order.text == "" {
		return literal{}, nil
	}
	l := stored[slices.IndexFunc(stored, func(l literal) bool { return l.where() == order.where })]
	values := map[string]string{}
	if id := (body{stored: []literal{l}}).idRule(order, rule{}); id.text != "" {
		values[id.text] = "gen_random_uuid()"
	}
	values[order.text] = "'" + p.orderWord() + "'"
	return l, values
}

// constantText is a text that means the same in a statement and in a manifest.
var constantText = lazily(`^['"]([\w.:/-]+)['"]$`)

// objectLike makes an object with those of the keys that have a value, or a constant text.
func objectLike(keys []literalKey, above []string, values map[string]string) string {
	var items []string
	for _, k := range keys {
		here := append(slices.Clone(above), k.name)
		value := values[pathRule(here)]
		if m := constantText().FindStringSubmatch(k.value); m != nil && value == "" {
			value = "'" + m[1] + "'"
		}
		if k.inner != nil && value == "" {
			value = objectLike(k.inner, here, values)
		}
		if value != "" && literalName().MatchString(k.name) {
			items = append(items, "'"+k.name+"', "+value)
		}
	}
	if len(items) == 0 {
		return ""
	}
	return "json_build_object(" + strings.Join(items, ", ") + ")"
}

// ownLiterals are the objects that the statements of the manifest write into the outbox.
func (p *Proposal) ownLiterals() []literal {
	var list []literal
	for _, statement := range p.m.App.SQL {
		s := newSource("", golang, statement)
		if s != nil && p.outbox != nil && strings.Contains(strings.ToLower(statement), strings.ToLower(bare(p.outbox.name))) {
			list = append(list, literalsIn(s)...)
		}
	}
	return list
}
