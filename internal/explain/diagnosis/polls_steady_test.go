package diagnosis

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

func TestOnlyASteadyPollIntervalIsStated(t *testing.T) {
	const poll, metrics = 1, 2
	type query struct {
		at         time.Duration
		sql        uint32
		foundEvent bool
	}
	idleAt := func(sql uint32, times ...time.Duration) (queries []query) {
		for _, at := range times {
			queries = append(queries, query{at * ms, sql, false})
		}
		return queries
	}
	found := []query{{0, poll, true}}
	for name, c := range map[string]struct {
		queries []query
		want    time.Duration
	}{
		"even gaps":              {slices.Concat(found, idleAt(poll, 100, 400, 700, 1010)), 300 * ms},
		"one late poll":          {slices.Concat(found, idleAt(poll, 100, 400, 700, 1200, 1500)), 300 * ms},
		"one gap":                {slices.Concat(found, idleAt(poll, 100, 440)), 0},
		"uneven gaps":            {slices.Concat(found, idleAt(poll, 100, 400, 900, 1600, 2600)), 0},
		"metrics and a poll":     {slices.Concat(found, idleAt(poll, 100), idleAt(metrics, 110, 450, 790, 1130)), 0},
		"metrics without a poll": {idleAt(metrics, 110, 450, 790, 1130), 0},
	} {
		l := newTimeline("app", "relay")
		for _, q := range c.queries {
			statement := "select outbox idle"
			if q.foundEvent {
				statement = "select outbox"
			}
			l.at(q.at, func() { l.open("relay.0/postgres").exchange(statement, func(w *properties.Wire) { w.SQL = q.sql }) })
		}
		if got := SteadyPollInterval(l.events); got != c.want {
			t.Errorf("%s: the poll interval is %v, want %v", name, got, c.want)
		}
	}
}
