package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// setupTraces is what the ledgers held when the setup had ended. No order had been placed by then, so all of it provably
// comes from the setup or from the schema. The zero value stands for a trial that begins with nothing.
type setupTraces struct {
	// rowCounts has an entry for each query that may return orders.
	rowCounts map[string]map[properties.Row]int
	// messages and messageShapes hold the results of [Reader.identify].
	messages, messageShapes map[string]bool
	eventIDs                map[string]bool
	// effectCounts has the effects without their Count as keys.
	effectCounts map[properties.Effect]int
	// transientConsumers are the broker's names for the consumers that belonged to the setup's processes alone.
	transientConsumers map[string]bool
}

// IgnoreEarlierRows makes all later readings leave out the orders and the effects that exist now. Call it before any process
// starts. A query may fail here, because the target has yet to create its table. Each later reading reports a bad query.
func (r *Reader) IgnoreEarlierRows(ctx context.Context, isAfterSetup bool) {
	if r.State.RememberInitial(ctx); r.OldRows == nil && !isAfterSetup {
		return
	}
	s := setupTraces{rowCounts: map[string]map[properties.Row]int{}, eventIDs: map[string]bool{}, effectCounts: map[properties.Effect]int{}}
	for _, sql := range append(r.Operations.committedQueries(), r.CommittedQuery) {
		rows, _ := r.queryOrders(ctx, sql)
		s.rowCounts[sql] = map[properties.Row]int{}
		for _, row := range rows {
			// A query that is more than a reading of one table may know an order in advance, which its control has to see.
			if token, _ := r.orders.findOrderToken(row.Order); token == "" || isAfterSetup || r.Commits.OrderTable != "" {
				s.rowCounts[sql][row]++
			}
		}
	}
	r.handlerLog.ignoreEffectsOfSetup(ctx, slices.Collect(maps.Keys(s.rowCounts[r.CommittedQuery])))
	effects, _ := r.effects.queryEffects(ctx)
	for _, e := range effects {
		s.eventIDs[e.EventID] = true
		s.effectCounts[properties.Effect{EventID: e.EventID, Consumer: e.Consumer}] += e.Count
	}
	r.setup, r.Recorder.IsFromSetup = s, r.isFromSetup
	if len(r.Footprints) > 0 { // the question makes the recorder decode each message again
		r.Recorder.IsOldRetry = r.isOldRetry
	}
	for _, d := range r.further {
		d.setup.eventIDs, r.Recorder.At(d.destination).IsFromSetup = map[string]bool{}, d.isFromSetup
	}
}

func (o *Operations) committedQueries() (queries []string) {
	if o == nil {
		return nil
	}
	for _, operation := range o.manifest.Operations {
		if operation.Committed != "" {
			queries = append(queries, operation.Committed)
		}
	}
	return queries
}

// BeginLogsAfter hides the messages up to these positions, which belong to earlier trials. Their duplicates stay visible, because
// a request that is sent again may have the same message.
func (r *Reader) BeginLogsAfter(positionByServer map[faults.Server]uint64) {
	for _, d := range append([]*Reader{r}, r.further...) {
		d.logStart = positionByServer[d.destination]
	}
}

// IgnoreEarlierMessages makes all later readings, and the recorder, leave out the messages that exist now, and their later
// duplicates. Call it after [Reader.IgnoreEarlierRows].
func (r *Reader) IgnoreEarlierMessages(ctx context.Context) error {
	for _, d := range append([]*Reader{r}, r.further...) {
		if err := d.readMessagesOfSetup(ctx); err != nil {
			return err
		}
	}
	consumers, err := r.Stream.Consumers(ctx)
	if err != nil {
		return fmt.Errorf("list the consumers of the setup: %w", err)
	}
	r.setup.transientConsumers = map[string]bool{}
	for _, c := range consumers {
		r.setup.transientConsumers[c.Name] = !c.Durable
	}
	return nil
}

func (r *Reader) ignoreEffectsOf(m manifest.Message) {
	for _, e := range r.EventReader.Events(m) {
		r.setup.eventIDs[e.ID] = true
	}
}

func (r *Reader) readMessagesOfSetup(ctx context.Context) error {
	s := &r.setup
	s.messages, s.messageShapes = map[string]bool{}, map[string]bool{}
	log, err := r.Stream.Log(ctx, r.logStart+1)
	if err != nil {
		return fmt.Errorf("read the messages of the setup: %w", err)
	}
	for _, m := range slices.Concat(log.Messages, log.Unroutable) {
		exact, shape := r.identify(r.decode(m))
		s.messages[exact], s.messageShapes[shape] = true, true
		r.ignoreEffectsOf(r.decode(m))
	}
	return nil
}

