package rabbitbroker

import (
	"context"
	"math"
	"regexp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// defaultDeliveryLimit is the default delivery limit of a quorum queue in RabbitMQ 4. Earlier versions had no
// limit.
const defaultDeliveryLimit = 20

var _ broker.NackObserver = (*Stream)(nil)

// applyDeliveryLimit gives RabbitMQ 3 the default delivery limit of RabbitMQ 4.
func (s *Stream) applyDeliveryLimit(ctx context.Context) error {
	if !strings.HasPrefix(s.broker.Version(), "3.") {
		return nil
	}
	s.imitatesDeliveryLimit.Store(true)
	return s.setDefaultDeliveryLimit(ctx, defaultDeliveryLimit)
}

// ObserveNack lifts the limit of applyDeliveryLimit. RabbitMQ 4.3 does not count a nack towards the limit, but
// RabbitMQ 3 does. With the limit, the harness would make a consumer lose events that it loses neither on this
// server nor on a current one. If the request fails, the next nack repeats it.
//
// The limit is raised and not removed, because a quorum queue without a limit requeues at its back. That would
// change the order of the messages.
func (s *Stream) ObserveNack() {
	if !s.imitatesDeliveryLimit.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if s.setDefaultDeliveryLimit(ctx, math.MaxInt32) == nil {
		s.imitatesDeliveryLimit.Store(false)
	}
}

// setDefaultDeliveryLimit sets the limit of the layout's quorum queues that have none of their own. It uses a policy
// and not a queue argument, because clients would have to repeat the argument when they declare the queue.
func (s *Stream) setDefaultDeliveryLimit(ctx context.Context, limit int) error {
	var names []string
	for name, own := range s.deliveryLimitByQuorumQueue {
		if own == 0 {
			names = append(names, regexp.QuoteMeta(name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	limitPolicy := policy{Pattern: "^(" + strings.Join(names, "|") + ")$", ApplyTo: "queues", Definition: map[string]any{"delivery-limit": limit}}
	return s.broker.api.setPolicy(ctx, s.name, server.ClientName, limitPolicy)
}
