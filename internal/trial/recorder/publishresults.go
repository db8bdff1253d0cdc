package recorder

import (
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// publishResults tells a stream whether the broker accepted each published message, based on the traffic that the
// proxies see. This is needed for a broker whose log is only a trace of incoming messages. Such a trace does not
// show whether a queue accepted a message.
type publishResults struct {
	stream broker.PublishObserver // nil if the broker's own log shows what it accepted
	// unconfirmed holds the publishes that the broker has not confirmed yet, by connection and exchange number.
	// transactionsByConn holds the open transactions, by connection and transaction name.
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

// observe updates the results with an observation from a link to the broker. A reply of the broker counts even if
// the client never receives the reply.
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

// end reports the transaction's messages as accepted if the transaction has committed.
func (t *transaction) end(succeeded bool) {
	for _, report := range t.messages {
		if t.commitSent && succeeded {
			report(true)
		}
	}
}

// closeConn reports the unconfirmed messages of a closed connection as accepted. The broker still processes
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
