package rabbitbroker

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// publishOutcome records whether the broker accepted a published message.
type publishOutcome uint8

const (
	outcomeUndecided publishOutcome = iota // the publisher has no answer yet
	outcomeRefused                         // the publisher was told that no queue has the message
	outcomeAccepted                        // a queue has the message, or had it
)

// publication is one published message.
type publication struct {
	topic string
	// isInTransaction means that no queue gets the message before the publisher commits. Until then the message is
	// not in the ledger, so it does not block later messages.
	isInTransaction bool
	outcome         publishOutcome
	tracedEntry     *ledgerEntry // from RabbitMQ's trace message; nil until that arrives
}

// traceMatcher matches RabbitMQ's trace messages with the publishes that the proxies see. A trace message and a
// publish have no common id, so they are matched by a hash of their content, called a fingerprint.
type traceMatcher struct {
	hashSeed maphash.Seed
	// untracedByHash holds the published messages whose trace message has not arrived yet. If several published
	// messages are identical, a trace message is matched with the latest of them. The reason is that the earlier
	// copies may never have reached the server.
	untracedByHash map[uint64][]*publication
	// unconfirmedByHash holds the published messages whose trace message has arrived, but that no queue is known
	// to have accepted. acceptedHashes is the set of hashes of the messages that a queue has accepted.
	unconfirmedByHash map[uint64][]*publication
	acceptedHashes    map[uint64]bool
}

func newTraceMatcher() traceMatcher {
	return traceMatcher{hashSeed: maphash.MakeSeed(), untracedByHash: map[uint64][]*publication{}, unconfirmedByHash: map[uint64][]*publication{}, acceptedHashes: map[uint64]bool{}}
}

// fingerprintBodyBytes is the number of bytes at the start of a message's body that are hashed. The proxies see
// only the beginning of a long body.
const fingerprintBodyBytes = 64 << 10

// hash returns a message's fingerprint. It ignores everything that RabbitMQ adds, removes or truncates.
func (k *traceMatcher) hash(m broker.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(k.hashSeed)
	write := func(s string) {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Header)) {
		if isHeaderChangedByBroker(name) {
			continue
		}
		write(name)
		for _, value := range m.Header[name] {
			write(value)
		}
	}
	_, _ = h.Write(m.Data[:min(len(m.Data), fingerprintBodyBytes)])
	return h.Sum64()
}

// isHeaderChangedByBroker reports whether RabbitMQ may add or change this header between a publish and a delivery.
// Dead-lettering adds most of these headers and removes the expiration. A trace message truncates the timestamp.
func isHeaderChangedByBroker(name string) bool {
	switch strings.ToLower(name) {
	case "expiration", "timestamp", "bcc", "x-delivery-count", "x-acquired-count", "x-stream-offset":
		return true
	}
	return slices.ContainsFunc([]string{"x-death", "x-first-death-", "x-last-death-"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// ObservePublish implements [broker.PublishObserver]. It first binds the queues that are to get the message.
func (s *Stream) ObservePublish(m broker.Message, inTransaction bool) (resolve func(queued bool)) {
	s.bindQueuesFor(m)
	s.lookUpQueue(m.Topic)
	s.lookUpQueueBeforePublish(m)
	return s.observer.ledger.observePublish(m, inTransaction)
}

func (l *ledger) observePublish(m broker.Message, inTransaction bool) (resolve func(queued bool)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fingerprint, s := l.traceMatcher.hash(m), &publication{topic: m.Topic, isInTransaction: inTransaction}
	l.traceMatcher.untracedByHash[fingerprint] = append(l.traceMatcher.untracedByHash[fingerprint], s)
	return func(queued bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if queued {
			l.markAccepted(fingerprint, s)
		} else if s.outcome == outcomeUndecided {
			s.outcome = outcomeRefused
		}
	}
}

// matchTrace finds the publication that a trace message belongs to. A message that bypassed the proxies counts as
// accepted, because nothing more is known about it.
func (k *traceMatcher) matchTrace(fingerprint uint64, topic string) *publication {
	list := k.untracedByHash[fingerprint]
	for i, s := range slices.Backward(list) {
		if s.topic == topic {
			k.untracedByHash[fingerprint] = slices.Delete(list, i, i+1)
			return s
		}
	}
	return &publication{topic: topic, outcome: outcomeAccepted}
}

// recordPublish handles the trace message of a publish.
func (l *ledger) recordPublish(e ledgerEntry) {
	fingerprint := l.traceMatcher.hash(e.message)
	s := l.traceMatcher.matchTrace(fingerprint, e.message.Topic)
	s.tracedEntry = &e
	if !s.isInTransaction || s.outcome == outcomeAccepted {
		l.appendEntry(s)
	}
	if s.outcome == outcomeAccepted {
		l.traceMatcher.acceptedHashes[fingerprint] = true
	} else {
		l.traceMatcher.unconfirmedByHash[fingerprint] = append(l.traceMatcher.unconfirmedByHash[fingerprint], s)
	}
}

// recordDelivery handles the trace message of a delivery. A delivery proves that a queue had the message, even if
// the publisher got a refusal. RabbitMQ sends a refusal when only one of several queues refuses the message.
func (l *ledger) recordDelivery(m broker.Message) {
	fingerprint := l.traceMatcher.hash(m)
	if list := l.traceMatcher.unconfirmedByHash[fingerprint]; len(list) > 0 && !l.traceMatcher.acceptedHashes[fingerprint] {
		l.markAccepted(fingerprint, list[len(list)-1])
	}
}

// markAccepted records that a queue accepted a message. If the message was published in a transaction, it gets its
// sequence number only now. If the broker refused the message earlier, the message gets a new sequence number. The
// reason is that readers of the log have already skipped the old number.
func (l *ledger) markAccepted(fingerprint uint64, s *publication) {
	before := s.outcome
	if s.outcome = outcomeAccepted; before == outcomeAccepted || s.tracedEntry == nil {
		return // if the trace message has not arrived yet, recordPublish does the rest later
	}
	l.traceMatcher.acceptedHashes[fingerprint] = true
	l.traceMatcher.unconfirmedByHash[fingerprint] = slices.DeleteFunc(l.traceMatcher.unconfirmedByHash[fingerprint], func(other *publication) bool { return other == s })
	if before == outcomeRefused {
		s.outcome, s = outcomeRefused, &publication{topic: s.topic, outcome: outcomeAccepted, tracedEntry: s.tracedEntry}
	}
	if s.isInTransaction || before == outcomeRefused {
		l.appendEntry(s)
	}
}

// appendEntry adds a message to the ledger, with the next sequence number.
func (l *ledger) appendEntry(s *publication) {
	e := *s.tracedEntry
	e.publication, e.message.Sequence = s, uint64(len(l.entries))+1
	l.entries = append(l.entries, e)
}
