package manifest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	// OperationPlace is the name of the operation that [App] describes.
	OperationPlace = "place"
	// AfterNone is the value of [Operation.After] for another way to create an order.
	AfterNone = "none"
)

// maxOperations limits the operations of a manifest, because each has cells of its own.
const maxOperations = 200

// Operation is something that a client does to an order, such as a payment. See docs/guides/operations.md.
type Operation struct {
	// Request lists the requests of the operation, for an app with [App.Place].
	Request []Request `yaml:"request,omitempty"`
	// SQL lists the statements of the operation, for an app with [App.SQL]. An app with [App.Stdio] needs neither,
	// because it is told the operation's name.
	SQL []string `yaml:"sql,omitempty"`
	// Committed is a query that returns an order once more after the operation has committed. Gone is a query that
	// returns it once less. Only one of the two is set.
	Committed string `yaml:"committed,omitempty"`
	Gone      string `yaml:"gone,omitempty"`
	// Changes takes the place of both queries. It names a table in which the operation's own request changes a row,
	// or one change, such as "set orders.status = paid by ref".
	Changes string `yaml:"changes,omitempty"`
	// Events has the type of each event that the operation must cause. If it is nil, a fault-free trial shows the types.
	// If it is empty and not nil, the operation has no event by design.
	Events []string `yaml:"events,omitempty"`
	// After names the operation that must have committed before, or is [AfterNone]. The default is [OperationPlace].
	After string `yaml:"after,omitempty"`
	// While is set if the app takes the operation only while the events of that earlier one wait: "unpublished" or "undelivered".
	While EventState `yaml:"while,omitempty"`
}

// CreatesOrder reports whether the operation is another way to create an order.
func (o Operation) CreatesOrder() bool { return o.After == AfterNone }

// Query returns the query or the table that shows whether the operation has committed, and the key that holds it.
func (o Operation) Query() (key, sql string) {
	if o.Changes != "" {
		return "changes", o.Changes
	}
	if o.Gone != "" {
		return "gone", o.Gone
	}
	return "committed", o.Committed
}

// OperationNames returns the sorted names of the operations other than [OperationPlace].
func (m Manifest) OperationNames() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.Operations)), func(name string) bool { return name == OperationPlace })
}

// StepsBefore returns the operations that an order goes through before the named one. The first of them creates the order.
// For a manifest that has not been checked, the list ends where it would repeat itself.
func (m Manifest) StepsBefore(name string) (names []string) {
	for name != OperationPlace && !m.Operations[name].CreatesOrder() {
		if name = m.Operations[name].After; name == "" {
			name = OperationPlace
		}
		if slices.Contains(names, name) {
			break
		}
		names = append(names, name)
	}
	slices.Reverse(names)
	return names
}

// TokenOf returns the token of the n-th call of an operation on an order that exists: pay(o1), and then pay#2(o1).
func TokenOf(operation, order string, n int) string {
	if n > 1 {
		return fmt.Sprintf("%s#%d(%s)", operation, n, order)
	}
	return operation + "(" + order + ")"
}

// SplitToken undoes [TokenOf]. For any other token, the operation is empty and the order is the token.
func SplitToken(token string) (operation, order string) {
	call, rest, _ := strings.Cut(token, "(")
	order, isOperation := strings.CutSuffix(rest, ")")
	if !isOperation {
		return "", token
	}
	operation, _, _ = strings.Cut(call, "#")
	return operation, order
}

// OperationKey returns the manifest key of an operation.
func OperationKey(name string) string { return yamlfile.JoinKey("operations", name) }

var operationNamePattern = lazyregexp.New(`^[A-Za-z][A-Za-z0-9_-]{0,39}$`)

// IsOperationName reports whether an operation may have the name. The reserved words have a meaning in `after`, or on the
// standard input of an app.
func IsOperationName(name string) bool {
	return operationNamePattern.MatchString(name) && !slices.Contains([]string{AfterNone, "abort", "introduce"}, name)
}

func checkOperations(t Target, f *problemList) {
	if len(t.Operations) > maxOperations {
		f.add("operations", "there are %d operations, and a manifest takes at most %d; split them into several manifests", len(t.Operations), maxOperations)
		return
	}
	t.Handlers = handlersWithDefaults(t.Manifest)
	for _, name := range slices.Sorted(maps.Keys(t.Operations)) {
		o, key := t.Operations[name], OperationKey(name)
		for i, eventType := range o.Events {
			at := fmt.Sprintf("%s.events[%d]", key, i)
			if requireNonBlank(f, at, eventType, "the type of an event") && t.Handlers != nil && !slices.Contains(t.Handlers.Names, eventType) {
				f.add(at, "without a broker, events lists the handlers that the operation runs, and handlers.names has no %q; %s", eventType, yamlfile.SuggestName(eventType, t.Handlers.Names))
			}
		}
		switch {
		case name == OperationPlace:
			if len(o.Request)+len(o.SQL) > 0 || o.Committed+o.Gone+o.Changes+o.After+string(o.While) != "" {
				f.add(key, "app and committed already describe how an order is placed; write only events here")
			} else if o.Events != nil && len(o.Events) == 0 {
				f.add(key+".events", "the relay is tested with the event of place; let app place an order that has one, and give the silent request after: none")
			}
		case !IsOperationName(name):
			f.add(key, "%q cannot be an operation's name; use up to 40 letters, digits, dashes and underscores, begin with a letter, and avoid none, abort and introduce", name)
		case checkAfter(t.Manifest, name, f):
			checkOperationQuery(o, key, f)
			checkWhile(t.Manifest, name, f)
			checkOperationRequests(t, name, f)
		}
	}
}

