package rabbitbroker

import (
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// fate is what became of a message.
type fate uint8

const (
	undecided fate = iota // its client has heard nothing yet
	refused               // its client was told that no queue has it
	accepted              // a queue has it, or had
)

// sent is a message that was published.
type sent struct {
	topic string
	// inTransaction: no queue gets it before the commit, and nothing behind it waits for it.
	inTransaction bool
	fate          fate
	traced        *entry // what the firehose told of it; nil until then
}

// marks are what messages are recognised by: the firehose and a connection tell of the same one
// without a name for it.
type marks struct {
	seed maphash.Seed
	// sent are those that the firehose has not told of. Where several are alike, one that never
	// reached the server may be among them, so the latest counts.
	sent map[uint64][]*sent
	// unsure are those that no queue is known to have taken, and taken the marks of the others.
	unsure map[uint64][]*sent
	taken  map[uint64]bool
}

func newMarks() marks {
	return marks{seed: maphash.MakeSeed(), sent: map[uint64][]*sent{}, unsure: map[uint64][]*sent{}, taken: map[uint64]bool{}}
}

// markedBody is how much of its body a message is recognised by, in bytes. A connection shows
// no more than the beginning of a long one.
const markedBody = 64 << 10

// of is the mark of a message, wherever it is met: without what RabbitMQ adds, takes away or cuts.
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

// brokersOwn reports whether a header says where a message has been rather than what it is.
// Dead-lettering adds most of them and takes the expiration away; the firehose cuts a timestamp.
func brokersOwn(name string) bool {
	switch strings.ToLower(name) {
	case "expiration", "timestamp", "bcc", "x-delivery-count", "x-acquired-count", "x-stream-offset":
		return true
	}
	return slices.ContainsFunc([]string{"x-death", "x-first-death-", "x-last-death-"}, func(p string) bool { return strings.HasPrefix(name, p) })
}

// Sent is that of [broker.Watched].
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

// expected finds the message that the firehose tells of. One that came past the proxies is as
// good as taken: nobody can say more of it.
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

// published takes what the firehose tells of a publish.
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

// delivered takes what the firehose tells of a delivery. A queue had the message, whatever its
// publisher heard: of several queues one may refuse it, and the publisher is told so.
func (l *ledger) delivered(m broker.Message) {
	mark := l.marks.of(m)
	if list := l.marks.unsure[mark]; len(list) > 0 && !l.marks.taken[mark] {
		l.took(mark, list[len(list)-1])
	}
}

// took notes that a queue took a message. One of a transaction gets its position now, and so does
// one whose position was passed over, since it was refused.
func (l *ledger) took(mark uint64, s *sent) {
	before := s.fate
	if s.fate = accepted; before == accepted || s.traced == nil {
		return // in the second case published comes back to it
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

// place gives a message the next position.
func (l *ledger) place(s *sent) {
	e := *s.traced
	e.sent, e.message.Sequence = s, uint64(len(l.entries))+1
	l.entries = append(l.entries, e)
}
