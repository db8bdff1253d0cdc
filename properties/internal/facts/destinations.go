package facts

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// AtEachDestination returns the facts of the first destination, and those of the further ones.
func (f *Facts) AtEachDestination() []*Facts { return append([]*Facts{f}, f.Further...) }

// FirstPublishOf returns the first publish of the order that has reached the destination, or nil.
func (f *Facts) FirstPublishOf(order string) *history.Exchange {
	return history.Exchanges(f.Traffic.PublishesOf(order)).First(func(x *history.Exchange) bool { return x.Arrival() != nil })
}

// longestDelivery returns the value of [history.Baseline.Delivery].
func (f *Facts) longestDelivery() (longest time.Duration) {
	if len(f.Further) == 0 {
		return 0
	}
	for _, at := range f.AtEachDestination() {
		for _, call := range f.History.Calls {
			if x := at.FirstPublishOf(call.Call.Order); x != nil {
				longest = max(longest, x.SentAt()-call.At)
			}
		}
	}
	return longest
}

// WhyNeverReached returns a reason if a further destination has got no event at all, without any fault. A wrong address is then
// likelier than a loss.
func (f *Facts) WhyNeverReached() string {
	if !history.IsAtFurtherDestination(f.Trial) || len(f.Trial.Faults)+len(f.Log.Entries) > 0 {
		return ""
	}
	return fmt.Sprintf("%s has got no event at all: hand the service {{.Destinations.%s.URL}} with env, or correct address, topics, event or events under %s",
		f.Noun.The(), f.Trial.Focus.DestinationName(), f.Trial.Focus)
}
