package properties

// claimingOrder begins a trial of a target that claims order. All its orders are of one
// customer.
func claimingOrder(orders ...string) *builder {
	b := begin(orders...)
	b.trial.Claims, b.trial.OrderTable = []string{PerCustomerOrder}, "orders"
	return b
}

func customers() []judgedCase {
	const u = UnknownResult
	turned := func(b *builder) []Event {
		return b.relay("o2", "o1").apply("o1", "o2").drain(BasisComplete).end()
	}
	return []judgedCase{
		{name: "order kept", history: func() []Event {
			return claimingOrder("o1", "o2").place("o1", "o2").relay("o1", "o2").apply("o1", "o2").drain(BasisComplete).end()
		}, verdict: Pass},
		{name: "order turned", history: func() []Event { return turned(claimingOrder("o1", "o2").place("o1", "o2")) },
			verdict: Fail, customer: Fail, summary: "the event of o2 came before that of o1, which the same customer had placed before"},
		{name: "order turned and not claimed", history: func() []Event {
			b := begin("o1", "o2")
			b.trial.OrderTable = "orders"
			return turned(b.place("o1", "o2"))
		}, verdict: Pass},
		{name: "order turned between customers", history: func() []Event {
			b := claimingOrder("o1", "o2").place("o1", "o2")
			for _, e := range b.h {
				if e.Call != nil && e.Call.Order == "o2" {
					e.Call.Customer = "c2"
				}
			}
			return turned(b)
		}, verdict: Pass},
		{name: "order kept and a repeat behind it", history: func() []Event {
			b := claimingOrder("o1", "o2").place("o1", "o2").relay("o1", "o2")
			return b.publish(broker, "o1").apply("o1", "o2").drain(BasisComplete).end()
		}, verdict: Pass},
		{name: "order of transactions that overlap", history: func() []Event {
			b := claimingOrder("o1", "o2").call("o1").sql(app, "begin", work, "insert outbox")
			b.call("o2").sql("app.1/postgres", "begin", work, "insert outbox", "commit").answer("o2", OK).row("o2")
			return turned(b.sql(app, "commit").answer("o1", OK).row("o1"))
		}, verdict: Pass},
		{name: "order over two partitions", history: func() []Event {
			b := claimingOrder("o1", "o2").place("o1", "o2").relay("o1", "o2").apply("o1", "o2")
			b.log[0].Partition, b.log[1].Partition = "orders-0", "orders-2"
			return b.drain(BasisComplete).end()
		}, verdict: Fail, customer: Fail, summary: "are in different partitions: nothing keeps them in order"},
		{name: "order of a commit that nobody saw", history: func() []Event {
			b := claimingOrder("o1", "o2")
			b.trial.OrderTable = ""
			return b.place("o1", "o2").relay("o1", "o2").apply("o1", "o2").drain(BasisComplete).end()
		}, verdict: u, customer: u, why: "nothing shows when o1 was committed"},
		{name: "order turned after a reading", history: func() []Event {
			b := claimingOrder("o1", "o2")
			b.trial.OrderTable = ""
			b.place("o1").reading(Ledger{Name: LedgerCommitted, Committed: []Row{{Order: "o1"}}})
			return turned(b.place("o2"))
		}, verdict: Fail, customer: Fail},
	}
}
