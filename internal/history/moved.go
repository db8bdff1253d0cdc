package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
)

// RoleOf is replaced by [TypedRoleOf].
func RoleOf(link string) string { return string(TypedRoleOf(link)) }

// ServerOf is replaced by [TypedServerOf].
func ServerOf(link string) string { return string(TypedServerOf(link)) }

// Role is replaced by [Exchange.TypedRole].
func (x Exchange) Role() string { return RoleOf(x.Link) }

// Server is replaced by [Exchange.TypedServer].
func (x Exchange) Server() string { return ServerOf(x.Link) }

// Of is replaced by [Exchange.ArrivedFrom].
func (x Exchange) Of(role string) bool { return x.ArrivedFrom(faults.Role(role)) }

// MakesSlot is replaced by [label.Label.CreatesSlot].
func MakesSlot(text string) bool { return label.Of(text).CreatesSlot() }

// Exchanges is replaced by [View.Exchanges].
func Exchanges(h []Event) []Exchange { return groupExchanges(h) }

// ExchangesAsSent is replaced by [View.ExchangesAsSent].
func ExchangesAsSent(h []Event) []Exchange { return NewView(h).ExchangesAsSent() }

// Commits is replaced by [View.Commits].
func Commits(h []Event) []Commit { return NewView(h).Latest(LedgerCommits).Commits }

// CommittedBy is replaced by [View.Commits] and [View.Attribute].
func CommittedBy(h []Event, commits []Commit) (by []Exchange) {
	for _, t := range NewView(h).Attribute(commits) {
		by = append(by, t.By)
	}
	return by
}

// TablesOf is replaced by [View.Tables].
func TablesOf(h []Event, publisher, committed, pending string) Tables {
	return (&View{Events: h, Trial: &Trial{Roles: []string{publisher}}}).Tables(committed, pending)
}

// Arrived is replaced by [TimeAtWork].
func Arrived(h []Event, stalls []Stall, role string, at time.Duration) time.Duration {
	return TimeAtWork(h, stalls, faults.Role(role), at)
}
