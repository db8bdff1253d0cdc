package trial

import (
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// parking are the topics that consumers publish to, and those that any role fetches from: a topic
// that is both holds retries. The zero value is ready.
type parking struct{ published, fetched map[string]bool }

func (p *parking) observe(o wire.Observation) {
	if p.published == nil {
		p.published, p.fetched = map[string]bool{}, map[string]bool{}
	}
	if m := o.Event.Message; m != nil && o.Label == "publish" && o.Link.Role == targets.RoleConsumer {
		p.published[m.Subject] = true
	}
	if f := o.Event.Fetch; f != nil {
		for _, at := range f.From {
			p.fetched[at.Topic] = true
		}
	}
}

// tellParked tells a stream that asks for it where consumers have published so far.
func (r *recorder) tellParked(stream broker.Stream) {
	to, asks := stream.(broker.Parking)
	if !asks {
		return
	}
	topics := map[string]bool{}
	r.mu.Lock()
	for topic := range r.parking.published {
		topics[topic] = r.parking.fetched[topic]
	}
	r.mu.Unlock()
	to.Parked(topics)
}
