package simulator

import (
	"slices"
	"time"

	"pgregory.net/rapid"
)

// Memory is what the processes remember beside their rows. It is no bug, and makes a difference only when rows are put back under them.
type Memory struct {
	AppCache AppCache
	Cursor   Cursor
	// RetryDelay is how long the relay keeps a failed publish before it sends it again, whatever its poll has done meanwhile. It may be 0.
	RetryDelay time.Duration
	// HasConsumerCache lets the consumer pass over the events of an order or an item that it has handled.
	HasConsumerCache bool
}

// AppCache says what the app does with a request that it has served before.
type AppCache string

// These constants are the values of [AppCache].
const (
	NoCache           AppCache = ""
	SkipsPreparations AppCache = "skips-preparations" // it knows that the user exists
	SkipsOutputs      AppCache = "skips-outputs"      // it announces a change only once
	AnswersFromCache  AppCache = "answers-from-cache"
	RefusesRepeat     AppCache = "refuses-repeat"
)

// Cursor says how the relay remembers up to where it has sent all rows.
type Cursor string

// These constants are the values of [Cursor].
const (
	NoCursor      Cursor = ""
	CursorOnID    Cursor = "id"
	CursorOnCount Cursor = "count" // a number that is kept in a table, and so comes again
)

// drawMemory may repair a bug of the relay with a retry. A retry that an earlier trial has left must not.
func drawMemory(t *rapid.T, bug Bug) Memory {
	m := Memory{
		AppCache: drawOne(t, "app's cache", NoCache, SkipsPreparations, SkipsOutputs, AnswersFromCache, RefusesRepeat),
		Cursor:   drawOne(t, "cursor", NoCursor, CursorOnID, CursorOnCount), HasConsumerCache: drawChance(t, "consumer's cache", 2),
	}
	if drawChance(t, "retries in memory", 1) {
		m.RetryDelay = drawDuration(t, "retry delay", 50*time.Millisecond, 10*time.Minute)
	}
	if bug == ResendsWithNewIDs {
		m.Cursor, m.HasConsumerCache = NoCursor, false
	}
	return m
}

// serveOrder is the app's handler with its cache.
func serveOrder(t *thread, order string) (isServed bool) {
	r, key := t.request, order
	if r != nil {
		key = r.items[0].table
	}
	cache := NoCache
	if t.owner.cache[key] {
		cache = t.Memory.AppCache
	}
	switch {
	case cache == AnswersFromCache, cache == RefusesRepeat:
		t.work(t.Machine.Latency)
		return cache == AnswersFromCache
	case r == nil:
		isServed = placeOrder(t, order)
	default:
		isServed = r.serve(t, cache.shorten(r.steps()))
	}
	t.owner.cache[key] = t.owner.cache[key] || isServed
	return isServed
}

func (c AppCache) shorten(steps []step) []step {
	return slices.DeleteFunc(steps, func(s step) bool {
		if c == SkipsOutputs {
			return len(s.changes) == 0 && len(s.sends)+len(s.stores) > 0
		}
		return c == SkipsPreparations && s.isPreparation
	})
}

// numberOf returns what the cursor compares of the row with this index.
func (r *relay) numberOf(index int) int {
	if r.Memory.Cursor == CursorOnCount {
		return index + 1
	}
	return r.rows[index].id
}

// moveCursor passes no row that is unsent.
func (r *relay) moveCursor() {
	for i, row := range r.rows {
		if r.Memory.Cursor == NoCursor || !row.isSent {
			return
		}
		r.owner.cursor = max(r.owner.cursor, r.numberOf(i))
	}
}

func (r *relay) retryLater(row *outboxRow) {
	if r.Memory.RetryDelay == 0 || r.owner.cache["retry"] {
		return
	}
	r.owner.cache["retry"] = true // it has room for one
	r.spawn(r.owner, func(t *thread) {
		t.sleep(t.Memory.RetryDelay)
		retrier := &relay{thread: t, broker: t.newConn(t.outputServer())}
		retrier.publish(row)
		retrier.broker.close()
		delete(t.owner.cache, "retry")
	})
}

func (c *consumer) applyUnlessKnown(e *entry) bool {
	key := e.Order
	if e.item != nil {
		key = e.item.table + e.item.id
	}
	if c.Memory.HasConsumerCache && c.owner.cache[key] {
		return true
	}
	c.owner.cache[key] = c.apply(e)
	return c.owner.cache[key]
}
