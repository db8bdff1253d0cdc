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
	program  faults.Role
	conn     int
	exchange uint64
}

// ObserveCall takes what a proxy saw on a consumer's link to a further destination. A call counts from when it is forwarded, because
// the destination accepts it even if its sender dies before the answer.
func (r *Recorder) ObserveCall(program faults.Role, o wire.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch m := o.Event.Message; {
	case o.Event.RefusedWith != "":
	case o.Event.Error != "":
		r.calls = slices.DeleteFunc(r.calls, func(c call) bool { return c.conn == o.ConnID && c.exchange == o.ExchangeID })
	case IsPublish(o) && len(r.calls) < history.MaxEventsWith(r.callCount):
		made := footprint.Call{At: r.Elapsed(), Destination: o.Link.Server.DestinationName(), IsUnread: m == nil}
		if m != nil {
			made.Message, made.IsIdempotent = MessageOf(m), m.IsIdempotent
		}
		r.calls = append(r.calls, call{made, program, o.ConnID, o.ExchangeID})
	}
}

// CallsOf returns the calls of one consumer program, or those of all for [faults.Consumer].
func (r *Recorder) CallsOf(program faults.Role) (list []footprint.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.calls {
		if c.program == program || c.program.Base() == program {
			list = append(list, c.Call)
		}
	}
	return list
}
