package propose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	notOrders = lazily(`outbox|inbox|event|message|effect|seen|dedup|processed|migration|item|line|history|audit|product|customer|user|account|session|lock|cursor|setting|config`)
	likeOrder = lazily(`purchase|booking|payment|invoice|reservation|transfer|ticket|subscription|checkout|shipment|transaction|sale`)
	isOutbox  = lazily(`outbox|event_publication`)
	events    = lazily(`^(?:domain_|integration_|order_|pending_|outgoing_)*(?:events?|messages?|notifications?)(?:_to_publish|_queue)?$`)
)

// ordersTable is the table that keeps the orders; nil where none looks like it.
func ordersTable(tables []table, inserts []insert) *table {
	var best *table
	score := 0
	for i := range tables {
		name := strings.ToLower(bare(tables[i].name))
		s := 0
		switch {
		case name == "orders" || name == "order":
			s = 100
		case strings.HasSuffix(name, "_orders") || strings.HasSuffix(name, "_order"):
			s = 90
		case notOrders().MatchString(name):
			continue
		case strings.HasPrefix(name, "orders_") || strings.HasPrefix(name, "order_"):
			s = 80
		case likeOrder().MatchString(name):
			s = 50
		}
		if slices.ContainsFunc(inserts, func(x insert) bool { return sameTable(x.table, name) }) {
			s += 10
		}
		if s > score {
			best, score = &tables[i], s
		}
	}
	return best
}

// outboxTable is the table that keeps what is to be published.
func outboxTable(tables []table) *table {
	for _, pattern := range []*regexp.Regexp{isOutbox(), events()} {
		for i, t := range tables {
			condition, _ := marker(t)
			if pattern.MatchString(strings.ToLower(bare(t.name))) && (pattern == isOutbox() || condition != "" || slices.ContainsFunc(t.columns, isPayload)) {
				return &tables[i]
			}
		}
	}
	return nil
}

func sameTable(a, b string) bool { return strings.EqualFold(bare(a), bare(b)) }

func isPayload(c column) bool {
	return slices.Contains([]string{"payload", "data", "body", "event", "message", "content", "event_data", "event_payload", "serialized_event"}, strings.ToLower(c.name))
}

var (
	doneAt   = lazily(`^(?:published|sent|processed|dispatched|delivered|relayed|emitted|forwarded|handled|completed|completion|acked)_?(?:at|on|time|date|ts)?$`)
	doneFlag = lazily(`^(?:is_)?(?:published|sent|processed|dispatched|delivered|relayed|emitted|forwarded|handled|completed|done)$`)
	doneWord = lazily(`(?i)^(?:published|sent|processed|done|completed|dispatched|delivered|success|succeeded|emitted)$`)
	// deletesRow is session.delete(row), row.delete(), a query's delete(), repository.delete(row).
	deletesRow = lazily(`\.(?:delete|remove|deleteById|deleteAll|deleteAllInBatch)\(\s*(?:[A-Za-z_][\w.()]*)?\s*\)|\bdelete\(\s*[A-Z]\w*\s*\)`)
	state      = lazily(`^(?:status|state|publish_status|outbox_status)$`)
)

// marker is the condition by which rows that were not published yet are told, as far
// as the columns say: empty where none does.
func marker(t table) (condition string, where Place) {
	for _, c := range t.columns {
		name := strings.ToLower(c.name)
		switch {
		case doneAt().MatchString(name) && (strings.HasPrefix(c.kind, "timestamp") || strings.HasPrefix(c.kind, "date")):
			return quoted(c.name) + " IS NULL", c.where
		case doneFlag().MatchString(name) && strings.HasPrefix(c.kind, "bool"):
			return "NOT " + quoted(c.name), c.where
		}
	}
	return "", Place{}
}

