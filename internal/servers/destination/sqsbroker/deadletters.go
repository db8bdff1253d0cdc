package sqsbroker

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

var _ broker.DeadLetterReader = (*Stream)(nil)

// DeadLetters implements [broker.DeadLetterReader]. It looks into the queues that a redrive policy names.
func (s *Stream) DeadLetters(ctx context.Context, includes func(queue string) bool) (list []broker.DeadLetter, err error) {
	states, err := s.queueStates(ctx)
	if err != nil {
		return nil, err
	}
	urlByQueue, err := s.broker.client.listQueueURLs(ctx)
	if err != nil {
		return nil, err
	}
	for _, source := range slices.Sorted(maps.Keys(states)) {
		name := states[source].deadLetterQueue()
		if urlByQueue[name] == "" || !includes(name) {
			continue
		}
		messages, err := s.broker.client.peek(ctx, urlByQueue[name])
		if err != nil {
			return nil, fmt.Errorf("look into the queue %s: %w", name, err)
		}
		delete(urlByQueue, name) // several queues may share it
		list = append(list, s.ledger.deadLettersOf(name, messages)...)
	}
	return list, nil
}

// deadLettersOf finds the messages as they were sent. A message keeps its id when SQS moves it.
func (l *ledger) deadLettersOf(queue string, found []resultEntry) (list []broker.DeadLetter) {
	isFound := map[string]bool{}
	for _, m := range found {
		isFound[m.MessageID] = true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.messages {
		if isFound[m.BrokerID] {
			list = append(list, broker.DeadLetter{Queue: queue, Message: m, WasMoved: m.Topic != queue})
		}
	}
	return list
}

// peek receives the visible messages of a queue, and makes them visible again.
func (c *client) peek(ctx context.Context, address string) (list []resultEntry, err error) {
	request := map[string]any{"QueueUrl": address, "MaxNumberOfMessages": 10, "VisibilityTimeout": 60, "WaitTimeSeconds": 0}
	for len(list) < broker.MaxDeadLetters {
		var answer parsedResponse
		if err := c.do(ctx, "ReceiveMessage", request, &answer); err != nil {
			return nil, err
		}
		if len(answer.Messages) == 0 {
			break
		}
		list = append(list, answer.Messages...)
	}
	for _, m := range list {
		if err := c.makeMessageVisible(ctx, address, m.ReceiptHandle, 0); err != nil {
			return nil, err
		}
	}
	return list, nil
}
