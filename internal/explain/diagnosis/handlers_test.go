package diagnosis

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestTheDoctorChecksEachHandler(t *testing.T) {
	email := properties.Message{Order: "17", Handler: "email"}
	for want, log := range map[string][]properties.Message{
		"":                                      {email, {Order: "o1", Handler: "invoice"}},
		"no effect of invoice is seen for o1":   {email},
		`the query names the order "9"`:         {email, {Order: "9", Handler: "invoice"}},
		`add "ship" to handlers.names`:          {email, {Handler: "ship", Unread: "unlisted"}},
		`write "invoices" instead of "invoice"`: {email, {Handler: "invoices", Unread: "unlisted"}},
		`add "emails" to handlers.names`:        {email, {Handler: "emails", Unread: "unlisted"}},
		"the query counts 2 effects of invoice": {email, {Order: "o1", Handler: "invoice"}, {Order: "o1", Handler: "invoice"}},
	} {
		h, f := faultFree()
		f.Manifest.Broker.Kind, f.Manifest.Consumer, f.Manifest.Handlers = "none", nil, &targets.Handlers{Names: []string{"email", "invoice"}}
		h[0].Trial.Consumers, h[0].Trial.Roles, h[0].Trial.Handlers = nil, []string{"app", "relay"}, f.Manifest.Handlers.Names
		for i := range log {
			log[i].Position = uint64(i + 1)
		}
		for _, e := range h {
			if e.Ledger != nil && e.Ledger.Name == properties.LedgerLog {
				e.Ledger.Log = log
			}
		}
		steps := Steps(h, f)
		applied := steps[len(steps)-2]
		if applied.Name != Applied || (applied.State == OK) != (want == "") || !strings.Contains(applied.What+applied.Mend, want) {
			t.Errorf("want %q, got %+v", want, steps)
		}
	}
}
