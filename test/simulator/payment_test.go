package simulator

import (
	"fmt"
	"net/http"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file is the code of a drawn route that takes a payment, and that its sender retries.

// Payment describes such a route.
type Payment struct {
	Key   history.KeyKind
	Guard Guard
	// AddsRow and RaisesBalance are the effects. At least one is set.
	AddsRow, RaisesBalance bool
	// Log is a table that gets a row for each copy, or "".
	Log string
	// TakesBackAfterError means that an attempt undoes its effects if it cannot record its key afterwards.
	TakesBackAfterError bool
	Charge              Charge
}

// Guard says how the route recognizes a duplicate.
type Guard string

// These constants are the values of [Guard].
const (
	NoGuard        Guard = "none"
	UniqueKey      Guard = "unique-key"     // the key and the effects commit together, under a unique index
	CheckedKey     Guard = "checked-key"    // as above, but only a read guards them
	KeyFirst       Guard = "key-first"      // the key commits before the effects
	KeyLast        Guard = "key-last"       // the key commits after them
	LastingClaim   Guard = "lasting-claim"  // a claim commits first, and a duplicate is refused while it is open
	ExpiringClaim  Guard = "expiring-claim" // as above, but a retry takes over a claim of a minute's age
	claimTime            = time.Minute
	amountOfCredit       = 2000
	keyOfPayment         = "key-7f3a91"
)

// Charge says whether the route calls a provider before its effects.
type Charge string

// These constants are the values of [Charge].
const (
	NoCharge         Charge = "none"
	ChargeWithKey    Charge = "with-key"
	ChargeWithoutKey Charge = "without-key"
)

// DrawPayment draws a route. One without a key has nothing by which it could recognize a duplicate.
func DrawPayment(t *rapid.T) Payment {
	p := Payment{
		Key: drawOne(t, "key", history.SureKey, history.GuessedKey, ""), Guard: NoGuard, AddsRow: drawChance(t, "row", 1),
		Log: drawOne(t, "log", "", "webhook_log", "callbacks"), Charge: drawOne(t, "charge", NoCharge, ChargeWithKey, ChargeWithoutKey),
	}
	if p.RaisesBalance = !p.AddsRow || drawChance(t, "balance", 1); p.Key != "" {
		p.Guard = drawOne(t, "guard", NoGuard, UniqueKey, CheckedKey, KeyFirst, KeyLast, LastingClaim, ExpiringClaim)
	}
	p.TakesBackAfterError = p.Guard == KeyLast && drawChance(t, "takes back", 1)
	return p
}

func (p Payment) request() manifest.Request {
	return map[history.KeyKind]manifest.Request{
		history.SureKey:    {HTTP: "POST /payments", Body: `{"amount":2000}`, Headers: map[string]string{"Idempotency-Key": keyOfPayment}},
		history.GuessedKey: {HTTP: "POST /webhooks/bank", Body: `{"id":"` + keyOfPayment + `","type":"paid"}`},
		"":                 {HTTP: "POST /payments", Body: `{"amount":2000}`},
	}[p.Key]
}

// bank is the state of one execution. Its counts are the truth, and seen is all that the product gets.
type bank struct {
	Payment
	now                        time.Duration
	seen                       route.Activity
	rowCount, credits, charges int
	isKeyStored, isClaimed     bool
	claimedAt                  time.Duration
}

func (b *bank) commit(rows ...outboxrow.Change) {
	b.now += time.Millisecond
	b.seen.Commits = append(b.seen.Commits, route.Commit{At: b.now, Program: faults.App, Changes: rows})
}

func (b *bank) newRow(table string, pairs ...string) outboxrow.Change {
	b.rowCount++
	return UsualNames.row(outboxrow.Insert, table, fmt.Sprint(1000+b.rowCount), pairs...)
}

func accountWith(credits int) outboxrow.Change {
	row := outboxrow.Change{Summary: outboxrow.Summary{Kind: outboxrow.Update}, Text: fmt.Sprintf("id[text]:'acme' balance[bigint]:%d", 50+credits*amountOfCredit)}
	return row.In(&outboxrow.Table{Name: "accounts", BareName: "accounts", Key: []string{"id"}, Unique: []string{"id"}})
}

// attempt is one copy of the request. Each step is one exchange with a server, and returns the status if it ends the request.
type attempt struct {
	*bank
	steps   []func() (status int)
	applied []outboxrow.Change
}

func (b *bank) newAttempt() *attempt {
	a := &attempt{bank: b}
	add := func(isWanted bool, step func() int) {
		if isWanted {
			a.steps = append(a.steps, step)
		}
	}
	add(b.Log != "", func() int { b.commit(b.newRow(b.Log, "event", keyOfPayment)); return 0 })
	add(b.Guard != NoGuard, a.checkKey)
	add(b.Charge != NoCharge, a.charge)
	add(true, a.apply)
	add(b.Guard == KeyLast, func() int { b.commit(a.storeKey()); return 0 })
	return a
}

func (a *attempt) storeKey() outboxrow.Change {
	a.isKeyStored = true
	return UsualNames.row(outboxrow.Insert, "idempotency_keys", keyOfPayment)
}

func (a *attempt) checkKey() int {
	hasClaim := a.Guard == LastingClaim || a.Guard == ExpiringClaim
	switch {
	case a.isKeyStored:
		return http.StatusOK
	case a.isClaimed && (a.Guard == LastingClaim || a.now < a.claimedAt+claimTime):
		return http.StatusConflict
	case hasClaim:
		a.isClaimed, a.claimedAt = true, a.now
		a.commit(a.newRow("request_locks", "key", keyOfPayment))
	case a.Guard == KeyFirst:
		a.commit(a.storeKey())
	}
	return 0
}

func (a *attempt) charge() int {
	m := manifest.Message{Topic: "/charges", Body: []byte(`{"amount":2000}`)}
	if a.Charge == ChargeWithKey {
		m.Header = map[string][]string{"Idempotency-Key": {keyOfPayment}}
	}
	a.now, a.charges = a.now+time.Millisecond, a.charges+1
	a.seen.Sent = append(a.seen.Sent, route.Message{Message: m, Destination: route.Destination{Kind: brokers.HTTP}, Program: faults.App, At: a.now})
	return 0
}

func (a *attempt) apply() int {
	if a.Guard == UniqueKey && a.isKeyStored {
		return http.StatusOK
	}
	if a.credits++; a.AddsRow {
		a.applied = append(a.applied, a.newRow("payments", "account_id", "acme"))
	}
	rows := a.applied
	if a.RaisesBalance {
		rows = append(rows, accountWith(a.credits))
	}
	if a.Guard != NoGuard && a.Guard != KeyLast && a.Guard != KeyFirst {
		rows = append(rows, a.storeKey())
	}
	a.commit(rows...)
	return 0
}

// takeBack is what the attempt does if its last step fails.
func (a *attempt) takeBack() {
	var rows []outboxrow.Change
	for _, row := range a.applied {
		rows = append(rows, UsualNames.row(outboxrow.Delete, row.Table, row.Row[0].Value))
	}
	if a.credits--; a.RaisesBalance {
		rows = append(rows, accountWith(a.credits))
	}
	a.commit(rows...)
}

// run takes at most so many steps. It returns 0 if the request has not ended by then.
func (a *attempt) run(count int) (status int) {
	for ; count > 0 && status == 0 && len(a.steps) > 0; count-- {
		status, a.steps = a.steps[0](), a.steps[1:]
	}
	if status == 0 && count > 0 {
		return http.StatusOK
	}
	return status
}

func (a *attempt) finish() (status int) { return a.run(len(a.steps) + 1) }
