package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/targets"
)

// brokerFrom takes [Options.Broker] apart: where the broker comes from, and of
// which kind it has to be, whatever a manifest says; empty when it does not say.
func (o Options) brokerFrom() (where, kind string) {
	if slices.Contains(manifest.BrokerKinds(), o.Broker) {
		return stack.Auto, o.Broker
	}
	if kind, ok := strings.CutPrefix(o.Broker, stack.Container+":"); ok {
		return stack.Container, kind
	}
	return o.Broker, ""
}

// serve has the broker of each stack be one that the target speaks to. One that
// runs and is of that kind already stays.
func (s *Session) serve(ctx context.Context, target targets.Target) error {
	_, kind := s.options.brokerFrom()
	if kind == "" {
		kind = target.Broker.Kind
	}
	if own := s.stacks[0].Broker; isURL(s.options.Broker) && own != nil && own.Kind() != kind {
		return &InputError{fmt.Sprintf("%s speaks to %s, and --broker gives %s: give the URL of the former, or have the manifest's broker.kind say %s",
			target.Name, kind, own.Title(), own.Kind())}
	}
	return atOnce(len(s.stacks), func(i int) error { return s.stacks[i].Use(ctx, kind) })
}
