package properties

// beginStreaming starts a trial of one order, whose relay streams from a slot. The relay has received the order's row,
// which committed at position 70.
func beginStreaming(change ...func(*builder)) *builder {
	b := begin("o1")
	b.trial.Claims = []string{PositionNeverPassesDelivery}
	for _, c := range change {
		c(b)
	}
	return b.place("o1").streams("s").wal(70, "o1")
}

func (b *builder) streams(slot string) *builder {
	return b.next(relay, "start_replication", request, Wire{What: WireReply, Slot: slot})
}

// wal has the relay receive a row of a transaction.
func (b *builder) wal(commit uint64, orders ...string) *builder {
	return b.next(relay, "xlogdata", Wire{What: WirePush, Position: commit, Orders: orders})
}

// confirms has the relay confirm a position.
func (b *builder) confirms(position uint64) *builder {
	return b.next(relay, "status", Wire{What: WireOneWay, Position: position})
}

// sends begins a publish on the link, and returns a function that continues it.
func (b *builder) sends(link string, w Wire) (then func(Wire)) {
	if w.Order = "o1"; w.EventID == "" {
		w.EventID = "e-o1"
	}
	b.next(link, "publish", w)
	conn := b.conns[link]
	n, count := b.exchanges[conn], b.counts[link+"publish"]
	return func(w Wire) {
		w.Link, w.Conn, w.Exchange, w.Label, w.N = link, conn, n, "publish", count
		b.add(Event{Kind: KindWire, Wire: &w})
	}
}

// openSecondConnection opens another connection on the link, and returns a function that switches back.
func (b *builder) openSecondConnection(link string) (back func()) {
	conn := b.conns[link]
	delete(b.conns, link)
	return func() { b.conns[link] = conn }
}

// twoSlots lets the relay stream from two slots. The first gives it the order's row. Later the second gives it a
// row that names no order.
func twoSlots() (b *builder, first, second func()) {
	b = beginStreaming()
	first = b.openSecondConnection(relay)
	b.streams("other").wal(90)
	conn := b.conns[relay]
	return b, first, func() { b.conns[relay] = conn }
}

// arrives puts the event of the order into the log, under an id.
func (b *builder) arrives(id string) *builder {
	b.log = append(b.log, Message{Position: uint64(len(b.log) + 1), Order: "o1", EventID: id})
	return b.deliver("o1").effectOf("kitchen", id).effectOf("billing", id)
}

func (b *builder) effectOf(consumer, id string) *builder {
	return b.writes(Effect{EventID: id, Consumer: consumer, Count: 1})
}

// endWithEvent ends a trial in which the event arrived.
func (b *builder) endWithEvent() []Event { return b.arrives("e-o1").drain(BasisComplete).end() }

// twoEvents is a trial in which one transaction has two events. Only the first has reached the broker when the
// relay confirms the position.
func twoEvents(baseline *Baseline, between func(*builder)) []Event {
	b := beginStreaming(func(b *builder) {
		b.trial.Faults, b.trial.Baseline = []string{killMark}, baseline
	})
	b.fault("fired", "cut", "app.0/postgres").fault("healed", "cut", "app.0/postgres")
	b.sends(broker, Wire{What: WireRequest, EventID: "first"})(reply)
	between(b)
	b.confirms(118)
	b.sends(broker, Wire{What: WireRequest, EventID: "second"})(reply)
	return b.confirms(118).arrives("first").arrives("second").drain(BasisComplete).end()
}

func nothing(*builder) {}
