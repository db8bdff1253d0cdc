package properties

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// inVain counts how often the consumer was given the event since everything was healthy, where
// that is as long ago as a missing effect has to be.
func (ix *index) inVain(event identified, consumer string) int {
	if ix.drain == nil || ix.waited()/10 < ix.trial.Promise.Time {
		return 0
	}
	whole := ix.disturbed()
	return count(ix.exchanges, func(x *exchange) bool {
		return ix.givenTo(x, consumer) && x.has(event.id) && x.Push.Seq >= whole && x.Push.Seq <= ix.drain.Seq
	})
}

// givenTo reports whether the exchange is a delivery that may have gone to the consumer.
func (ix *index) givenTo(x *exchange, consumer string) bool {
	return x.Push != nil && x.Role() == "consumer" && ix.mayBe(x.Push.Wire.Consumer, consumer)
}

// mayBe reports whether the broker may call a consumer so: its names need not be the manifest's.
func (ix *index) mayBe(name, consumer string) bool {
	return name == consumer || !slices.Contains(ix.trial.Consumers, name)
}

// stuck reports whether nothing will bring the consumer to apply what the broker holds for it. The wait
// has outlasted the timers that the broker tells of. A history does not tell for how long a consumer has
// put a message off, so one that was given back and has not been given again and again may yet come.
func (ix *index) stuck(consumer string) bool {
	if still := min(ix.drain.Drain.Stuck, ix.waited()); still == 0 || still/10 < ix.trial.Promise.Time || ix.broker == nil {
		return false
	}
	if !slices.ContainsFunc(ix.broker.Ledger.Broker, func(b Backlog) bool { return ix.mayBe(b.Consumer, consumer) && b.Holds() }) {
		return false
	}
	putOff, given, whole := map[uint64]bool{}, map[uint64]int{}, ix.disturbed()
	for _, x := range ix.exchanges {
		if x.Role() != "consumer" || x.position == 0 || !ix.mayBe(x.First.Wire.Consumer, consumer) {
			continue
		}
		putOff[x.position] = x.Label == "nak"
		if x.Push != nil && x.Push.Seq > whole {
			given[x.position]++
		}
	}
	for position, waits := range putOff {
		if waits && given[position] < history.VainLeast {
			return false
		}
	}
	return true
}

// stuckFacts tell what is stuck, and on whom.
func (ix *index) stuckFacts(consumer string) []string {
	if !ix.stuck(consumer) {
		return nil
	}
	facts := []string{fmt.Sprintf("%s has applied nothing for %v in good health, and no timer of the broker is still to run out",
		consumer, ix.drain.Drain.Stuck.Round(time.Second))}
	for _, x := range slices.Backward(ix.exchanges) {
		if len(x.carries) == 0 || !ix.givenTo(x, consumer) {
			continue
		}
		fact := fmt.Sprintf("the last that %s was given is the event of %s, at %s", x.Instance(), x.carries[0].Order, at(x.Push))
		if times := ix.inVain(identified{id: x.carries[0].EventID}, consumer); times > 1 {
			fact += fmt.Sprintf(", and %d times in all", times)
		}
		facts = append(facts, fact)
		for _, next := range ix.following(x)[1:] {
			facts = append(facts, "then "+next.story())
		}
		break
	}
	return facts
}
