package trial

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

// secondPhase is what a wait for the outbox knows of prepared transactions.
type secondPhase struct {
	read  int       // how much of the history was looked at
	used  bool      // somebody has prepared one
	open  bool      // one was there at the last turn
	since time.Time // when the first was seen with everything healthy
}

// inDoubt reports whether a prepared transaction keeps the wait from ending. The target's recovery has
// as long to end it as an event has to come, and the promise counts from that end: until then no
// relay can see its rows.
func (d *drain) inDoubt(ctx context.Context, healthy bool) (bool, error) {
	p := &d.phase
	h := d.rec.history()
	p.used = p.used || slices.ContainsFunc(h[p.read:], func(e properties.Event) bool {
		return e.Wire != nil && (strings.Contains(e.Wire.Label, "prepare transaction") || strings.HasSuffix(e.Wire.Label, "; ..."))
	})
	if p.read = len(h); !p.used || !healthy || d.before == betweenSteps {
		p.since = time.Time{}
		return false, nil
	}
	if !p.since.IsZero() && d.since(p.since) > max(dialingLeast, promiseTimes*d.t.promise().Time) {
		return false, nil
	}
	prepared, err := d.t.db.PreparedTransactions(ctx)
	if err != nil {
		return false, fmt.Errorf("look for prepared transactions: %w", err)
	}
	was := p.open
	if p.open = len(prepared) > 0; !p.open && !was {
		return false, nil
	}
	if p.since.IsZero() {
		p.since = d.now
	}
	if !p.open { // the history is to show what it committed before the promise begins
		if err := d.ledgers.readNow(ctx); err != nil {
			return false, err
		}
		d.tick()
	}
	d.anew()
	d.zeroSince = time.Time{}
	return true, nil
}
