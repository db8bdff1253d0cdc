package history

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// ledgerOf returns a whole reading with one entry for each number. An effect's count is 2 if its number is negative.
func ledgerOf(name string, numbers []int) Ledger {
	l := Ledger{Name: name}
	for _, n := range numbers {
		switch order := fmt.Sprint("o", max(n, -n)); {
		case name == LedgerCommitted:
			l.Committed = append(l.Committed, Row{Order: order})
		case name == LedgerLog:
			l.Log = append(l.Log, Message{Order: order})
		case n < 0:
			l.Applied = append(l.Applied, Effect{EventID: order, Consumer: "kitchen", Count: 2})
		default:
			l.Applied = append(l.Applied, Effect{EventID: order, Consumer: "kitchen", Count: 1})
		}
	}
	return l
}

func upTo(n int) (numbers []int) {
	for i := range n {
		numbers = append(numbers, i+1)
	}
	return numbers
}

func TestOnlyALargeLedgerThatLostNothingIsPartial(t *testing.T) {
	reversed := upTo(201)
	slices.Reverse(reversed)
	const whole = -1
	for _, c := range []struct {
		name, ledger string
		before, now  []int
		isFinal      bool
		entries      int
	}{
		{"a new row", LedgerCommitted, upTo(200), upTo(201), false, 1},
		{"a new row in a small ledger", LedgerCommitted, upTo(99), upTo(100), false, whole},
		{"a new row in the final reading", LedgerCommitted, upTo(200), upTo(201), true, whole},
		{"rows in another order", LedgerCommitted, upTo(200), reversed, false, 1},
		{"a row twice", LedgerCommitted, upTo(200), append(upTo(200), 7), false, 1},
		{"a new row and a deleted one", LedgerCommitted, upTo(200), upTo(201)[1:], false, whole},
		{"a new message", LedgerLog, upTo(200), upTo(201), false, 1},
		{"a new message and a lost one", LedgerLog, upTo(200), upTo(201)[1:], false, whole},
		{"effects in another order", LedgerApplied, upTo(200), reversed, false, 1},
		{"another count", LedgerApplied, upTo(200), append(upTo(199), -200), false, 1},
		{"a new effect and a deleted one", LedgerApplied, upTo(200), upTo(201)[1:], false, whole},
	} {
		var compactor Compactor
		if compactor.Compact(ledgerOf(c.ledger, c.before)).Partial {
			t.Errorf("%s: the first reading is partial", c.name)
		}
		now := ledgerOf(c.ledger, c.now)
		now.Final = c.isFinal
		got, want := compactor.Compact(now), c.entries
		if want == whole {
			want = len(c.now)
		}
		if n := len(got.Committed) + len(got.Log) + len(got.Applied); got.Partial != (c.entries != whole) || n != want {
			t.Errorf("%s: %d entries, partial is %t", c.name, n, got.Partial)
		}
	}
}

func TestTheLatestReadingHasWhatWasRead(t *testing.T) {
	content := func(l *Ledger) map[any]int {
		counts := map[any]int{}
		for _, row := range l.Committed {
			counts[row]++
		}
		for i, m := range l.Log {
			counts[i], counts[m] = 1, i
		}
		for _, e := range l.Applied {
			counts[KeyOf(e)] += e.Count
		}
		return counts
	}
	for _, name := range []string{LedgerCommitted, LedgerLog, LedgerApplied} {
		var compactor Compactor
		var h []Event
		random, numbers, partialCount := rand.New(rand.NewPCG(1, 2)), upTo(90), 0
		for step := range 300 {
			switch i := random.IntN(len(numbers)); random.IntN(8) {
			case 0:
				numbers = slices.Delete(numbers, i, i+1)
			case 1:
				numbers[i] = -numbers[i]
			case 2:
				numbers = append(numbers, numbers[i])
			case 3:
				slices.Reverse(numbers)
			default:
				numbers = append(numbers, 1000+step)
			}
			whole := ledgerOf(name, numbers)
			recorded := compactor.Compact(whole)
			if h = append(h, Event{Kind: KindLedger, Ledger: &recorded}); recorded.Partial {
				partialCount++
			}
			if got := NewView(h).LatestReading(name); got.Partial || !maps.Equal(content(got), content(&whole)) {
				t.Fatalf("%s, reading %d: got %v, want %v", name, step, got, whole)
			}
		}
		if partialCount < 100 {
			t.Errorf("%s: only %d readings were partial", name, partialCount)
		}
	}
}
