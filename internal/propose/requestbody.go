package propose

import (
	"encoding/json"
	"fmt"
	"strings"
)

var amountName = lazily(`quantity|qty|amount|total|price|count|cents|number_of|sum|units|_id$`)

// bodyFor writes the body of a request for an order, and tells which values it made up.
func (p *Proposal) bodyFor(fields []field) (body string, made []string) {
	var items []string
	day := 0
	for _, f := range fields {
		if f.spare && f.name != p.token.field.name {
			continue
		}
		name, _ := json.Marshal(f.name)
		value, ours := p.valueFor(f)
		if value == someDay { // one that ends comes after one that begins
			day++
			value = fmt.Sprintf(`"2030-01-%02d"`, day)
		}
		items = append(items, string(name)+":"+value)
		if !ours {
			made = append(made, f.name)
		}
	}
	return "{" + strings.Join(items, ",") + "}", made
}

// someDay is a date that is made up.
const someDay = `"2030-01-01"`

// valueFor is a value for a field, and whether it is one that the harness gives.
func (p *Proposal) valueFor(f field) (value string, ours bool) {
	name := snake(f.name)
	kind := f.kind
	if p.orders != nil && kind == "unknown" {
		for _, c := range p.orders.columns {
			if strings.EqualFold(c.name, name) {
				kind = columnKind(c)
			}
		}
	}
	person := containsAny(name, "customer", "user", "client", "buyer", "account")
	amount := amountName().MatchString(name)
	switch {
	case f.name == p.token.field.name && strings.Contains(name, "email"):
		return `"{{.Order}}@example.com"`, true
	case f.name == p.token.field.name:
		return `"` + p.orderWord() + `"`, true
	case f.example != "":
		return f.example, false
	case kind == "boolean":
		return "true", false
	case kind == "date":
		return someDay, false
	case kind == "numeric", kind == "unknown" && amount && !person:
		return "1", false
	case kind == "list":
		return "[]", false
	case kind == "map":
		return "{}", false
	case strings.Contains(name, "email"):
		return `"{{.Customer}}@example.com"`, true
	case kind == "uuid":
		return `"{{.CustomerUUID}}"`, person
	case person && kind != "timestamptz":
		return `"{{.Customer}}"`, true
	case kind == "timestamptz":
		return `"2030-01-01T00:00:00Z"`, false
	case name == "items" || name == "lines":
		return "[]", false
	case strings.Contains(name, "currency"):
		return `"EUR"`, false
	}
	return `"x"`, false
}

func columnKind(c column) string {
	switch {
	case c.isUUID():
		return "uuid"
	case c.isNumber():
		return "numeric"
	case strings.HasPrefix(c.kind, "bool"):
		return "boolean"
	case c.kind == "date":
		return "date"
	case strings.HasPrefix(c.kind, "timestamp"), strings.HasPrefix(c.kind, "date"):
		return "timestamptz"
	case strings.HasPrefix(c.kind, "json"):
		return "map"
	}
	return "text"
}