// checkAfter reports whether the operation's prerequisites lead to the creation of an order.
func checkAfter(m Manifest, name string, f *problemList) bool {
	key, after, before := OperationKey(name)+".after", m.Operations[name].After, m.StepsBefore(name)
	known := append(m.OperationNames(), OperationPlace, AfterNone)
	switch {
	case after != "" && !slices.Contains(known, after):
		f.add(key, "there is no operation %q; %s", after, yamlfile.SuggestName(after, known))
	case slices.Contains(before, name):
		slices.Reverse(before)
		f.add(key, "the operations wait for each other: %s after %s; let one of them come after place", name, strings.Join(before, " after "))
	default:
		return true
	}
	return false
}

func checkOperationQuery(o Operation, key string, f *problemList) {
	switch change, _ := ParseRowChange(o.Changes); {
	case o.Changes != "" && (o.Committed+o.Gone != "" || o.CreatesOrder()):
		f.add(key+".changes", "changes takes the place of committed and gone, for an operation on an order that exists; leave it out, or the other key")
	case strings.ContainsAny(change.Table, " .\t\n"):
		f.add(key+".changes", "%q is not the name of a table; write it without its schema, such as orders, or a change such as set orders.status = paid by ref", o.Changes)
	case o.Changes != "":
	case o.Committed != "" && o.Gone != "":
		f.add(key+".gone", "committed and gone are set; keep committed if the operation adds the order to the query's result, and gone if it removes the order")
	case o.CreatesOrder() && o.Gone != "":
		f.add(key+".gone", "an operation with after: none creates an order; write committed, or leave the key out if the manifest's own committed finds that order")
	case !o.CreatesOrder() && o.Committed != "":
		requireNonBlank(f, key+".committed", o.Committed,
			"a query that returns the order once the operation has committed, such as SELECT ref FROM orders WHERE status = 'paid'; if the operation deletes the order, write gone: SELECT ref FROM orders")
	}
}

func checkOperationRequests(t Target, name string, f *problemList) {
	o, key := t.Operations[name], OperationKey(name)
	switch hasRequest, hasSQL := len(o.Request) > 0, len(o.SQL) > 0; {
	case f.hasProblem("app") || f.hasProblem(key+".request") || f.hasProblem(key+".sql"):
	case t.App.Stdio && (hasRequest || hasSQL):
		f.add(key, "the app is told the operation's name on its standard input; leave out request and sql")
	case len(t.App.SQL) > 0 && (hasRequest || !hasSQL):
		f.add(key, "the harness writes the orders with app.sql; write the operation's statements under sql too, and no request")
	case len(t.App.Place) > 0 && (hasSQL || !hasRequest):
		f.add(key, "the app takes requests; write the operation's own, and no sql: request: {http: 'POST /orders/{{.Order}}/%s'}", name)
	case hasRequest:
		checkRequestsOfOperation(t, name, f)
	}
	for i, statement := range o.SQL {
		if at := fmt.Sprintf("%s.sql[%d]", key, i); requireNonBlank(f, at, statement, "a statement") {
			checkTemplate(f, at, statement, sqlStatementTemplateScope())
		}
	}
}

func checkRequestsOfOperation(t Target, name string, f *problemList) {
	o, key, saved := t.Operations[name], OperationKey(name)+".request", t.namesSavedBySetup()
	before := t.StepsBefore(name)
	for _, r := range t.App.Place {
		if r.ForCustomer() || slices.Contains(before, OperationPlace) {
			saved = slices.AppendSeq(saved, maps.Keys(r.Save))
		}
	}
	for _, earlier := range before {
		for _, r := range t.Operations[earlier].Request {
			saved = slices.AppendSeq(saved, maps.Keys(r.Save))
		}
	}
	slices.Sort(saved)
	scope := operationTemplateScope
	if o.CreatesOrder() {
		scope = requestTemplateScope
	}
	saved, _ = checkRequests(key, o.Request, slices.Compact(saved), scope, f)
	for i, r := range o.Request {
		if r.Once != "" {
			f.add(f.listElementKey(key, i)+".once", "once belongs in app.place, whose once-per-customer requests run before every operation; leave it out here")
		}
		if mayName := o.CreatesOrder() && t.App.NamesOrders() && i == len(o.Request)-1; mayName && r.ID == "" {
			f.add(f.listElementKey(key, i), "the answers name the orders; say where this one has the new order's id: id: body:$.id")
		} else if !mayName && r.ID != "" {
			f.add(f.listElementKey(key, i)+".id", "only the last answer of an operation with after: none names an order, and only if app.place has id too; write save")
		}
	}
	if o.CreatesOrder() && !t.App.NamesOrders() {
		requireOrderNameInRequests(key, o.Request, saved, f)
	}
}
