package plan

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// wantCells checks which cells there are, and that their scenarios can be played.
func wantCells(t *testing.T, cells []Cell, want string) {
	t.Helper()
	if got := strings.Join(texts(cells), "; "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, cell := range cells {
		if err := cell.Scenario.Validate(); err != nil {
			t.Error(err)
		}
	}
}

func TestAServerIsSlowBeforeARoleDies(t *testing.T) {
	const (
		publish = `kill at relay.0/broker "publish" #1 before, later by 5.5s`
		first   = `kill at consumer.0/postgres "commit" #1 before, later by 1.5s`
		second  = `kill at consumer.0/postgres "commit" #2 before, later by 1.5s`
	)
	effect := func(n, conn int) func(*tape) {
		return func(h *tape) {
			h.exchange("consumer.0/postgres", conn, 10*n, "begin", n, "", false)
			h.exchange("consumer.0/postgres", conn, 10*n+1, "insert effects", n, "", true)
			h.exchange("consumer.0/postgres", conn, 10*n+2, "commit", n, "commit", false)
		}
	}
	deliver := func(h *tape) {
		h.wire("consumer.0/broker", 9, properties.WirePush, 1, "deliver", 1, "", false)
	}
	consumer := func(with ...func(*tape)) *tape {
		h := newTape("consumer")
		for _, do := range with {
			do(h)
		}
		return h
	}
	for _, c := range []struct {
		name string
		tape *tape
		run  string
		o    Options
		want string
	}{
		{"a publish", relay(""), RunStepwise, Options{}, publish},
		{"a publish that nothing answers", relay(properties.WireOneWay), RunStepwise, Options{}, ""},
		{"a publish in another run", relay(""), RunBatch, Options{}, ""},
		{"no kills", relay(""), RunStepwise, Options{Faults: []faults.Kind{faults.Cut}}, ""},
		{"some points", relay(""), RunStepwise, Options{PointFilter: "publish"}, ""},
		{"effects on one connection", consumer(deliver, effect(1, 1), effect(2, 1)), RunBatch, Options{}, first},
		{"effects, and offsets are committed by a timer", consumer(deliver, effect(1, 1)), RunBatch, Options{AutoCommitInterval: 5 * time.Second}, strings.Replace(first, "1.5s", "6.5s", 1)},
		{"effects on two connections", consumer(deliver, effect(1, 1), effect(2, 2)), RunBatch, Options{}, first + "; " + second},
		{"effects one after another", consumer(deliver, effect(1, 1), effect(2, 2)), RunStepwise, Options{}, ""},
		{"what is written before anything is delivered", consumer(effect(1, 1), deliver), RunBatch, Options{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			rec := c.tape.recording()
			rec.Run.Name = c.run
			cells := cellsOfRows(rec, c.o, "slow-publish", "slow-effect")
			wantCells(t, cells, c.want)
		})
	}
}
