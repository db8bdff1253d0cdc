package brokerkey

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestOnlyAMisspeltPathIsReplaced(t *testing.T) {
	for _, c := range []struct {
		kind, listed    string
		published, want []string
	}{
		{"http", "/hook/orders", []string{"/hooks/orders"}, []string{"/hooks/orders"}},
		{"http", "/order", []string{"/orders", "/order"}, []string{"/order", "/orders"}},
		{"http", "/v1/orders", []string{"/v2/orders"}, []string{"/v1/orders", "/v2/orders"}},
		{"kafka", "order", []string{"orders"}, []string{"order", "orders"}},
	} {
		var uses Uses
		for _, name := range c.published {
			uses = append(uses, Use{faults.Relay, frame.Destination{Name: name, Use: frame.Published}})
		}
		if got := uses.Fit(manifest.Broker{Kind: c.kind, Topics: []string{c.listed}}).Broker.Topics; !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
