package ledger

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// deadLetterNamePattern matches the usual names of the places to which consumers copy what they cannot handle. Only the
// name tells such a place from an archive, or from the queue of a service that the trial does not run.
var deadLetterNamePattern = lazyregexp.New(`(?i)dead|dl[qtx]|park|poison|[._-]errors?$|^(errors?|failed)$`)

// readDeadLetters reads the queues of limits.dead-letters. It reads the other queues only at the end of a trial that lacks
// an effect, because a look into a queue marks its messages as redelivered.
func (r *Reader) readDeadLetters(ctx context.Context, final bool) error {
	stream, canRead := r.Stream.(broker.DeadLetterReader)
	readsAll := final && r.mayLackEffect()
	if !canRead || len(r.DeadLetterQueues) == 0 && !readsAll {
		return nil
	}
	isListed := func(queue string) bool { return slices.Contains(r.DeadLetterQueues, queue) }
	letters, err := stream.DeadLetters(ctx, func(queue string) bool { return readsAll || isListed(queue) })
	reading := &history.Ledger{Name: history.LedgerDeadLetters}
	if err != nil && len(r.DeadLetterQueues) > 0 {
		return fmt.Errorf("read the dead letters: %w", err)
	} else if err != nil {
		reading.Unread = err.Error() // no verdict depends on them
	}
	for _, letter := range letters {
		if !letter.WasMoved && !isListed(letter.Queue) && !deadLetterNamePattern.MatchString(letter.Queue) {
			continue
		}
		for _, event := range r.eventsIn(letter.Message, r.decode(letter.Message)) {
			reading.DeadLetters = append(reading.DeadLetters, history.DeadLetter{Queue: letter.Queue, EventID: event.EventID, IsCopy: !letter.WasMoved})
		}
	}
	r.LastSnapshot.deadLetters = reading
	return nil
}

func (r *Reader) mayLackEffect() bool {
	countByEventID := map[string]int{}
	for _, effect := range r.LastSnapshot.AppliedEffects {
		countByEventID[effect.EventID] += min(1, effect.Count)
	}
	return slices.ContainsFunc(r.LastSnapshot.BrokerLog, func(m history.Message) bool { return countByEventID[m.EventID] < len(r.Consumers) })
}
