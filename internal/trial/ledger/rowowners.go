package ledger

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Owner is the order to which a row belongs.
type Owner struct {
	Order string
	// IsGuess is true if another call may have written the row instead.
	IsGuess bool
}

// ownerRegister finds the order of a row for an app whose requests carry no token.
//
// The app's answer gives an order the id of its row. But a call may commit a row and end without that answer, for
// example because the app is killed. Such a row still needs its event. It gets the name of the call that can have
// written it, so that the rest of the harness need not know how the order was named.
//
// A row keeps its first owner, unless an answer names another one. All times are those of the history. The register is
// safe for concurrent use.
type ownerRegister struct {
	// allowsSecondRows is true if a fault can make the app write an order twice.
	allowsSecondRows bool

	mu        sync.Mutex
	calls     []*call // in the order in which they began
	ownerByID map[string]Owner
}

type call struct {
	order      string
	isAbort    bool
	begin, end time.Duration
	hasRow     bool
	// hasGuessedRow is true if the call's row may be another call's. This call may then have written a later row.
	hasGuessedRow bool
}

// newOwnerRegister returns an empty register for a trial with or without faults.
func newOwnerRegister(hasFaults bool) *ownerRegister {
	return &ownerRegister{allowsSecondRows: hasFaults, ownerByID: map[string]Owner{}}
}

// BeginCall records that a request for the order is about to be sent. The function that it returns records the end of
// the call, with the id that the answer gave or "". Its error says that this id already belongs to another order.
func (r *ownerRegister) BeginCall(order string, isAbort bool, at time.Duration) (end func(id string, at time.Duration) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &call{order: order, isAbort: isAbort, begin: at, end: math.MaxInt64}
	r.calls = append(r.calls, c)
	return func(id string, at time.Duration) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if c.end = at; id == "" {
			return nil
		}
		before := r.ownerByID[normalizeRowID(id)]
		if c.hasRow = true; before.Order == order {
			return nil // the readings of one row must not differ
		}
		if r.ownerByID[normalizeRowID(id)] = (Owner{Order: order}); before.Order != "" {
			return fmt.Errorf("answered %s with the id %q, which already belongs to %s", order, id, before.Order)
		}
		return nil
	}
}

// Owner returns the owner that the row with this id has so far, or the zero value.
func (r *ownerRegister) Owner(id string) Owner {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ownerByID[normalizeRowID(id)]
}

// Owners returns the owners of all ids that have one.
func (r *ownerRegister) Owners() map[string]Owner {
	r.mu.Lock()
	defer r.mu.Unlock()
	owners := maps.Clone(r.ownerByID)
	maps.DeleteFunc(owners, func(_ string, owner Owner) bool { return owner.Order == "" })
	return owners
}

// Attribute returns the owner of a row that was committed at the given time. A row that has none yet gets one of the
// calls that had begun by then and have no row. If there is no such call, the result is the zero value in a
// fault-free trial. After a fault, the app has probably lost the reply to a commit and written its order again.
func (r *ownerRegister) Attribute(id string, committedAt time.Duration) Owner {
	r.mu.Lock()
	defer r.mu.Unlock()
	if owner, isKnown := r.ownerByID[normalizeRowID(id)]; isKnown {
		return owner
	}
	begun := filterCalls(r.calls, func(c *call) bool { return c.begin <= committedAt })
	candidates := filterCalls(begun, func(c *call) bool { return !c.hasRow })
	if len(candidates) == 0 && r.allowsSecondRows {
		candidates = begun
	}
	if len(candidates) == 0 {
		r.ownerByID[normalizeRowID(id)] = Owner{} // no later call has written it either
		return Owner{}
	}
	likely := preferCalls(candidates, func(c *call) bool { return committedAt <= c.end })
	likely = preferCalls(likely, func(c *call) bool { return !c.isAbort })
	chosen := likely[len(likely)-1]
	// Any of the candidates may have written the row, because a backend can commit long after its call has ended.
	owner := Owner{Order: chosen.order, IsGuess: len(candidates) > 1 || slices.ContainsFunc(begun, func(c *call) bool { return c.hasGuessedRow })}
	chosen.hasRow, chosen.hasGuessedRow = true, owner.IsGuess
	r.ownerByID[normalizeRowID(id)] = owner
	return owner
}

func filterCalls(calls []*call, matches func(*call) bool) []*call {
	return slices.DeleteFunc(slices.Clone(calls), func(c *call) bool { return !matches(c) })
}

// preferCalls returns the calls that match, or all of them if none does.
func preferCalls(calls []*call, matches func(*call) bool) []*call {
	if matching := filterCalls(calls, matches); len(matching) > 0 {
		return matching
	}
	return calls
}

var uuidPattern = lazyregexp.New(`^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$`)

// normalizeRowID spells a UUID as PostgreSQL does. In any other id, the case matters.
func normalizeRowID(id string) string {
	if lower := strings.ToLower(id); lower != id && uuidPattern.MatchString(id) {
		return lower
	}
	return id
}