// unpublished is the condition for pending, with the place that shows it. It is empty where rows
// are deleted when they were published, so that every row is pending.
func unpublished(t table, files []*source) (condition string, where Place, ok bool) {
	if condition, where := marker(t); condition != "" {
		return condition, where, true
	}
	for _, c := range t.columns {
		if !state().MatchString(strings.ToLower(c.name)) {
			continue
		}
		set := regexp.MustCompile(`(?i)(?:\bSET\b[^;]{0,200}?\b|\.|\bupdate\(\s*)` + regexp.QuoteMeta(c.name) + `\s*=\s*['"](\w+)['"]`)
		for _, h := range find(files, set) {
			near := strings.ToLower(h.around(h.at, 12, 1))
			if doneWord().MatchString(h.group(1)) && (strings.Contains(near, strings.ToLower(bare(t.name))) || strings.Contains(near, "outbox")) {
				return fmt.Sprintf("%s <> '%s'", quoted(c.name), h.group(1)), h.where(), true
			}
		}
	}
	gone := regexp.MustCompile(`(?i)\bDELETE\s+FROM\s+"?(?:\w+\.)?` + regexp.QuoteMeta(bare(t.name)) + `\b`)
	if hits := find(files, gone); len(hits) > 0 {
		return "", hits[0].where(), true
	}
	// A row that a model stands for: near what deletes it stands what it was read by.
	for _, h := range find(files, deletesRow()) {
		near := h.around(h.at, 15, 0)
		if t.model != "" && strings.Contains(near, t.model) || strings.Contains(strings.ToLower(near), "outbox") {
			return "", h.where(), true
		}
	}
	return "", Place{}, false
}

// token is the field of a request that the order's row keeps.
type token struct {
	field  field
	column column
	uuid   bool
	// weak: the field was made for something else.
	weak bool
}

// worth tells how good a column is to keep the harness's token; 0: not at all.
func worth(c column) int {
	name := strings.ToLower(c.name)
	if c.byItself || c.refers || c.room() < tokenRoom && !c.isUUID() {
		return 0
	}
	best := []string{"ref", "reference", "order_ref", "order_reference", "external_ref", "external_reference", "external_id", "client_ref", "client_reference",
		"client_order_id", "order_number", "order_no", "number", "order_code", "token", "order_token", "idempotency_key", "request_id", "order_id", "code", "key", "order_key", "id"}
	if i := slices.Index(best, name); i >= 0 {
		return 100 - i
	}
	switch {
	case slices.Contains([]string{"status", "state", "type", "kind", "currency", "country", "locale", "password"}, name):
		return 0
	case c.isUUID() && containsAny(name, "customer", "user", "product"):
		return 5
	case c.isUUID() && !c.hasDefault:
		return 50
	case c.isUUID():
		return 0
	case c.unique:
		return 60
	case containsAny(name, "note", "comment", "description", "name", "title"):
		return 30
	case strings.Contains(name, "email"):
		return 10
	case containsAny(name, "customer", "user", "client", "buyer"):
		return 20
	}
	return 25
}

// tokenOf finds the field of the request that is kept by a column of the orders. ok is
// false where there is none.
func tokenOf(fields []field, orders *table, inserts []insert) (best token, ok bool) {
	if orders == nil {
		return token{}, false
	}
	score := 0
	for _, f := range fields {
		if f.kind == "list" || f.kind == "map" || f.kind == "numeric" || f.kind == "boolean" {
			continue
		}
		for _, c := range orders.columns {
			n := worth(c)
			if n <= score || !keeps(c, f, orders.name, inserts) {
				continue
			}
			best, score = token{f, c, c.isUUID(), n <= 30}, n
		}
	}
	return best, score > 0
}

// keeps tells whether a column keeps a field of the request: a statement says so, or
// both have the same name.
func keeps(c column, f field, orders string, inserts []insert) bool {
	written := false
	for _, x := range inserts {
		if expression, has := x.given[c.name]; has && sameTable(x.table, orders) {
			if gives(expression, f.name) || namedAfter(x.source, strings.TrimSpace(expression), f) {
				return true
			}
			written = true
		}
	}
	return !written && snake(f.name) == strings.ToLower(c.name)
}

// namedAfter tells whether a variable holds a field of the request.
func namedAfter(s *source, variable string, f field) bool {
	if !variableName().MatchString(variable) {
		return false
	}
	set := regexp.MustCompile(`\b` + variable + `\s*(?::[^=\n]*)?:?=([^=\n][^\n]*)`)
	return slices.ContainsFunc(s.all(set), func(h hit) bool { return gives(h.group(1), f.name) })
}
