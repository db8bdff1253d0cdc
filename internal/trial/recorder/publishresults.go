package recorder

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// publishResults is a tracker that tells a stream whether the broker accepted each published message. The tracker
// learns this from the traffic that the proxies see. The tracker is needed for a broker whose log is only a trace
// of incoming messages. Such a trace does not show whether a queue accepted a message.
type publishResults struct {
	stream broker.PublishObserver // nil if the broker's own log shows what it accepted
	// unconfirmedPublishesByConn holds the publishes that the broker has not confirmed yet, by connection and exchange number.
	// transactionsByConn holds the open transactions, by connection and transaction name.
	unconfirmedPublishesByConn map[int]map[uint64]func(taken bool)
	transactionsByConn         map[int]map[string]*brokerTransaction
}

// brokerTransaction is a client's open transaction on the broker.
type brokerTransaction struct {
	resultCallbacks []func(taken bool)
	wasCommitSent   bool
}

func newPublishResults(stream broker.Stream) publishResults {
	watched, _ := stream.(broker.PublishObserver)
	return publishResults{stream: watched, unconfirmedPublishesByConn: map[int]map[uint64]func(bool){}, transactionsByConn: map[int]map[string]*brokerTransaction{}}
}

// observe updates the results with an observation from a link to the broker. A reply of the broker counts even if
// the client never receives the reply.
func (p publishResults) observe(o wire.Observation) {
	if p.stream == nil {
		return
	}
	switch o.Kind {
	case wire.Request, wire.OneWay:
		if m := o.Event.Message; m != nil && label.KindOf(o.Event.Label) == label.KindPublish {
			p.notePublish(o, m)
		} else if t := p.transactionsByConn[o.ConnID][o.Event.BrokerTransactionID]; t != nil {
			t.wasCommitSent = label.KindOf(o.Event.Label) == label.KindAMQPCommit
		}
	case wire.Reply, wire.Answered:
		if report := p.unconfirmedPublishesByConn[o.ConnID][o.ExchangeID]; report != nil {
			report(o.Event.Error != amqpwire.PublishRejectedError)
			delete(p.unconfirmedPublishesByConn[o.ConnID], o.ExchangeID)
		} else if t := p.transactionsByConn[o.ConnID][o.Event.BrokerTransactionID]; t != nil {
			t.end(o.Event.Error == "")
			delete(p.transactionsByConn[o.ConnID], o.Event.BrokerTransactionID)
		}
	case wire.Close, wire.Opaque:
		p.closeConn(o.ConnID)
	}
}

func (p publishResults) notePublish(o wire.Observation, m *frame.Message) {
	// A refused message leaves no trace. If it waited for one, it could take the trace of an earlier copy.
	if with := faults.Refusal(o.Event.RefusedWith); with != "" && with != brokers.Blocked {
		return
	}
	name := o.Event.BrokerTransactionID
	report := p.stream.ObservePublish(broker.Message{Topic: m.Subject, Key: m.Key, Header: m.Header, Data: m.Data}, name != "")
	switch {
	case name != "":
		if getOrCreateInnerMap(p.transactionsByConn, o.ConnID)[name] == nil {
			p.transactionsByConn[o.ConnID][name] = &brokerTransaction{}
		}
		t := p.transactionsByConn[o.ConnID][name]
		t.resultCallbacks = append(t.resultCallbacks, report)
	case o.Kind == wire.Request:
		getOrCreateInnerMap(p.unconfirmedPublishesByConn, o.ConnID)[o.ExchangeID] = report
	default:
		report(true) // no confirmation will follow
	}
}

// end reports the transaction's messages as accepted if the transaction has committed.
func (t *brokerTransaction) end(succeeded bool) {
	for _, report := range t.resultCallbacks {
		if t.wasCommitSent && succeeded {
			report(true)
		}
	}
}

// closeConn reports the unconfirmed messages of a closed connection as accepted. The broker still processes
// everything that it has received, including a commit.
func (p publishResults) closeConn(conn int) {
	for _, report := range p.unconfirmedPublishesByConn[conn] {
		report(true)
	}
	for _, t := range p.transactionsByConn[conn] {
		t.end(true)
	}
	delete(p.unconfirmedPublishesByConn, conn)
	delete(p.transactionsByConn, conn)
}
