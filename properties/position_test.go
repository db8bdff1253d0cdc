package properties

func positions() []judgedCase {
	const u, passed = UnknownResult, "a slot's confirmed position passed the commit of o1 before its event reached the broker"
	return []judgedCase{
		{name: "position confirmed behind the event", history: func() []Event {
			b := beginStreaming()
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position confirmed before the acknowledgement", history: func() []Event {
			b := beginStreaming()
			answer := b.sends(broker, Wire{What: WireRequest})
			b.confirms(118)
			answer(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position confirmed before the event was sent", history: func() []Event {
			b := beginStreaming().confirms(71)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position of a commit that is still to come", history: func() []Event {
			b := begin("o1")
			b.trial.Claims = []string{PositionNeverPassesDelivery}
			b.place("o1").streams("s").confirms(118).wal(70, "o1")
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position at the commit itself", history: func() []Event {
			b := beginStreaming().confirms(70)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed and not claimed", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Claims = nil }).confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Pass, position: Fail},
		{name: "position passed between the order's row and its event's", history: func() []Event {
			b := beginStreaming().wal(90, "o1").confirms(80)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(138).endWithEvent()
		}, verdict: Pass},
		{name: "position passed before the row of an event that names the order otherwise", history: func() []Event {
			b := beginStreaming().wal(90).confirms(80)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(138).endWithEvent()
		}, verdict: Pass},
		{name: "position passed with the acknowledgement withheld", history: func() []Event {
			b := beginStreaming()
			answer := b.sends(broker, Wire{What: WireRequest})
			answer(Wire{What: WireAnswered})
			b.confirms(118)
			answer(Wire{What: WireReleased})
			answer(reply)
			return b.endWithEvent()
		}, verdict: Pass},
		{name: "position held at the proxy until the event was out", history: func() []Event {
			b := beginStreaming()
			answer := b.sends(broker, Wire{What: WireRequest})
			b.next(relay, "status", Wire{What: WireHeld, Position: 118}, Wire{What: WireDropped, Position: 118})
			answer(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed and the publish was lost", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Faults = []string{killMark} }).confirms(118)
			send := b.sends(broker, Wire{What: WireHeld})
			send(Wire{What: WireDropped})
			return b.killRelay().drain(BasisPendingZero).end()
		}, verdict: Fail, position: Fail, lost: Fail, summary: passed},
		{name: "position passed and the broker refused the event", history: func() []Event {
			b := beginStreaming()
			answer := b.sends(broker, Wire{What: WireRequest})
			answer(Wire{What: WireReply, Error: "no"})
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position passed with the end of the publish unseen", history: func() []Event {
			b := beginStreaming()
			b.sends(broker, Wire{What: WireRequest})
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed behind a publish that nothing confirms", history: func() []Event {
			b := beginStreaming()
			b.sends(broker, Wire{What: WireOneWay})
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed and the transaction sent again", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Faults = []string{killMark} })
			b.sends(broker, Wire{What: WireHeld})(Wire{What: WireDropped})
			b.killRelay().streams("s").wal(70, "o1")
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed by the one that was sent the transaction again", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Faults = []string{killMark} })
			b.sends(broker, Wire{What: WireHeld})(Wire{What: WireDropped})
			b.killRelay().streams("s").wal(70, "o1").confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position passed and the event published again", history: func() []Event {
			b := beginStreaming()
			b.sends(broker, Wire{What: WireRequest})(reply)
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Pass},
		{name: "position passed and a publish given up comes late under another id", history: func() []Event {
			b := beginStreaming()
			late := b.sends(broker, Wire{What: WireHeld, EventID: "other"})
			b.openSecondConnection(broker)
			b.sends(broker, Wire{What: WireRequest})(reply)
			b.confirms(118)
			late(Wire{What: WireReleased})
			late(request)
			late(reply)
			return b.arrives("other").endWithEvent()
		}, verdict: Pass},
		{name: "position passed when another relay had published", history: func() []Event {
			b := beginStreaming()
			b.sends("relay.1/broker", Wire{What: WireRequest})(reply)
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Pass},
		{name: "position passed between two events of one transaction", history: func() []Event {
			return twoEvents(&Baseline{Events: map[string]int{"o1": 2}}, nothing)
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position passed between two events that may be the same", history: func() []Event {
			return twoEvents(nil, nothing)
		}, verdict: Pass},
		{name: "position passed between an event and one from the table", history: func() []Event {
			return twoEvents(&Baseline{Events: map[string]int{"o1": 2}}, func(b *builder) {
				b.next(relay, "select outbox", request, Wire{What: WireReply, Rows: 1})
			})
		}, verdict: Pass},
		{name: "position passed between an event and one that a delivery led to", history: func() []Event {
			return twoEvents(&Baseline{Events: map[string]int{"o1": 2}}, func(b *builder) {
				b.next(broker, "deliver", Wire{What: WirePush, Position: 1})
			})
		}, verdict: Pass},
		{name: "position passed by one that polls a table, and not claimed", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Claims = nil }).confirms(118)
			b.next(relay, "select outbox", request, Wire{What: WireReply, Rows: 1})
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(138).endWithEvent()
		}, verdict: Pass},
		{name: "position passed by one that polls a table", history: func() []Event {
			b := beginStreaming().confirms(118)
			b.next(relay, "select outbox", request, Wire{What: WireReply, Rows: 1})
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position of one of two slots passed", history: func() []Event {
			b, first, second := twoSlots()
			first()
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			second()
			return b.confirms(138).endWithEvent()
		}, verdict: Pass},
		{name: "position of the other of two slots passed", history: func() []Event {
			b, first, _ := twoSlots()
			b.confirms(138)
			first()
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: Pass},
		{name: "position passed while later transactions come", history: func() []Event {
			b := beginStreaming()
			answer := b.sends(broker, Wire{What: WireRequest})
			b.wal(90).confirms(80)
			answer(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position passed by the relay that took a slot over", history: func() []Event {
			b := begin("o1")
			b.trial.Claims = []string{PositionNeverPassesDelivery}
			b.place("o1")
			b.next("relay.1/postgres", "start_replication", request, Wire{What: WireReply, Slot: "s"})
			b.next("relay.1/postgres", "xlogdata", Wire{What: WirePush, Position: 90})
			b.streams("s").wal(70, "o1").confirms(80)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "positions of both slots passed", history: func() []Event {
			b, first, _ := twoSlots()
			b.confirms(138)
			first()
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Fail, position: Fail, summary: passed},
		{name: "position not confirmed in the run", history: func() []Event {
			b := beginStreaming().confirms(50)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: u, position: u, why: "no position was confirmed within ten times the delivery deadline after an event"},
		{name: "position of rows that name no order", history: func() []Event {
			b := begin("o1")
			b.trial.Claims = []string{PositionNeverPassesDelivery}
			b.place("o1").streams("s").wal(70).confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: u, position: u, why: "no row of the stream names an order"},
		{name: "position of a slot made anew", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Faults = []string{killMark} })
			b.sends(broker, Wire{What: WireHeld})(Wire{What: WireDropped})
			b.killRelay().sql(relay, "select pg_create_logical_replication_slot()").streams("s").confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: Pass},
		{name: "position of a plugin that is not read", history: func() []Event {
			b := begin("o1")
			b.trial.Claims = []string{PositionNeverPassesDelivery}
			b.place("o1").next(relay, "start_replication", request, Wire{What: WireReply, Slot: "s", Unread: "the plugin is another"})
			b.confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: u, position: u, why: "the positions of relay.0 cannot be read: the plugin is another"},
		{name: "position passed in a stream that can be read no further", history: func() []Event {
			b := beginStreaming().confirms(118)
			b.next(relay, "xlogdata", Wire{What: WirePush, Unread: "streamed"})
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.confirms(118).endWithEvent()
		}, verdict: u, position: u, why: "the positions of relay.0 cannot be read: streamed"},
		{name: "position moved by a function", history: func() []Event {
			return bend(complete("o1"), func(b *builder) {
				b.trial.Claims = []string{PositionNeverPassesDelivery}
			}).sql(relay, "select pg_logical_slot_get_changes()").end()
		}, verdict: u, position: u, why: "moves a slot's position in a way that the harness cannot read"},
		{name: "position claimed and no slot", history: func() []Event {
			return bend(complete("o1"), func(b *builder) { b.trial.Claims = []string{PositionNeverPassesDelivery} }).end()
		}, verdict: u, position: u, why: "no stream of a replication slot was seen"},
		{name: "position behind an opaque link", history: func() []Event {
			b := beginStreaming().confirms(118)
			b.sends(broker, Wire{What: WireRequest})(reply)
			b.wire("relay.0/broker", Wire{What: WireOpaque})
			return b.endWithEvent()
		}, verdict: u, position: u, why: "could not be read"},
		{name: "position passed and the server was struck", history: func() []Event {
			b := beginStreaming(func(b *builder) { b.trial.Faults = []string{"crash postgres"} }).confirms(118)
			b.fault("fired", "crash", "postgres").fault("healed", "crash", "postgres")
			b.sends(broker, Wire{What: WireRequest})(reply)
			return b.endWithEvent()
		}, verdict: u, position: u, why: "may have gone back"},
	}
}
