package recorder

import (
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// publishResults tells a stream what the clients' connections show about each message that was sent to it. A
// broker that only traces incoming messages does not say whether a queue accepted them.
type publishResults struct {
	stream broker.PublishObserver // nil if the broker's own log shows what it accepted
	// unconfirmed holds the publishes that the broker has yet to confirm, by connection and exchange. transactions
	// holds the open transactions, by connection and name.
	unconfirmed  map[int]map[uint64]func(taken bool)
	transactions map[int]map[string]*transaction
}

// transaction is a client's open transaction on the broker.
type transaction struct {
	messages   []func(taken bool)
	commitSent bool
}

func newPublishResults(stream broker.Stream) publishResults {
	watched, _ := stream.(broker.PublishObserver)
	return publishResults{stream: watched, unconfirmed: map[int]map[uint64]func(bool){}, transactions: map[int]map[string]*transaction{}}
}

// observe takes an observation on a link to the broker. A reply of the broker counts even if the client never gets
// it.
func (p publishResults) observe(o wire.Observation) {
	if p.stream == nil {
		return
	}
	switch o.What {
	case wire.Request, wire.OneWay:
		if m := o.Event.Message; m != nil && label.Of(o.Event.Label) == label.Publish {
			p.notePublish(o, m)
		} else if t := p.transactions[o.Conn][o.Event.Transaction]; t != nil {
			t.commitSent = o.Event.Label == amqpwire.Commit
		}
	case wire.Reply, wire.Answered:
		if report := p.unconfirmed[o.Conn][o.Exchange]; report != nil {
			report(o.Event.Error != amqpwire.Refused)
			delete(p.unconfirmed[o.Conn], o.Exchange)
		} else if t := p.transactions[o.Conn][o.Event.Transaction]; t != nil {
			t.end(o.Event.Error == "")
			delete(p.transactions[o.Conn], o.Event.Transaction)
		}
	case wire.Close, wire.Opaque:
		p.closeConn(o.Conn)
	}
}

func (p publishResults) notePublish(o wire.Observation, m *frame.Message) {
	name := o.Event.Transaction
	report := p.stream.ObservePublish(broker.Message{Topic: m.Subject, Key: m.Key, Header: m.Header, Data: m.Data}, name != "")
	switch {
	case name != "":
		if innerMap(p.transactions, o.Conn)[name] == nil {
			p.transactions[o.Conn][name] = &transaction{}
		}
		t := p.transactions[o.Conn][name]
		t.messages = append(t.messages, report)
	case o.What == wire.Request:
		innerMap(p.unconfirmed, o.Conn)[o.Exchange] = report
	default:
		report(true) // no confirmation will follow
	}
}

// end reports the transaction's messages as accepted if it has committed.
func (t *transaction) end(succeeded bool) {
	for _, report := range t.messages {
		if t.commitSent && succeeded {
			report(true)
		}
	}
}

// closeConn reports the messages that a closed connection leaves without a reply. The broker still processes
// everything that it has received, including a commit.
func (p publishResults) closeConn(conn int) {
	for _, report := range p.unconfirmed[conn] {
		report(true)
	}
	for _, t := range p.transactions[conn] {
		t.end(true)
	}
	delete(p.unconfirmed, conn)
	delete(p.transactions, conn)
}
