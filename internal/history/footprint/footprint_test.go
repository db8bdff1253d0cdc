package footprint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var tables = map[string]outboxrow.Table{
	"inbox":     {Key: []string{"event_id"}, Unique: []string{"event_id"}},
	"orders":    {Key: []string{"ref"}, Unique: []string{"ref"}},
	"stock":     {Key: []string{"sku"}, Unique: []string{"sku"}},
	"customers": {Key: []string{"name"}, Unique: []string{"name"}},
	"carts":     {Key: []string{"id"}, Unique: []string{"id"}},
}

// recordOf reads steps such as "get 1", "fault" and "insert inbox event_id=e1, update stock sku=a n=9". The event e1 belongs to the
// order o1, whose row has the id 1. A commit that begins with "app" is not the consumer's.
func recordOf(steps ...string) (r Record) {
	faultCount, ackCount := 0, 0
	for i, step := range steps {
		if n, isDelivery := strings.CutPrefix(step, "get "); isDelivery {
			r.Deliveries = append(r.Deliveries, Delivery{Event{ID: "e" + n, OrderNames: []string{"o" + n, n}}, time.Duration(i), faultCount, ackCount})
		} else if step == "fault" {
			faultCount++
			r.Faults = append(r.Faults, Span{time.Duration(i), time.Duration(i)})
		} else if step == "ack" {
			ackCount++
		} else if step == "upload" {
			r.Calls = append(r.Calls, Call{At: time.Duration(i), Destination: "hook", IsUnread: true})
		} else if strings.HasPrefix(step, "P") {
			r.Calls = append(r.Calls, callOf(step, time.Duration(i)))
		} else {
			text, isOfApp := strings.CutPrefix(step, "app ")
			r.Commits = append(r.Commits, Commit{At: time.Duration(i), IsOwn: !isOfApp, Changes: changesOf(text)})
		}
	}
	return r
}

func changesOf(text string) (changes []outboxrow.Change) {
	for part := range strings.SplitSeq(text, ", ") {
		words := strings.Fields(part)
		table := tables[words[1]]
		table.Name, table.BareName = words[1], words[1]
		c := outboxrow.NewChange(words[0], "", "", "").In(&table)
		for _, word := range words[2:] {
			column := outboxrow.Column{Type: "text"}
			if column.Name, column.Value, _ = strings.Cut(word, "="); strings.Trim(column.Value, "0123456789") == "" {
				column.Type = "integer"
			}
			c.Row = append(c.Row, column)
		}
		changes = append(changes, c)
	}
	return changes
}

// forOrders repeats the steps for each order, whose number replaces N.
func forOrders(count int, steps string) (all []string) {
	for n := 1; n <= count; n++ {
		all = append(all, strings.Split(strings.ReplaceAll(steps, "N", strconv.Itoa(n)), "; ")...)
	}
	return all
}

func footprintOf(lines ...string) manifest.Footprint {
	return manifest.FootprintOf(manifest.Consumer{Effects: lines})
}

// describe returns how often each event was applied, with ? for a doubt.
func describe(outcomes []Outcome) (text string) {
	for _, o := range outcomes {
		if len(o.Doubtful) > 0 {
			text += "?"
		} else {
			text += strconv.Itoa(o.Times)
		}
	}
	return text
}

