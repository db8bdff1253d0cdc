package simulator

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// This file is the code of a drawn route. Its rows and messages have no order's token.

// request is one execution of a route.
type request struct {
	Route
	service Service
	items   []*item
	// effectName is the table or the path of its handler.
	effectName string
	// rewindCount is that of the [world].
	rewindCount int
	// learned is nil in the lesson.
	learned     *route.Route
	attribution *route.Attribution
	// seen is all that the product gets. The items hold the truth.
	seen route.Activity
}

// item is a business row with its output.
type item struct {
	request                           *request
	index                             int
	table, id                         string
	isCommitted, isStored, hasArrived bool
	effectCount                       int
}

func (s Service) newRequest(index int, learned *route.Route) *request {
	r := &request{Route: s.Routes[index], service: s, learned: learned, effectName: []string{"invoices", "credits", "reminders"}[index]}
	for i := range r.Items {
		table := index
		if r.HasTableForEach {
			table += i
		}
		name := []string{"orders", "tokens", "payments", "parcels", "refunds"}[table]
		r.items = append(r.items, &item{request: r, index: i, table: name})
	}
	r.chooseIDs(0)
	return r
}

func (r *request) chooseIDs(rewindCount int) {
	r.rewindCount = rewindCount
	for _, it := range r.items {
		it.id = r.id(it.table, it.index, r.Change == outboxrow.Insert && r.Storage != OnlyJob)
	}
}

func (r *request) id(table string, n int, isNew bool) string {
	n += r.service.skippedIDs
	isNewInLesson := isNew && r.learned == nil && r.service.IDs != SmallIDs
	sum := sha256.Sum256(fmt.Append(nil, r.service.Seed, table, isNewInLesson))
	if isNew && r.service.IDs != SmallIDs {
		const mostRowsOfTrial = 10
		n += mostRowsOfTrial * r.rewindCount
	}
	switch {
	case r.service.IDs == UUIDs:
		return fmt.Sprintf("%x-742b-40de-944b-%x%04d", sum[:4], sum[4:8], n)
	case r.service.IDs == SerialIDs && isNewInLesson:
		return fmt.Sprintf("1%03d%03d%02d", sum[0], sum[1], n)
	}
	return strconv.Itoa(1 + int(sum[0]%3) + n)
}

func (r *request) userID() string { return r.id("users", 0, r.Preparations > 0) }

// Names says what a service calls its tables, columns and fields.
type Names string

// These constants are the values of [Names].
const (
	UsualNames       Names = ""
	MeaninglessNames Names = "meaningless"
)

