package properties

import (
	"fmt"
	"slices"
)

// member is a publish as a part of a batch of JetStream. Its own answer, if it has one, promises
// nothing unless it says so: the broker tells of many messages at once what became of them.
type member struct {
	Batch
	// told is the broker's first word of it: that it is stored or, with an error, that it is not.
	told *Event
	// repeats is an earlier publish with the same key. A fast batch drops such a message, and counts
	// it among those that it confirms.
	repeats *exchange
}

// stored returns the event by which the broker confirmed a publish of a batch; nil without one.
func (m *member) stored() *Event {
	if m == nil || m.told == nil || m.told.Wire.Error != "" || m.repeats != nil {
		return nil
	}
	return m.told
}

// repeatsInBatch returns the publish for whose repeat a batch dropped this one, unless this one may be
// its retry: the two are of one batch, or the first was confirmed before on the same connection.
func (x *exchange) repeatsInBatch() *exchange {
	if x.member == nil || x.member.repeats == nil {
		return nil
	}
	first := x.member.repeats
	if first.conn != x.conn || first.member.ID != x.member.ID && first.member.told.Seq > x.First.Seq {
		return nil
	}
	return first
}

// batches follows the batches of a history by their ids, since one may go on over a new connection.
type batches struct {
	open  map[string][]*exchange // publishes of which the broker has said nothing yet
	byKey map[string]*exchange   // the first publish that was stored with a key
}

// add takes an event of an exchange, in the order of the history.
func (b *batches) add(x *exchange, e *Event) {
	told := e.Wire.Batch
	if told == nil {
		return
	}
	switch {
	case e == x.Request || e == x.OneWay:
		if told.First == 1 {
			delete(b.open, told.ID) // a client may use an id again
		}
		x.member = &member{Batch: *told}
		b.open[told.ID] = append(b.open[told.ID], x)
	case e == x.Answer || !x.publishes() && e == x.First:
		b.open[told.ID] = slices.DeleteFunc(b.open[told.ID], func(publish *exchange) bool { return b.settle(publish, e) })
	}
}

// settle reports whether the broker's word is of the publish, and notes it there.
func (b *batches) settle(x *exchange, word *Event) bool {
	m, told := x.member, word.Wire.Batch
	if m.First < told.First || m.First > told.Last {
		return false
	}
	m.told = word
	if m.Key != "" && word.Wire.Error == "" {
		if m.repeats = b.byKey[m.Key]; m.repeats == nil {
			b.byKey[m.Key] = x
		}
	}
	return true
}

// batchFacts tell why the broker did not store what was published of an order in batches.
func (ix *index) batchFacts(order string) (facts []string) {
	for _, x := range ix.exchanges {
		m := x.member
		if m == nil || !x.isOf(order) || m.stored() != nil {
			continue
		}
		why := "never confirmed the batch that far: an answer before that promises nothing"
		if m.repeats != nil {
			why = "took it for a repeat of " + name(m.repeats) + ", which has the same Nats-Msg-Id"
		} else if m.told != nil {
			why = "refused it: " + m.told.Wire.Error
		}
		facts = append(facts, fmt.Sprintf("%s was message %d of a batch, and the broker %s", name(x), m.First, why))
	}
	return facts
}
