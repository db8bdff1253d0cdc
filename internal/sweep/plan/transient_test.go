package plan

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestWhatPostgresForgetsHasFewerCells(t *testing.T) {
	const kill, cut, linger = 1, 2, 4
	for name, c := range map[string]struct {
		before, label, after string
		want                 int // the cells that the label keeps
	}{
		"inside a transaction":     {"begin", "insert a", "insert b", linger},
		"the last of it":           {"begin", "insert a", "commit", kill | linger},
		"before a publish":         {"begin", "insert a", "publish", kill | linger},
		"before another order":     {"begin", "insert a", "", kill | linger},
		"a function":               {"begin", "select f()", "insert b", kill | cut | linger},
		"a slot":                   {"begin", "select pg_replication_slots", "insert b", kill | cut | linger},
		"the first phase":          {"begin", "prepare transaction", "insert b", kill | cut | linger},
		"outside of a transaction": {"set", "select a", "select b", kill | cut},
		"the catalog":              {"begin", "select pg_type", "select pg_class", 0},
	} {
		h := newTape("app")
		h.exchange("app.0/postgres", 1, 1, c.before, 1, "", false)
		h.exchange("app.0/postgres", 1, 2, c.label, 1, "", false)
		switch c.after {
		case "":
			h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o2"}})
			h.exchange("app.0/postgres", 1, 3, "insert b", 1, "", true)
		case "publish":
			h.exchange("app.0/broker", 2, 1, c.after, 1, "", true)
		default:
			h.exchange("app.0/postgres", 1, 3, c.after, 1, "", false)
		}
		cells, _ := ExchangeCells(h.recording(), Options{})
		at := ` at app.0/postgres "` + c.label + `" #1 `
		for bit, cell := range map[int]string{
			0: "cut" + at + "unanswered", kill: "kill" + at + "unanswered", cut: "cut" + at + "before", linger: "kill" + at + "unanswered, restart while backends linger",
		} {
			if got := slices.Contains(texts(cells), cell); got != (c.want&bit == bit) {
				t.Errorf("%s: %s is visited: %t", name, cell, got)
			}
		}
	}
}