// of gives a column and a field of one name the same meaningless one, as a serializer does.
func (n Names) of(name string) string {
	if n == UsualNames {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%c%c%d", 'q'+sum[0]%10, 'q'+sum[1]%10, sum[2]%100)
}

// row takes pairs of a column and its value. The log has only the key of a deleted row.
func (n Names) row(kind, table, id string, pairs ...string) outboxrow.Change {
	key := []string{n.of("id")}
	row := outboxrow.Change{Summary: outboxrow.Summary{Kind: kind}, Text: key[0] + "[text]:'" + id + "'"}
	for pair := range slices.Chunk(pairs, 2) {
		if kind != outboxrow.Delete {
			row.Text += fmt.Sprintf(" %s[text]:'%s'", n.of(pair[0]), pair[1])
		}
	}
	return row.In(&outboxrow.Table{Name: n.of(table), BareName: n.of(table), Key: key, Unique: key})
}

func (r *request) newRow(table string, n int, pairs ...string) outboxrow.Change {
	return r.service.Names.row(outboxrow.Insert, table, r.id(table, n, true), pairs...)
}

func (n Names) document(pairs []string) string {
	var fields []string
	for pair := range slices.Chunk(pairs, 2) {
		fields = append(fields, fmt.Sprintf("%q:%q", n.of(pair[0]), pair[1]))
	}
	return "{" + strings.Join(fields, ",") + "}"
}

func (r *request) fieldsOf(it *item) []string {
	eventType, key := it.table+".changed", strings.TrimSuffix(it.table, "s")+"_id"
	if r.Fields.HasOneType {
		eventType = r.items[0].table + ".changed"
	}
	if r.Fields.HasVagueKey {
		key = "aggregate_id"
	}
	pairs := []string{"type", eventType, key, it.id, "model", it.table, "quantity", "2"}
	if r.Fields.HasStatus {
		pairs = append(pairs, "status", "ready")
	}
	if r.Fields.HasUser {
		pairs = append(pairs, "user_id", r.userID())
	}
	if r.Fields.HasTenant {
		pairs = append(pairs, "tenant_id", r.id("tenants", 0, false))
	}
	return pairs
}

func (r *request) businessRow(kind string, it *item, marks ...string) outboxrow.Change {
	return r.itemRow(kind, it, "ready", r.userID(), marks...)
}

func (r *request) itemRow(kind string, it *item, status, user string, marks ...string) outboxrow.Change {
	columns := []string{"status", status, "user_id", user, "tenant_id", r.id("tenants", 0, false), "options", r.service.Names.document([]string{"quantity", "2"})}
	return r.service.Names.row(kind, it.table, it.id, append(columns, marks...)...)
}

// storedRow returns the row in which an output waits.
func (r *request) storedRow(kind string, row *outboxRow) outboxrow.Change {
	marks := []string{"sent", strconv.FormatBool(row.isSent), "claimed_until", fmt.Sprint(row.claimedUntil.Milliseconds())}
	if r.Storage == InItem {
		return r.businessRow(kind, row.item, marks...)
	}
	columns := r.fieldsOf(row.item)
	if r.service.HasPayload {
		columns = []string{"payload", r.service.Names.document(columns)}
	}
	if row.isSent && r.deletesSentRows() {
		kind = outboxrow.Delete
	}
	return r.service.Names.row(kind, r.service.Table, r.id(r.service.Table, row.item.index, true), append(columns, marks...)...)
}

func (r *request) deletesSentRows() bool {
	return r != nil && r.service.DeletesSentRows && r.Storage != InItem
}

// outboxTable returns the table that the relay polls.
func (w *world) outboxTable() string {
	switch r := w.request; {
	case r == nil:
		return "outbox"
	case r.Storage == InItem:
		return r.service.Names.of(r.items[0].table)
	default:
		return r.service.Names.of(r.service.Table)
	}
}

// step sends some outputs, and then commits its rows.
type step struct {
	rows                   []outboxrow.Change
	changes, stores, sends []*item
	isPreparation          bool
}

func (r *request) limiterStep() step {
	return step{rows: []outboxrow.Change{r.newRow("rate_limits", 0, "user_id", r.userID())}}
}

// itemBefore returns the row of an item that the request has yet to update.
func (r *request) itemBefore(it *item, visits int) outboxrow.Change {
	return r.itemRow(outboxrow.Update, it, "draft", r.id("users", 0, false), "visits", strconv.Itoa(visits))
}

func (r *request) visitStep(visits int) step {
	return step{rows: []outboxrow.Change{r.itemBefore(r.items[0], visits)}}
}

// stepsOfRead returns those of the nth read before the request.
func (r *request) stepsOfRead(n int) (steps []step) {
	if r.Limiter == LimitsAll {
		steps = append(steps, r.limiterStep())
	}
	if r.HasNoise {
		steps = append(steps, r.visitStep(n))
	}
	return steps
}

func (r *request) steps() (steps []step) {
	if r.Limiter != NoLimiter {
		steps = append(steps, r.limiterStep())
	}
	if r.HasNoise {
		steps = append(steps, r.visitStep(readCount+1))
	}
	prepared := []outboxrow.Change{r.newRow("users", 0), r.newRow("profiles", 0, "user_id", r.userID()), r.newRow("memberships", 0, "user_id", r.userID())}
	for rows := range slices.Chunk(prepared[:r.Preparations], 1) {
		steps = append(steps, step{rows: rows, isPreparation: true})
	}
	for i, items := range slices.Collect(slices.Chunk(r.items, r.ItemsPerCommit)) {
		bug := r.Bug
		if i < r.CorrectCommits {
			bug = NoRouteBug
		}
		steps = append(steps, r.stepsFor(items, bug)...)
	}
	return steps
}

func (r *request) stepsFor(items []*item, bug RouteBug) []step {
	audit := map[Placement][]outboxrow.Change{r.Audit: {r.newRow("audit_log", items[0].index, "target", items[0].id, "user_id", r.userID())}}
	business, output := step{rows: audit[WithItems], changes: items}, step{rows: audit[WithOutputs]}
	for _, it := range items {
		if r.Storage == InOutbox {
			business.rows = append(business.rows, r.businessRow(r.Change, it, "visits", strconv.Itoa(readCount+1)))
		}
		if bug.isDirect() {
			output.sends = items
		} else {
			output.stores, output.rows = items, append(output.rows, r.storedRow(outboxrow.Insert, &outboxRow{item: it}))
		}
	}
	before, after := step{rows: audit[BeforeItems]}, step{rows: audit[AfterItems]}
	switch {
	case bug.isEarly():
		return []step{before, output, business, after}
	case bug.role() == faults.App:
		return []step{before, business, output, after}
	}
	return []step{before, {rows: append(business.rows, output.rows...), changes: items, stores: items}, after}
}

// serve is the app's handler. It stops at the first error, and reports whether there was none.
func (r *request) serve(t *thread, steps []step) bool {
	db, destination := t.newConn(faults.Postgres), t.newConn(t.outputServer())
	defer db.close()
	defer destination.close()
	for _, s := range steps {
		hasFailed := slices.ContainsFunc(s.sends, func(it *item) bool { return !r.send(destination, it) })
		if hasFailed || len(s.rows) > 0 && !s.commit(db) {
			return false
		}
	}
	return true
}

func (s step) commit(db *conn) bool {
	ok := db.query(statement{label: "begin"}, func() int { return 0 })
	for _, row := range s.rows {
		ok = ok && db.query(statement{label: row.Kind + " " + row.Table, isInTransaction: true}, func() int { return 1 })
	}
	return ok && db.query(statement{label: "commit"}, func() int {
		for _, it := range s.changes {
			it.isCommitted = true
		}
		for _, it := range s.stores {
			it.isStored = true
			db.store(&outboxRow{item: it})
		}
		db.commitRaw(ordersLedger|pendingLedger, s.rows...)
		return 0
	})
}

// send gives each attempt a time of its own, so that no duplicate has the same bytes.
func (r *request) send(c *conn, it *item) bool {
	if !c.connect() {
		return false
	}
	fields := append([]string{"at", time.Unix(1700000000, 0).Add(c.now).UTC().Format(time.RFC3339Nano)}, r.fieldsOf(it)...)
	if r.Fields.HasEventID {
		fields = append(fields, "event_id", r.id(r.service.Table, it.index, true))
	}
	return c.publishRaw(it, manifest.Message{Topic: "shop", Body: []byte(r.service.Names.document(fields))})
}

// handle reports whether the consumer is done with the item's event.
func (r *request) handle(c *consumer, it *item) bool {
	const attempts, pause = 3, 2 * time.Second
	isDone := r.tryEffect(c, it)
	for n := 1; n < attempts && !isDone && r.Bug == HandlerGivesUp; n++ {
		c.sleep(pause)
		isDone = r.tryEffect(c, it)
	}
	return isDone || r.Bug == HandlerDropsEffect || r.Bug == HandlerGivesUp
}

func (r *request) tryEffect(c *consumer, it *item) bool {
	isDone := true
	switch r.Handler {
	case InsertsRow:
		isDone = c.db.query(statement{label: "insert " + r.service.Names.of(r.effectName)}, func() int {
			if it.effectCount > 0 && r.Bug != HandlerRepeatsRow {
				return 0
			}
			c.db.commitRaw(effectsLedger, r.newRow(r.effectName, it.index+r.Items*it.effectCount, "item_id", it.id))
			it.effectCount++
			return 1
		})
	case CallsHook:
		isDone = it.effectCount > 0 || c.hook.exchange(history.Wire{Label: "publish"}, func(reply *history.Wire) {
			reply.Write, it.effectCount = true, 1
			c.hook.addCall(manifest.Message{Topic: "/" + r.effectName, Body: []byte(r.service.Names.document([]string{"model", it.table, "item_id", it.id}))})
		})
	case IgnoresEvent:
	}
	return isDone
}

// harm returns the properties that the execution has in truth violated.
func (r *request) harm() (violated []string) {
	hasHandler := r.Handler != IgnoresEvent && !r.IsMail
	for _, it := range r.items {
		if it.isCommitted && !it.isStored && !it.hasArrived {
			violated = append(violated, properties.NoLostEvent)
		}
		if it.hasArrived && !it.isCommitted {
			violated = append(violated, properties.NoGhostEvent)
		}
		if it.hasArrived && hasHandler && it.effectCount != 1 {
			violated = append(violated, properties.AppliedOnce)
		}
	}
	slices.Sort(violated)
	return slices.Compact(violated)
}
