package plan

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

const (
	// outlasting is longer than the five seconds that people often give a call or a flush, the
	// wait for a lock, and the look back for what commits late. So long is a publish on its
	// way when its relay dies, an order behind the lock of another one, and a transaction
	// open when the next order comes.
	outlasting = 5500 * time.Millisecond
	// slowEffect is how long an effect of a consumer is on its way when that dies, which may
	// have other messages at hand meanwhile.
	slowEffect = 1500 * time.Millisecond
)

// Slowly derives the cells in which a server is slow and the role dies before it is
// answered. What it has done by then shows whether it waits.
//
// In the stepwise run it is the first publish of whoever publishes: a relay that gives the
// broker a second, and does not look at what came of it, has marked an event that only its
// memory held. In the batch run it is the first effect of a consumer: one that works on
// several messages at once, and acknowledges all up to one, or commits its offset, has
// given away what came earlier. Where its effects go over several connections, which of two
// messages comes first there is the schedule's choice, so it is the second as well.
//
// None where kills are not asked for, or only some points.
func Slowly(rec Recording, o Options) (cells []Cell) {
	if !o.wants(faults.Kill) || o.Points != "" {
		return nil
	}
	all := exchanges(rec.History)
	add := func(e exchange, by time.Duration) {
		cells = append(cells, rec.cell(faults.Fault{At: e.point(faults.Before, false), Do: faults.Kill, Later: by}))
	}
	switch rec.Run.Name {
	case RunStepwise:
		publisher := publisherOf(rec.History)
		if e := firstOf(all, func(e exchange) bool { return e.publishes(publisher) && e.shape == twoWay }); e != nil {
			add(*e, outlasting)
		}
	case RunBatch:
		for _, e := range firstEffects(all) {
			add(e, slowEffect+o.CommitEvery)
		}
	}
	return cells
}

// firstEffects are what a consumer writes first when it has been given something, and what
// it writes first on another connection.
func firstEffects(all []exchange) (effects []exchange) {
	delivered := false
	for _, e := range all {
		switch {
		case e.link.Role != "consumer":
		case e.label == "deliver":
			delivered = true
		case !delivered || e.link.Server != faults.Postgres || !e.effect() || e.open:
		case len(effects) == 0:
			effects = append(effects, e)
		case e.link.Instance == effects[0].link.Instance && e.conn != effects[0].conn:
			return append(effects, e)
		}
	}
	return effects
}
