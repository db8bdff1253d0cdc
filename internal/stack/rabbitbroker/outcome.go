package rabbitbroker

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// outcome says what became of a published message.
type outcome uint8

const (
	undecided outcome = iota // the publisher has no answer yet
	refused                  // the publisher was told that no queue has the message
	accepted                 // a queue has the message, or had it
)

// publication is one published message.
type publication struct {
	topic string
	// inTransaction means that no queue gets the message before the commit. Later messages do not wait for it.
	inTransaction bool
	outcome       outcome
	trace         *entry // the firehose's report; nil until it arrives
}

// fingerprints matches what the firehose reports with what the proxies see. The two share no message id, so
// messages are matched by a hash of their content.
type fingerprints struct {
	seed maphash.Seed
	// untraced holds publications that the firehose has not reported yet. Among identical messages the latest one
	// is matched, because an earlier one may never have reached the server.
	untraced map[uint64][]*publication
	// unconfirmed holds publications that no queue is known to have accepted. accepted holds the fingerprints of
	// the others.
	unconfirmed map[uint64][]*publication
	accepted    map[uint64]bool
}

func newFingerprints() fingerprints {
	return fingerprints{seed: maphash.MakeSeed(), untraced: map[uint64][]*publication{}, unconfirmed: map[uint64][]*publication{}, accepted: map[uint64]bool{}}
}

// fingerprintBodyBytes is how much of a body goes into a fingerprint. The proxies see only the beginning of a long
// body.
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

// changedByBroker reports whether RabbitMQ adds or changes a header on the message's way. Dead-lettering adds most
// of these headers and removes the expiration. The firehose truncates the timestamp.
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

// matchTrace finds the publication that the firehose reports. A message that bypassed the proxies counts as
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

// recordPublish handles the firehose's report of a publish.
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

// recordDelivery handles the firehose's report of a delivery. A delivery proves that a queue had the message,
// whatever the publisher was told. If one of several queues refuses a message, the publisher gets a refusal.
func (l *ledger) recordDelivery(m broker.Message) {
	fingerprint := l.fingerprints.hash(m)
	if list := l.fingerprints.unconfirmed[fingerprint]; len(list) > 0 && !l.fingerprints.accepted[fingerprint] {
		l.markAccepted(fingerprint, list[len(list)-1])
	}
}

// markAccepted records that a queue accepted a message. A message in a transaction gets its position now. So does
// a message that was refused before, because readers have skipped its old position.
func (l *ledger) markAccepted(fingerprint uint64, s *publication) {
	before := s.outcome
	if s.outcome = accepted; before == accepted || s.trace == nil {
		return // if the trace is still to come, recordPublish continues from here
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

// appendEntry gives a message the next position.
func (l *ledger) appendEntry(s *publication) {
	e := *s.trace
	e.publication, e.message.Sequence = s, uint64(len(l.entries))+1
	l.entries = append(l.entries, e)
}
