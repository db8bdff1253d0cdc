package facts

import (
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Deliveries tells what the broker gave to the consumers, and what the consumers did with it.
type Deliveries struct {
	view    *history.View
	traffic *Traffic
	health  Health
	// isStuckByConsumer computes each answer of [Deliveries.IsConsumerStuck] on first use.
	isStuckByConsumer map[string]func() bool
}

func newDeliveries(view *history.View, traffic *Traffic, health Health) Deliveries {
	d := Deliveries{view, traffic, health, map[string]func() bool{}}
	for _, consumer := range view.Trial.Consumers {
		d.isStuckByConsumer[consumer] = sync.OnceValue(func() bool { return d.findStuck(consumer) })
	}
	return d
}

// MayBeDeliveryTo reports whether the exchange is a delivery that may have gone to the consumer.
func (d Deliveries) MayBeDeliveryTo(x *history.Exchange, consumer string) bool {
	isDelivery := x.Push != nil && x.Role() == faults.Consumer
	return isDelivery && !x.IsOfOtherConsumer(d.view.Trial.ProgramWith(consumer)) &&
		d.mayBeBrokerNameOfConsumer(x.Push.Wire.Consumer, consumer)
}

// mayBeBrokerNameOfConsumer reports whether a consumer name at the broker may refer to the given consumer of the manifest. The
// broker and the manifest may use different names for the same consumer.
func (d Deliveries) mayBeBrokerNameOfConsumer(name, consumer string) bool {
	return name == consumer || !slices.Contains(d.view.Trial.Consumers, name)
}

// CountWhileHealthy returns how often the event was delivered to the consumer after the system became healthy. The
// result is 0 unless the system has been healthy for ten times the delivery deadline.
func (d Deliveries) CountWhileHealthy(eventID, consumer string) int {
	if d.view.Drain == nil || d.health.EffectiveWaitTime()/10 < d.view.Trial.Promise.Time {
		return 0
	}
	healthySince := d.health.LastDisturbanceSeq()
	return len(filter(d.traffic.CarriersOfEvent(eventID), func(x *history.Exchange) bool {
		return d.MayBeDeliveryTo(x, consumer) && x.Push.Seq >= healthySince && x.Push.Seq <= d.view.Drain.Seq
	}))
}

// IsConsumerStuck reports whether the consumer will never apply its backlog. That is certain only after all the broker's
// redelivery timers have expired.
//
// A history does not record the redelivery delay of a negative acknowledgement (nak). So the broker may still
// redeliver a message that got a nak, unless it has already redelivered that message many times.
func (d Deliveries) IsConsumerStuck(consumer string) bool {
	isStuck, isListed := d.isStuckByConsumer[consumer]
	return isListed && isStuck()
}

func (d Deliveries) findStuck(consumer string) bool {
	stuckFor := min(d.view.Drain.Drain.Stuck, d.health.EffectiveWaitTime())
	hasBacklog := slices.ContainsFunc(d.view.LatestReading(history.LedgerBroker).Broker, func(b history.Backlog) bool {
		return d.mayBeBrokerNameOfConsumer(b.Consumer, consumer) && b.Holds()
	})
	if stuckFor == 0 || stuckFor/10 < d.view.Trial.Promise.Time || !hasBacklog {
		return false
	}
	givenBack, deliveries, healthySince := map[uint64]bool{}, map[uint64]int{}, d.health.LastDisturbanceSeq()
	for _, x := range d.traffic.Exchanges {
		if x.Role() != faults.Consumer || x.Position == 0 || !d.mayBeBrokerNameOfConsumer(x.First.Wire.Consumer, consumer) {
			continue
		}
		givenBack[x.Position] = x.Kind == label.KindNak
		if x.Push != nil && x.Push.Seq > healthySince {
			deliveries[x.Position]++
		}
	}
	for position, waits := range givenBack {
		if waits && deliveries[position] < history.MinFailedAttempts {
			return false
		}
	}
	return true
}

// MayHaveHiddenEffects reports whether a consumer program may have written effects that the manifest's applied query
// does not find. The result is false if the proxies saw that the program received no event, or committed no
// write after receiving one.
func (d Deliveries) MayHaveHiddenEffects(program faults.Role) bool {
	if !d.traffic.HasMessageBetween(program, faults.Broker) || d.traffic.WhyUnreadable(faults.Consumer, "") != "" {
		return true // the proxies did not see what the consumers did
	}
	delivered, wrote := false, map[int]bool{} // the key of wrote is the connection number
	for _, e := range d.view.Events {
		switch w := e.Wire; {
		case w == nil || w.What != history.WirePush && w.What != history.WireReply && w.What != history.WireAnswered:
		case history.IsOfOtherConsumer(w.Link, program):
		case history.PassesBetween(w, faults.Consumer, faults.Broker):
			delivered = delivered || w.What == history.WirePush || len(w.Carried()) > 0
		case delivered && history.ServerOf(w.Link) == faults.Postgres && d.mayWriteEffects(w.Link):
			if wrote[w.Conn] = wrote[w.Conn] || w.Write; wrote[w.Conn] && w.Ended == history.EndedCommit {
				return true
			}
			wrote[w.Conn] = wrote[w.Conn] && w.Ended == ""
		}
	}
	return delivered && !d.traffic.HasMessageBetween(program, faults.Postgres) // the consumers write to another store
}

// mayWriteEffects is true of the app too, which may write for a consumer.
func (d Deliveries) mayWriteEffects(link string) bool {
	return history.RoleOf(link) != faults.Relay || history.GuestsOf(d.view.Trial).Runs(link, faults.Consumer)
}

// longestWriteAfterAck returns the longest time from a consumer's acknowledgement to its later write. See
// [history.Baseline.Later].
func (d Deliveries) longestWriteAfterAck() (longest time.Duration) {
	type delivery struct {
		consumer      string
		position, tag uint64
	}
	unacked := map[string]map[delivery]bool{} // by instance
	lastAck := map[string]time.Duration{}     // by instance
	allAcked := map[int]bool{}                // by connection: nothing was unacknowledged at its last request
	isOfConsumer := map[history.ExchangeKey]bool{}
	for _, x := range d.traffic.Exchanges {
		isOfConsumer[history.ExchangeKeyOf(x.First.Wire)] = x.IsOf(faults.Consumer)
	}
	for _, e := range d.view.Events {
		w := e.Wire
		if w == nil || !isOfConsumer[history.ExchangeKeyOf(w)] {
			continue
		}
		instance, message := history.InstanceOf(w.Link), delivery{w.Consumer, w.Position, w.Tag}
		switch {
		case w.What == history.WirePush && w.EventID != "":
			if unacked[instance] == nil {
				unacked[instance] = map[delivery]bool{}
			}
			unacked[instance][message] = true
		case w.What == history.WireOneWay && unacked[instance][message]:
			delete(unacked[instance], message)
			lastAck[instance] = e.At
		case w.What == history.WireRequest && history.ServerOf(w.Link) == faults.Postgres:
			allAcked[w.Conn] = len(unacked[instance]) == 0 && lastAck[instance] > 0
		case w.What == history.WireReply && w.Write && w.Rows > 0 && allAcked[w.Conn]:
			longest = max(longest, e.At-lastAck[instance])
		}
	}
	return longest
}
