package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file says what an exchange means: what its transaction does, and which orders it serves.

// Accesses returns what the transaction has done, if the exchange is a commit or a rollback. Older histories have none.
func (x *Exchange) Accesses() []faults.Access {
	if x.First == nil {
		return nil
	}
	return x.First.Wire.Accesses
}

// IsCountedBy reports whether the exchange is one of those among which the point's number selects.
func (x *Exchange) IsCountedBy(p faults.Point) bool {
	hasAccess := p.Of.IsZero() || slices.Contains(x.Accesses(), p.Of)
	return hasAccess && x.Label == label.Of(p.Label) && p.Link.Matches(x.Link)
}

// IsNamedBy reports whether a point that counts from the start of the trial names this exchange of a [Traffic].
func (x *Exchange) IsNamedBy(p faults.Point) bool {
	if !x.IsCountedBy(p) {
		return false
	}
	anyReplica := p.Link.Index == faults.Any
	return p == *x.Point(p.Moment, anyReplica) || p == *x.pointByLabel(p.Moment, anyReplica)
}

// OrderTables returns the tables that are known to hold orders, their events or their effects.
func (v *View) OrderTables() map[string]bool {
	tables := v.tablesThatNameOrders()
	known := append([]string{v.Trial.OrderTable}, v.Trial.Outbox...)
	if b := v.Trial.Baseline; b != nil {
		known = append(append(known, b.Cursor), b.Outbox...)
	}
	for _, table := range known {
		tables[table] = true
	}
	return tables
}

func (v *View) tablesThatNameOrders() map[string]bool {
	tables := map[string]bool{}
	for _, tx := range v.Commits() {
		for _, r := range tx.changes() {
			if len(r.Orders)+len(r.AddedWith) > 0 {
				tables[r.TableInSQL()] = true
			}
		}
	}
	return tables
}

// nameTransactions sets [FaultSite.Of] and its numbers. A fix may move any other statement out of the transaction, so the
// choice is the access that is closest to the order.
func (v *View) nameTransactions(all Exchanges) {
	isOrderTable := v.OrderTables()
	distance := func(a faults.Access) int {
		writes := a.Verb != faults.Select
		return slices.Index([]bool{writes && a.Table == v.Trial.OrderTable, writes && isOrderTable[a.Table], writes, true}, true)
	}
	counts := map[faults.Point]int{}
	for _, x := range all {
		if len(x.Accesses()) == 0 {
			continue
		}
		x.Of = slices.MinFunc(x.Accesses(), func(a, b faults.Access) int { return distance(a) - distance(b) })
		for _, a := range x.Accesses() {
			onLink := faults.Point{Link: x.Link, Label: string(x.Label), Of: a}
			inRole := onLink
			inRole.Link.Index = faults.Any
			counts[onLink]++
			counts[inRole]++
			if a == x.Of {
				x.nOfAccess, x.nOfAccessInRole = counts[onLink], counts[inRole]
			}
		}
	}
}

// committedChanges returns what the commit log has of the exchange's transaction.
func (v *View) committedChanges(x *Exchange) (changes []Changed) {
	if x.RunsInTx() && x.Kind != label.KindCommit {
		x = x.EndOfTransaction()
	}
	for _, tx := range v.Commits() {
		if x != nil && tx.CommittedBy.First == x.First {
			changes = append(changes, tx.changes()...)
		}
	}
	return changes
}

// OrdersOf returns the orders that the exchange's message or its committed transaction names.
func (v *View) OrdersOf(x *Exchange) (orders []string) {
	for _, event := range x.CarriedEvents {
		if v.Call(event.Order) != nil {
			orders = append(orders, event.Order)
		}
	}
	for _, r := range v.committedChanges(x) {
		orders = append(append(orders, r.Orders...), r.AddedWith...)
	}
	for i, token := range orders {
		_, orders[i] = manifest.SplitToken(token)
	}
	slices.Sort(orders)
	return slices.Compact(orders)
}

// ServesNoOrder reports whether the history proves that the exchange belongs to no order. A row without a name proves that
// only in a table whose other rows have one. An order's own row may lack its name, if the app died before it answered.
func (v *View) ServesNoOrder(x *Exchange) bool {
	if len(v.Calls) == 0 || x.Events[len(x.Events)-1].Seq < v.Calls[0].Seq {
		return true
	}
	if x.Kind.IsPublish() {
		return len(x.CarriedEvents) == 0 && !x.IsCall()
	}
	changes, namesOrders := v.committedChanges(x), v.tablesThatNameOrders()
	if len(v.OrdersOf(x)) > 0 || slices.ContainsFunc(changes, func(r Changed) bool { return r.Table == v.Trial.OrderTable }) {
		return false
	}
	return slices.ContainsFunc(changes, func(r Changed) bool { return namesOrders[r.TableInSQL()] })
}

// ExchangeHitBy returns the exchange at which the fault with this index fired, or nil if the history names none.
func (v *View) ExchangeHitBy(faultIndex int) *Exchange {
	for _, e := range v.FiredFaults {
		if f := e.Fault; f.Index == faultIndex && f.Exchange != 0 {
			return v.Exchanges().First(func(x *Exchange) bool { return ExchangeKeyOf(x.First.Wire) == ExchangeKey{f.Conn, f.Exchange} })
		}
	}
	return nil
}

// WhyNotFor returns "" unless the history proves that the exchange does not serve the order of this call.
func (v *View) WhyNotFor(token string, x *Exchange) string {
	_, order := manifest.SplitToken(token)
	if served := v.OrdersOf(x); len(served) > 0 && !slices.Contains(served, order) {
		return "it belongs to " + strings.Join(served, " and ")
	}
	if v.ServesNoOrder(x) {
		return "it belongs to no order"
	}
	return ""
}

// WhyFaultMissed returns "" if a fault that has fired was the planned one. It was not if the trial has taken it back, as after a
// leak, or if its point is for a call, and it has hit the exchange of something else.
func (v *View) WhyFaultMissed(f *Fault) string {
	for _, record := range v.Faults {
		if record.Index == f.Index && record.NotFired != nil {
			return fmt.Sprintf("%s did not fire as named: %s", f.Text, record.Why)
		}
	}
	planned, err := faults.ParseFault(f.Text)
	if err != nil || planned.At == nil || planned.At.For == "" {
		return ""
	}
	if hit := v.ExchangeHitBy(f.Index); hit != nil {
		if why := v.WhyNotFor(planned.At.For, hit); why != "" {
			return fmt.Sprintf("%s hit the wrong exchange: %s", f.Text, why)
		}
	}
	return ""
}

// HasDropped reports whether a held message like that of the point has been dropped.
func HasDropped(h []Event, p faults.Point) bool {
	return slices.ContainsFunc(h, func(e Event) bool {
		if e.Wire == nil || e.Wire.What != WireDropped || label.Of(e.Wire.Label).WithoutIdle() != label.Of(p.Label).WithoutIdle() {
			return false
		}
		link, err := faults.ParseLink(e.Wire.Link)
		return err == nil && p.Link.Matches(link)
	})
}