// decode returns a message of the log as the manifest's rules read it.
func (r *Reader) decode(m broker.Message) manifest.Message {
	return r.EventReader.Decode(manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data})
}

// identify returns two texts for a message, which both have the order and the id of its events. The first also has its
// body. The second has the body without the values that may differ each time it is published.
func (r *Reader) identify(m manifest.Message) (exact, shape string) {
	fields := ""
	for _, e := range r.EventReader.Events(m) {
		fields += fmt.Sprintf("%q %q ", e.Order, e.ID)
	}
	return fields + string(m.Body), fields + idOrTimestampPattern.ReplaceAllString(string(m.Body), "*")
}

// isFromSetup reports whether a message is one of the setup's, or a duplicate of one. An equal id does not prove that,
// because a target with a bug may use the id again for an order's event.
func (r *Reader) isFromSetup(m manifest.Message) bool {
	if r.isOfOldOrders(m) {
		return true
	}
	if len(r.setup.messages) == 0 {
		return false
	}
	exact, shape := r.identify(m)
	return r.setup.messages[exact] || r.setup.messageShapes[shape] && len(r.Recorder.OrdersIn(string(m.Body))) == 0
}

// isOfOldOrders reports whether a message is only about orders of the dump, as a retry is that comes due during the trial.
func (r *Reader) isOfOldOrders(m manifest.Message) bool {
	if r.OldRows == nil || r.IsBeforeHistory {
		return false
	}
	events := r.EventReader.Events(m)
	return len(events) > 0 && !slices.ContainsFunc(events, func(e manifest.EventReading) bool {
		return !r.isNameOfOldOrder(e.Order) || len(r.Recorder.OrdersIn(e.Order+" "+string(m.Body))) > 0
	})
}

func (r *Reader) isOldRetry(m manifest.Message) bool {
	if !r.isOfOldOrders(m) {
		return false
	}
	exact, _ := r.identify(m)
	return !r.setup.messages[exact]
}

func (r *Reader) isNameOfOldOrder(name string) bool {
	_, isUsedAgain := r.orders.rowIDs.Load(name) // the setup may have emptied the table
	mayBeOfOtherTable := r.Operations != nil && numberPattern.MatchString(name)
	return !isUsedAgain && !mayBeOfOtherTable && r.OldRows.hasOrderNamed(name)
}

// hasAbandoned reports whether the consumer c belonged to a process of the setup, and a later process has made its own.
func (s setupTraces) hasAbandoned(c broker.Consumer, all []broker.Consumer) bool {
	return s.transientConsumers[c.Name] && !c.HasReader && slices.ContainsFunc(all, func(other broker.Consumer) bool {
		return !other.Durable && !s.transientConsumers[other.Name]
	})
}

// withoutRows drops each earlier row only once, because an order may give the same row again.
func (s setupTraces) withoutRows(sql string, rows Rows) Rows {
	if len(s.rowCounts[sql]) == 0 {
		return rows
	}
	left := maps.Clone(s.rowCounts[sql])
	return slices.DeleteFunc(rows, func(row properties.Row) bool {
		left[row]--
		return left[row] >= 0
	})
}

// withoutEffects drops the effects of the setup's events. If an event in the trial's log has the same id as one of those,
// the effects that came after the setup are its own.
func (s setupTraces) withoutEffects(effects []properties.Effect, log []properties.Message) (rest []properties.Effect) {
	if len(s.eventIDs) == 0 {
		return effects
	}
	isUsedAgain, subtracted := map[string]bool{}, map[properties.Effect]int{}
	for _, m := range log {
		if s.eventIDs[m.EventID] {
			isUsedAgain[m.EventID] = true
		}
	}
	for _, e := range effects {
		if !s.eventIDs[e.EventID] {
			rest = append(rest, e)
			continue
		}
		key := properties.Effect{EventID: e.EventID, Consumer: e.Consumer}
		old := min(e.Count, s.effectCounts[key]-subtracted[key]) // the applied query may have several rows for one key
		subtracted[key] += old
		if e.Count -= old; e.Count > 0 && isUsedAgain[e.EventID] {
			rest = append(rest, e)
		}
	}
	return rest
}
