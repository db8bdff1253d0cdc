package wiretest

import (
	"errors"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Poison is the body of the messages that a [Proxy] refuses for ever.
const Poison = "poison"

// Proxy is the proxy of the link relay.0/broker. The caller must close it.
type Proxy struct {
	*wire.Board
	Addr string

	mu       sync.Mutex
	outcomes []string
}

// StartProxy starts a proxy in front of a broker. Each refusal is a fault's text after the label, such as
// "#2 before, with nack".
func StartProxy(kind brokers.Kind, upstream string, protocol wire.Protocol, refusals ...string) (*Proxy, error) {
	var scheduled []faults.Fault
	for _, text := range refusals {
		f, err := faults.ParseFault(`refuse at relay.0/broker "publish" ` + text)
		if err != nil {
			return nil, err
		}
		scheduled = append(scheduled, f)
	}
	p := &Proxy{}
	p.Board = wire.New(wire.Options{OnObservation: p.observe, PoisonRefusal: func(_ faults.Link, m *frame.Message) faults.Refusal {
		if string(m.Data) == Poison {
			return brokers.Of(kind).PoisonRefusal
		}
		return ""
	}})
	err := p.ScheduleFaults(scheduled)
	if err == nil {
		p.Addr, err = p.Link(faults.Link{Instance: faults.Instance{Role: string(faults.Relay)}, Server: faults.Broker}, upstream, protocol)
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

func (p *Proxy) observe(o wire.Observation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case o.Kind == wire.Opaque:
		p.outcomes = append(p.outcomes, "opaque")
	case o.Kind != wire.Reply || label.KindOf(o.Label) != label.KindPublish:
	case o.Event.Error == "":
		p.outcomes = append(p.outcomes, "ok")
	case o.Event.RefusedWith == "":
		p.outcomes = append(p.outcomes, "failed")
	default:
		p.outcomes = append(p.outcomes, o.Event.RefusedWith)
	}
}

// Outcomes has a word for each reply to a publish since the last call: "ok", the name of an injected error, or
// "failed" for another error.
func (p *Proxy) Outcomes() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := strings.Join(p.outcomes, " ")
	p.outcomes = nil
	return text
}
