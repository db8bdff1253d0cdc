package ledger

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// setupTraces is what the ledgers held when the setup had ended. No order had been placed by then, so all of it provably
// comes from the setup. The zero value stands for a trial without setup.
type setupTraces struct {
	rows map[properties.Row]bool
	// messages and messageShapes hold the results of [Reader.identify].
	messages, messageShapes map[string]bool
	eventIDs                map[string]bool
	// effectCounts has the effects without their Count as keys.
	effectCounts map[properties.Effect]int
	// transientConsumers are the broker's names for the consumers that belonged to the setup's processes alone.
	transientConsumers map[string]bool
}

// IgnoreSetup makes all later readings, and the recorder, leave out what the ledgers hold now. That includes later
// duplicates of these messages. Call it before any process starts.
func (r *Reader) IgnoreSetup(ctx context.Context) error {
	s := setupTraces{
		rows: map[properties.Row]bool{}, effectCounts: map[properties.Effect]int{}, transientConsumers: map[string]bool{},
	}
	rows, err := r.queryCommittedRows(ctx)
	if err != nil {
		return err
	}
	for _, row := range rows {
		s.rows[row] = true
	}
	if err := r.handlerLog.ignoreEffectsOfSetup(ctx, rows); err != nil {
		return err
	}
	if err := r.readMessagesOfSetup(ctx, &s); err != nil {
		return err
	}
	if err := r.readAppliedEffects(ctx); err != nil {
		return err
	}
	for _, e := range r.LastSnapshot.AppliedEffects {
		s.eventIDs[e.EventID] = true
		s.effectCounts[properties.Effect{EventID: e.EventID, Consumer: e.Consumer}] += e.Count
	}
	consumers, err := r.Stream.Consumers(ctx)
	if err != nil {
		return fmt.Errorf("list the consumers of the setup: %w", err)
	}
	for _, c := range consumers {
		s.transientConsumers[c.Name] = !c.Durable
	}
	r.State.RememberInitial(ctx)
	r.setup, r.LastSnapshot, r.Recorder.IsFromSetup = s, Snapshot{}, r.isFromSetup
	return r.ignoreSetupAtFurtherDestinations(ctx)
}

func (r *Reader) readMessagesOfSetup(ctx context.Context, s *setupTraces) error {
	s.messages, s.messageShapes, s.eventIDs = map[string]bool{}, map[string]bool{}, map[string]bool{}
	log, err := r.Stream.Log(ctx, 0)
	if err != nil {
		return fmt.Errorf("read the messages of the setup: %w", err)
	}
	for _, m := range slices.Concat(log.Messages, log.Unroutable) {
		exact, shape := r.identify(r.decode(m))
		s.messages[exact], s.messageShapes[shape] = true, true
		for _, e := range r.EventReader.Events(r.decode(m)) {
			s.eventIDs[e.ID] = true
		}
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
	if len(r.setup.messages) == 0 {
		return false
	}
	exact, shape := r.identify(m)
	return r.setup.messages[exact] || r.setup.messageShapes[shape] && len(r.Recorder.OrdersIn(string(m.Body))) == 0
}

// hasAbandoned reports whether the consumer c belonged to a process of the setup, and a later process has made its own.
func (s setupTraces) hasAbandoned(c broker.Consumer, all []broker.Consumer) bool {
	return s.transientConsumers[c.Name] && !c.HasReader && slices.ContainsFunc(all, func(other broker.Consumer) bool {
		return !other.Durable && !s.transientConsumers[other.Name]
	})
}

func (s setupTraces) withoutRows(rows Rows) Rows {
	if len(s.rows) == 0 {
		return rows
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row properties.Row) bool { return s.rows[row] })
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