func TestCount(t *testing.T) {
	for _, c := range []struct{ name, effect, steps, want string }{
		{"a row names its order", "insert notes", "get 1; get 2; insert notes text=for-o1", "10"},
		{"a duplicate adds a row", "insert notes", "get 1; insert notes ref=o1; get 2; get 1; insert notes ref=o1", "20"},
		{"a quantity is no id", "insert notes", "get 1; get 2; insert notes order_id=1 quantity=2", "10"},
		{"another program's row", "insert notes", "get 1; app insert notes ref=o1", "0"},
		{"half of the rows", "insert notes x2", "get 1; get 2; insert notes ref=o1; insert notes ref=o2, insert notes ref=o2", "01"},
		{"a duplicate replaces the row", "insert notes", "get 1; insert notes ref=o1; get 1; delete notes, insert notes ref=o1", "1"},
		{"a duplicate adds to the new row", "insert carts", "get 1; insert carts id=7 total=50; get 1; update carts id=7 total=100", "2"},
		{"a duplicate writes the same row", "insert carts", "get 1; insert carts id=7 total=50 version=1; get 1; update carts id=7 total=50 version=2", "1"},
		{"a clean-up", "insert notes", "get 1; insert notes ref=o1; delete notes", "1"},
		{"one row for a batch", "insert sums", "get 1; get 2; get 3; insert inbox event_id=e1, insert inbox event_id=e2, insert sums n=2", "110"},
		{"a counter beside an inbox", "adjust stock.n", "get 1; get 2; insert inbox event_id=e1, update stock sku=a n=9, update stock sku=b n=9", "10"},
		{"a counter for a batch", "adjust stock.n", "get 1; get 2; insert inbox event_id=e1, insert inbox event_id=e2, update stock sku=a n=8", "11"},
		{"a counter alone", "adjust stock.n", "get 1; get 2; update stock sku=a n=9; update stock sku=a n=8", "11"},
		{"a counter alone, twice", "adjust stock.n", "get 1; update stock sku=a n=9; fault; get 1; update stock sku=a n=8", "2"},
		{"a counter alone, lost", "adjust stock.n", "get 1; fault; get 2; update stock sku=a n=9", "01"},
		{"a counter alone, perhaps for a batch", "adjust stock.n", "get 1; get 2; update stock sku=a n=8", "?1"},
		{"a total that is computed anew", "adjust stock.n", "get 1; update stock sku=a n=9; get 1; update stock sku=a n=9", "1"},
		{"the first event creates the counter", "adjust stock.n", "get 1; insert stock sku=a n=0; update stock sku=a n=1", "1"},
		{"a status twice", "set orders.status = done", "get 1; update orders ref=o1 status=done; get 1; update orders ref=o1 status=busy; update orders ref=o1 status=done", "1"},
		{"a batch in which one attempt has failed", "adjust stock.n", "get 1; get 2; update jobs ref=o1, update jobs ref=o2, update stock sku=a n=9; update jobs ref=o2, update stock sku=a n=8", "11"},
		{"a log", "ignore journal", "get 1; get 2; insert journal ref=o1; insert journal ref=o1", "11"},
		{"a status half way", "set orders.status = done", "get 1; update orders ref=o1 status=busy", "0"},
		{"a deleted row had the order", "delete carts", "app insert carts id=7 ref=o1; get 1; get 2; delete carts id=7", "10"},
	} {
		if got := describe(Count(recordOf(strings.Split(c.steps, "; ")...), footprintOf(c.effect))); got != c.want {
			t.Errorf("%s: the events were applied %s times, want %s", c.name, got, c.want)
		}
	}
}

func TestOnlyAnIdempotentEffectEndsWithTheNextOperation(t *testing.T) {
	r := recordOf("get 1")
	r.Deliveries[0].IsSuperseded = true
	for effect, want := range map[string]string{"set orders.status = done": "1", "insert notes": "0"} {
		if got := describe(Count(r, footprintOf(effect))); got != want {
			t.Errorf("%s: got %s, want %s", effect, got, want)
		}
	}
}

func TestAnOvertakenEventHasItsEffectAtMostOnce(t *testing.T) {
	for steps, want := range map[string]string{"get 1": "1", "get 1; insert notes; get 1; insert notes": "2"} {
		r := recordOf(strings.Split(steps, "; ")...)
		r.Deliveries[0].MayHaveNoEffect = true
		if got := describe(Count(r, footprintOf("insert notes"))); got != want {
			t.Errorf("%s: got %s, want %s", steps, got, want)
		}
	}
}

