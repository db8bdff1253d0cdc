package rabbitbroker

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// outcome says what became of a published message.
type fate uint8

const (
	undecided fate = iota // the publisher has no answer yet
	refused               // the publisher was told that no queue has the message
	accepted              // a queue has the message, or had it
)

// publication is one published message.
type sent struct {
	topic string
	// inTransaction means that no queue gets the message before the commit. Later messages do not wait for it.
	inTransaction bool
	fate          fate
	traced        *entry // the firehose's report; nil until it arrives
}

// fingerprints matches what the firehose reports with what the proxies see. The two share no message id, so
// messages are matched by a hash of their content.
type marks struct {
	seed maphash.Seed
	// untraced holds publications that the firehose has not reported yet. Among identical messages the latest one
	// is matched, because an earlier one may never have reached the server.
	sent map[uint64][]*sent
	// unconfirmed holds publications that no queue is known to have accepted. accepted holds the fingerprints of
	// the others.
	unsure map[uint64][]*sent
	taken  map[uint64]bool
}

func newMarks() marks {
	return marks{seed: maphash.MakeSeed(), sent: map[uint64][]*sent{}, unsure: map[uint64][]*sent{}, taken: map[uint64]bool{}}
}

// fingerprintBodyBytes is how much of a body goes into a fingerprint. The proxies see only the beginning of a long
// body.
const markedBody = 64 << 10

// hash returns a message's fingerprint. It ignores everything that RabbitMQ adds, removes or truncates.
func (k *marks) of(m broker.Message) uint64 {
	var h maphash.Hash
	h.SetSeed(k.seed)
	write := func(s string) {
		_, _ = h.WriteString(s)
		_ = h.WriteByte(0)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Header)) {
		if brokersOwn(name) {
			continue
		}
		write(name)
		for _, value := range m.Header[name] {
			write(value)
		}
	}
	_, _ = h.Write(m.Data[:min(len(m.Data), markedBody)])
	return h.Sum64()
}

// changedByBroker reports whether RabbitMQ adds or changes a header on the message's way. Dead-lettering adds most
// of these headers and removes the expiration. The firehose truncates the timestamp.
func brokersOwn(name string) bool {
	switch strings.ToLower(name) {
	case "expiration", "timestamp", "bcc", "x-delivery-count", "x-acquired-count", "x-stream-offset":
		return true
	}
	return slices.ContainsFunc([]string{"x-death", "x-first-death-", "x-last-death-"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// ObservePublish implements [broker.PublishObserver].
func (s *Stream) Sent(m broker.Message, inTransaction bool) (became func(taken bool)) {
	return s.observer.ledger.sent(m, inTransaction)
}

func (l *ledger) sent(m broker.Message, inTransaction bool) (became func(taken bool)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	mark, s := l.marks.of(m), &sent{topic: m.Topic, inTransaction: inTransaction}
	l.marks.sent[mark] = append(l.marks.sent[mark], s)
	return func(took bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if took {
			l.took(mark, s)
		} else if s.fate == undecided {
			s.fate = refused
		}
	}
}

// matchTrace finds the publication that the firehose reports. A message that bypassed the proxies counts as
// accepted, because nothing more is known about it.
func (k *marks) expected(mark uint64, topic string) *sent {
	list := k.sent[mark]
	for i, s := range slices.Backward(list) {
		if s.topic == topic {
			k.sent[mark] = slices.Delete(list, i, i+1)
			return s
		}
	}
	return &sent{topic: topic, fate: accepted}
}

// recordPublish handles the firehose's report of a publish.
func (l *ledger) published(e entry) {
	mark := l.marks.of(e.message)
	s := l.marks.expected(mark, e.message.Topic)
	s.traced = &e
	if !s.inTransaction || s.fate == accepted {
		l.place(s)
	}
	if s.fate == accepted {
		l.marks.taken[mark] = true
	} else {
		l.marks.unsure[mark] = append(l.marks.unsure[mark], s)
	}
}

// recordDelivery handles the firehose's report of a delivery. A delivery proves that a queue had the message,
// whatever the publisher was told. If one of several queues refuses a message, the publisher gets a refusal.
func (l *ledger) delivered(m broker.Message) {
	mark := l.marks.of(m)
	if list := l.marks.unsure[mark]; len(list) > 0 && !l.marks.taken[mark] {
		l.took(mark, list[len(list)-1])
	}
}

// markAccepted records that a queue accepted a message. A message in a transaction gets its position now. So does
// a message that was refused before, because readers have skipped its old position.
func (l *ledger) took(mark uint64, s *sent) {
	before := s.fate
	if s.fate = accepted; before == accepted || s.traced == nil {
		return // if the trace is still to come, recordPublish continues from here
	}
	l.marks.taken[mark] = true
	l.marks.unsure[mark] = slices.DeleteFunc(l.marks.unsure[mark], func(other *sent) bool { return other == s })
	if before == refused {
		s.fate, s = refused, &sent{topic: s.topic, fate: accepted, traced: s.traced}
	}
	if s.inTransaction || before == refused {
		l.place(s)
	}
}

// appendEntry gives a message the next position.
func (l *ledger) place(s *sent) {
	e := *s.traced
	e.sent, e.message.Sequence = s, uint64(len(l.entries))+1
	l.entries = append(l.entries, e)
}
