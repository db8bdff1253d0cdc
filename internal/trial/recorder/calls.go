package recorder

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// call is a consumer's request or mail. The history keeps no contents, and a destination's log does not say who has sent what.
type call struct {
	footprint.Call
	program    faults.Role
	exchange   callExchange
	isAnswered bool
}

type callExchange struct {
	conn int
	id   uint64
}

type rejection struct{ destination, topic, body string }

// ObserveRejection takes a request that the user's mock has not accepted. No proxy sees that answer if the sender has gone.
func (r *Recorder) ObserveRejection(server faults.Server, topic string, body []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rejected := rejection{server.DestinationName(), topic, string(body)}
	if slices.ContainsFunc(r.calls, func(c call) bool { return c.awaits(rejected) }) {
		r.rejections = append(r.rejections, rejected)
	}
}

func (c call) awaits(r rejection) bool {
	return !c.isAnswered && r == rejection{c.Destination, c.Message.Topic, string(c.Message.Body)}
}

// takeRejection removes the call's rejection from the list, and reports whether there was one.
func (c call) takeRejection(list *[]rejection) bool {
	i := slices.IndexFunc(*list, c.awaits)
	if i >= 0 {
		*list = slices.Delete(*list, i, i+1)
	}
	return i >= 0
}

func (r *Recorder) observeAnswer(o wire.Observation) {
	answered := callExchange{o.ConnID, o.ExchangeID}
	for i, left := len(r.calls)-1, r.callCountByExchange[answered]; i >= 0 && left > 0; i-- {
		c := r.calls[i]
		if c.exchange != answered {
			continue
		}
		left--
		if r.calls[i].isAnswered = true; o.Event.Error != "" {
			c.takeRejection(&r.rejections)
			r.calls = slices.Delete(r.calls, i, i+1)
		}
	}
}

// ObserveCall takes what a proxy saw on a consumer's link to a further destination. A call counts from when it is forwarded, because
// the destination accepts it even if its sender dies before the answer.
func (r *Recorder) ObserveCall(program faults.Role, o wire.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch m := o.Event.Message; {
	case o.Event.RefusedWith != "":
	case o.Event.Error != "", o.Kind == wire.Reply:
		r.observeAnswer(o)
	case IsPublish(o) && len(r.calls) < history.MaxEventsWith(r.callCount):
		made := footprint.Call{At: r.Elapsed(), Destination: o.Link.Server.DestinationName(), IsUnread: m == nil}
		if m != nil {
			made.Message, made.IsIdempotent = MessageOf(m), m.IsIdempotent
		}
		exchange := callExchange{o.ConnID, o.ExchangeID}
		r.calls = append(r.calls, call{made, program, exchange, false})
		r.callCountByExchange[exchange]++
	}
}

// CallsOf returns the calls of one consumer program, or those of all for [faults.Consumer].
func (r *Recorder) CallsOf(program faults.Role) (list []footprint.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rejections := slices.Clone(r.rejections)
	for _, c := range r.calls {
		if !c.takeRejection(&rejections) && (c.program == program || c.program.Base() == program) {
			list = append(list, c.Call)
		}
	}
	return list
}
