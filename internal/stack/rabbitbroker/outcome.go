package rabbitbroker

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// publishOutcome records whether the broker accepted a published message.
type outcome uint8

const (
	undecided outcome = iota // the publisher has no answer yet
	refused                  // the publisher was told that no queue has the message
	accepted                 // a queue has the message, or had it
)

// publication is one published message.
type publication struct {
	topic string
	// isInTransaction means that no queue gets the message before the publisher commits. Until then the message is
	// not in the ledger, so it does not block later messages.
	inTransaction bool
	outcome       outcome
	trace         *entry // from RabbitMQ's trace message; nil until that arrives
}

// traceMatcher matches RabbitMQ's trace messages with the publishes that the proxies see. A trace message and a
// publish have no common id, so they are matched by a hash of their content, called a fingerprint.
type fingerprints struct {
	seed maphash.Seed
	// untracedByHash holds the publications whose trace message has not arrived yet. If several are identical, a
	// trace message is matched with the latest one. An earlier one may never have reached the server.
	untraced map[uint64][]*publication
	// unconfirmedByHash holds the traced publications that no queue is known to have accepted. acceptedHashes is
	// the set of hashes of the accepted publications.
	unconfirmed map[uint64][]*publication
	accepted    map[uint64]bool
}

func newFingerprints() fingerprints {
	return fingerprints{seed: maphash.MakeSeed(), untraced: map[uint64][]*publication{}, unconfirmed: map[uint64][]*publication{}, accepted: map[uint64]bool{}}
}

// fingerprintBodyBytes is the number of bytes at the start of a message's body that are hashed. The proxies see
// only the beginning of a long body.
const fingerprintBodyBytes = 64 << 10

// hash returns a message's fingerprint. It ignores everything that RabbitMQ adds, removes or truncates.
func (k *fingerprints) hash(m broker.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(k.seed)
	write := func(s string) {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Header)) {
		if changedByBroker(name) {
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

// isChangedByBroker reports whether RabbitMQ may add or change this header between a publish and a delivery.
// Dead-lettering adds most of these headers and removes the expiration. A trace message truncates the timestamp.
func changedByBroker(name string) bool {
	switch strings.ToLower(name) {
	case "expiration", "timestamp", "bcc", "x-delivery-count", "x-acquired-count", "x-stream-offset":
		return true
	}
	return slices.ContainsFunc([]string{"x-death", "x-first-death-", "x-last-death-"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// ObservePublish implements [broker.PublishObserver].
func (s *Stream) ObservePublish(m broker.Message, inTransaction bool) (resolve func(queued bool)) {
	return s.observer.ledger.observePublish(m, inTransaction)
}

func (l *ledger) observePublish(m broker.Message, inTransaction bool) (resolve func(queued bool)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fingerprint, s := l.fingerprints.hash(m), &publication{topic: m.Topic, inTransaction: inTransaction}
	l.fingerprints.untraced[fingerprint] = append(l.fingerprints.untraced[fingerprint], s)
	return func(queued bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if queued {
			l.markAccepted(fingerprint, s)
		} else if s.outcome == undecided {
			s.outcome = refused
		}
	}
}

// matchTrace finds the publication that a trace message belongs to. A message that bypassed the proxies counts as
// accepted, because nothing more is known about it.
func (k *fingerprints) matchTrace(fingerprint uint64, topic string) *publication {
	list := k.untraced[fingerprint]
	for i, s := range slices.Backward(list) {
		if s.topic == topic {
			k.untraced[fingerprint] = slices.Delete(list, i, i+1)
			return s
		}
	}
	return &publication{topic: topic, outcome: accepted}
}

// recordPublish handles the trace message of a publish.
func (l *ledger) recordPublish(e entry) {
	fingerprint := l.fingerprints.hash(e.message)
	s := l.fingerprints.matchTrace(fingerprint, e.message.Topic)
	s.trace = &e
	if !s.inTransaction || s.outcome == accepted {
		l.appendEntry(s)
	}
	if s.outcome == accepted {
		l.fingerprints.accepted[fingerprint] = true
	} else {
		l.fingerprints.unconfirmed[fingerprint] = append(l.fingerprints.unconfirmed[fingerprint], s)
	}
}

// recordDelivery handles the trace message of a delivery. A delivery proves that a queue had the message, even if
// the publisher got a refusal. RabbitMQ sends a refusal when only one of several queues refuses the message.
func (l *ledger) recordDelivery(m broker.Message) {
	fingerprint := l.fingerprints.hash(m)
	if list := l.fingerprints.unconfirmed[fingerprint]; len(list) > 0 && !l.fingerprints.accepted[fingerprint] {
		l.markAccepted(fingerprint, list[len(list)-1])
	}
}

// markAccepted records that a queue accepted a message. A message in a transaction gets its sequence number now. A
// message that was refused before gets a new sequence number, because readers of the log have skipped its old one.
func (l *ledger) markAccepted(fingerprint uint64, s *publication) {
	before := s.outcome
	if s.outcome = accepted; before == accepted || s.trace == nil {
		return // if the trace message has not arrived yet, recordPublish does the rest later
	}
	l.fingerprints.accepted[fingerprint] = true
	l.fingerprints.unconfirmed[fingerprint] = slices.DeleteFunc(l.fingerprints.unconfirmed[fingerprint], func(other *publication) bool { return other == s })
	if before == refused {
		s.outcome, s = refused, &publication{topic: s.topic, outcome: accepted, trace: s.trace}
	}
	if s.inTransaction || before == refused {
		l.appendEntry(s)
	}
}

// appendEntry adds a message to the ledger, with the next sequence number.
func (l *ledger) appendEntry(s *publication) {
	e := *s.trace
	e.publication, e.message.Sequence = s, uint64(len(l.entries))+1
	l.entries = append(l.entries, e)
}