func TestLearn(t *testing.T) {
	const newOrder = "app insert orders ref=oN status=new version=0; get N; "
	for want, steps := range map[string][]string{
		"[insert notes x2]":          forOrders(3, "get N; insert inbox event_id=eN, insert notes ref=oN, insert notes ref=oN"),
		"[adjust stock.n]":           forOrders(3, "get N; insert inbox event_id=eN, update stock sku=a n=N version=N"),
		"[set orders.status = done]": forOrders(3, newOrder+"update orders ref=oN status=busy version=1; update orders ref=oN status=done version=2"),
		"[insert mails]":             slices.Concat(forOrders(3, "get N; insert mails ref=oN"), slices.Repeat([]string{"get 1", "insert mails ref=o1"}, 3)),
		"[adjust stock.total]":       forOrders(3, "get N; get 1N; update stock sku=a total=N"),
		"[delete carts]":             forOrders(3, "app insert carts id=N ref=oN; get N; delete carts id=N"),
		"[set inbox]":                forOrders(3, "get N; insert inbox event_id=eN; delete inbox event_id=eN"),
		"[insert notes]":             slices.Insert(forOrders(3, "get N; insert notes ref=oN"), 1, "insert customers name=c1"),
		"[]":                         slices.Insert(forOrders(3, "get N; insert pings host=a"), 0, "insert pings host=a"),
	} {
		if got := Learn(recordOf(steps...)).String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestARepeatedRowIsALogOnlyIfTheDuplicateWasRecognized(t *testing.T) {
	steps := forOrders(3, "get N; insert journal event=eN; insert notes ref=oN")
	for duplicate, want := range map[string]string{"insert journal event=e3": "[insert notes, ignore journal]", "insert journal event=e3, insert notes ref=o3": "[insert journal, insert notes]"} {
		if got := IgnoreLogs(Learn(recordOf(steps...)), recordOf(slices.Concat(steps, []string{"get 3", duplicate})...)); got.String() != want {
			t.Errorf("after %q: got %s, want %s", duplicate, got, want)
		}
	}
}

func TestARowThatNamesNothingIsALogBesideAnotherEffect(t *testing.T) {
	for other, want := range map[string]string{", update stock sku=a n=N": "[adjust stock.n, ignore rounds]", "": "[insert rounds]"} {
		r := recordOf(forOrders(3, "get N; insert inbox event_id=eN, insert rounds size=1"+other)...)
		if got := IgnoreLogs(Learn(r), r); got.String() != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// The commits name nothing, so only their places and their number tell.
func TestACounterIsRepeatedOnlyIfADuplicateChangedIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var steps []string
		isApplied, hasRepeat, deduplicates := map[int]bool{}, false, rapid.Bool().Draw(t, "deduplicates")
		for _, batch := range rapid.SliceOf(rapid.SliceOfN(rapid.IntRange(1, 6), 1, 3)).Draw(t, "batches") {
			for _, n := range batch {
				steps = append(steps, fmt.Sprint("get ", n))
			}
			for _, n := range batch {
				if !isApplied[n] || !deduplicates {
					steps, hasRepeat = append(steps, fmt.Sprint("update stock sku=a n=", len(steps))), hasRepeat || isApplied[n]
				}
				isApplied[n] = true
			}
		}
		outcomes := Count(recordOf(steps...), footprintOf("adjust stock.n"))
		if slices.ContainsFunc(outcomes, func(o Outcome) bool { return o.Times != 1 }) != hasRepeat {
			t.Fatalf("the events were applied %s times in %q", describe(outcomes), steps)
		}
	})
}

// BenchmarkCount prints how much longer ten times the orders take.
func BenchmarkCount(b *testing.B) {
	const steps = "get N; insert inbox event_id=eN, insert notes ref=oN; update stock sku=a n=N"
	records, f := []Record{recordOf(forOrders(1000, steps)...), recordOf(forOrders(10000, steps)...)}, footprintOf("insert notes", "adjust stock.n")
	var seconds [2]float64
	for b.Loop() {
		for i, r := range records {
			begin := time.Now()
			Count(r, f)
			seconds[i] += time.Since(begin).Seconds()
		}
	}
	b.ReportMetric(seconds[1]/seconds[0], "ratio")
}

func TestAFailureIsNoEffect(t *testing.T) {
	for value, want := range map[string]string{"failed": "[]", "done": "[set orders.status = done]"} {
		if got := Learn(recordOf(forOrders(3, "app insert orders ref=oN status=new; get N; update orders ref=oN status="+value)...)).String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestADuplicateMustNotSetAStatusBack(t *testing.T) {
	const start = "get 1; insert orders ref=o1 status=placed; get 2; update orders ref=o1 status=paid; "
	f := manifest.FootprintOf(manifest.Consumer{EffectsByType: map[string][]string{"e1": {"set orders"}, "e2": {"set orders.status = paid"}}})
	for rest, isReverted := range map[string]bool{
		"get 1; update orders ref=o1 status=placed":                                          true,
		"get 1; update orders ref=o1 status=paid":                                            false,
		"get 1; update orders ref=o1 status=archived":                                        false,
		"get 1; update orders ref=o1 status=placed; get 2; update orders ref=o1 status=paid": false,
	} {
		r := recordOf(strings.Split(start+rest, "; ")...)
		for i, d := range r.Deliveries {
			r.Deliveries[i].Event = Event{ID: d.ID, Type: d.ID, OrderNames: []string{"o1"}, IsSuperseded: d.ID == "e1"}
		}
		if got := Count(r, f)[0].Reverted; (got != nil) != isReverted {
			t.Errorf("after %q, the duplicate has reverted %v", rest, got)
		}
	}
}

func TestACallThatHasNotCommittedGetsOnlyARowThatNoOtherLacks(t *testing.T) {
	for _, c := range []struct{ effect, steps, want string }{
		{"insert notes", "insert notes n=7", "10"},
		{"insert notes", "insert notes ref=o2", "01"},
		{"adjust stock.n", "update stock sku=a n=9; update stock sku=a n=8", "20"},
	} {
		r := recordOf(strings.Split("get 1; get 2; "+c.steps, "; ")...)
		r.Deliveries[1].IsUncommitted = true
		if got := describe(Count(r, footprintOf(c.effect))); got != c.want {
			t.Errorf("%s: got %s, want %s", c.steps, got, c.want)
		}
	}
}

func TestOnlyATableThatNoLineNamesIsUnlisted(t *testing.T) {
	r := recordOf(forOrders(2, "get N; insert inbox event_id=eN, insert notes ref=oN, insert mails ref=oN")...)
	for line, want := range map[string]string{"ignore mails": "[]", "ignore journal": "[insert mails]"} {
		if got := Unlisted(r, footprintOf("insert notes", line)).String(); got != want {
			t.Errorf("with %s: got %s, want %s", line, got, want)
		}
	}
}

func TestTheLogContradictsAQuery(t *testing.T) {
	for _, c := range []struct {
		steps  string
		counts map[string]int
		want   bool
	}{
		{"get N; insert notes ref=oN, insert notes ref=oN", map[string]int{"e1": 2, "e2": 2}, true},
		{"get N; insert notes ref=oN; insert notes ref=oN", map[string]int{"e1": 2, "e2": 2}, false},
		{"get N; get N; insert notes ref=oN, insert notes ref=oN", map[string]int{"e1": 2, "e2": 2}, false},
		{"get N; insert notes ref=oN", map[string]int{"e2": 1}, true},
		{"get N; delete notes, insert notes ref=oN", map[string]int{"e2": 1}, false},
	} {
		if got := Contradict(recordOf(forOrders(2, c.steps)...), c.counts, 1, func(string) bool { return true }); (got != "") != c.want {
			t.Errorf("%s: got %q", c.steps, got)
		}
	}
}

func TestACallThatNamesNothingLeavesRoomForOneThatNamesItsEvent(t *testing.T) {
	const batch = "get 1; get 2; get 3; POST /paid text=hello; POST /paid ref=o2; POST /paid ref=o3"
	for steps, isRepeated := range map[string]bool{batch: false, batch + "; POST /paid ref=o3": true} {
		r := recordOf(strings.Split(steps, "; ")...)
		outcomes := Count(r, footprintOf("call hook /paid"))
		if describe(outcomes) != "111" || len(outcomes[2].Unkeyed) > 0 != isRepeated || len(Learn(r)) == 0 != isRepeated {
			t.Errorf("%s: got %+v, and learned %v", steps, outcomes, Learn(r))
		}
	}
}

func TestADeclineThatIsReportedIsAnOutcome(t *testing.T) {
	for steps, want := range map[string]string{
		"update orders ref=o1 status=failed; POST /paid ref=o1":                    "1",
		"POST /paid ref=o1; update orders ref=o1 status=failed":                    "?",
		"POST /paid ref=o1; update orders ref=o1 status=failed; POST /paid ref=o1": "?",
		"update orders ref=o1 status=busy; POST /paid ref=o1":                      "0",
		"fault; update orders ref=o1 status=failed; POST /paid ref=o1":             "?",
		"fault; get 1; update orders ref=o1 status=failed; POST /paid ref=o1":      "?",
		"update orders ref=o1 status=failed; fault; POST /paid ref=o1":             "1",
		"fault; update orders ref=o1 status=failed":                                "0",
	} {
		if got := describe(Count(recordOf(forOrders(1, "get 1; "+steps)...), footprintOf("set orders.status = paid", "call hook /paid"))); got != want {
			t.Errorf("%s: got %s, want %s", steps, got, want)
		}
	}
}

func TestASilentDeclineFailsOnlyAfterAFault(t *testing.T) {
	const paid, declined, second = "get 1; update orders ref=o1 status=paid; ", "get 1; update orders ref=o1 status=declined; ", "get 2; update orders ref=o2 status=declined"
	for steps, want := range map[string]string{paid + second: "1?", paid + "fault; " + second: "10", declined + "fault; " + second: "??", declined + "get 2": "?0"} {
		if got := describe(Count(recordOf(forOrders(1, steps)...), footprintOf("set orders.status = paid"))); got != want {
			t.Errorf("%s: got %s, want %s", steps, got, want)
		}
	}
}

func TestADeclineThatNamesNothingBelongsToAnOpenEvent(t *testing.T) {
	for status, want := range map[string]string{"failed": "set orders.status = failed", "busy": ""} {
		outcomes := Count(recordOf("get 1", "fault", "update orders ref=x status="+status), footprintOf("set orders.status = paid"))
		if describe(outcomes) != "0" || outcomes[0].Instead != want {
			t.Errorf("%s: got %+v", status, outcomes)
		}
	}
}

func TestAConsumerThatDeclinesEveryEventEarnsNoPass(t *testing.T) {
	declined := forOrders(3, "get N; update orders ref=oN status=failed; POST /paid ref=oN")
	for status, want := range map[string]string{"failed": "????", "paid": "1111"} {
		r := recordOf(append(declined, "get 4", "update orders ref=o4 status="+status, "POST /paid ref=o4")...)
		outcomes := Count(r, footprintOf("set orders.status = paid", "call hook /paid"))
		if got := describe(outcomes); got != want || outcomes[0].Instead != "set orders.status = failed" {
			t.Errorf("%s: got %s and %+v, want %s", status, got, outcomes[0], want)
		}
	}
}

func TestTheEffectOfAnOldOrderIsNotJudged(t *testing.T) {
	for steps, want := range map[string]string{
		"insert notes order_id=1; insert notes order_id=77": "1",
		"insert notes order_id=1; insert notes quantity=77": "2",
		"insert notes order_id=77":                          "0",
		"insert notes n=0; get 77; insert notes n=0":        "1",
	} {
		r := recordOf(forOrders(1, "get 1; "+steps)...)
		r.IsOldOrder = func(name string) bool { return name == "77" }
		for i := range r.Deliveries {
			r.Deliveries[i].IsOld = i > 0
		}
		if got := describe(Count(r, footprintOf("insert notes"))); got != want {
			t.Errorf("%s: got %s, want %s", steps, got, want)
		}
	}
}

func TestTheHandlersOfAnOldJobAreNotJudged(t *testing.T) {
	const handled = "app insert orders ref=o1, insert carts id=j1; get 1; insert done event_id=j1, update stock sku=a n=9; "
	for second, want := range map[string]string{
		"insert done event_id=j0": "1", "delete carts id=j0": "1", "insert done event_id=j1": "2", "insert mails message_id=m": "2",
		"insert done event_id=o1": "1", "delete carts id=o1": "1", // the old job has the key of the new order
	} {
		r := recordOf(forOrders(1, handled+second+", update stock sku=a n=8")...)
		r.Commits = WithoutOldJobs(r.Commits, "orders")
		if got := describe(Count(r, footprintOf("adjust stock.n"))); got != want {
			t.Errorf("%s: got %s, want %s", second, got, want)
		}
	}
}

func TestARowNamesItsEventByAKeyOfTheRequest(t *testing.T) {
	for row, wantMissing := range map[string]string{"insert carts id=7 c1=100001": "e2", "insert carts id=7 c1=100002": "e1", "insert carts id=100001": "e1"} {
		r := recordOf("get 1", "get 2", row)
		r.Deliveries[0].RowKeys, r.Deliveries[1].RowKeys = []string{"100001"}, []string{"100002"}
		for _, o := range Count(r, footprintOf("insert carts")) {
			if isMissing := len(o.Missing) > 0; isMissing != (o.EventID == wantMissing) {
				t.Errorf("%s: %s lacks %v", row, o.EventID, o.Missing)
			}
		}
	}
}
