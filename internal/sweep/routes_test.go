package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func TestARouteKeepsItsOwnFaultsIfItsRepeatsJudgeFewerConsumers(t *testing.T) {
	effects := map[faults.Role]manifest.Footprint{faults.Consumer: {}}
	for want, repeated := range []*route.Route{{Effects: effects}, {}} {
		lead, r := &trial.Route{Route: &route.Route{Name: "POST /a", Effects: effects}, Repeated: repeated}, &Run{}
		r.routes.lead, r.routes.Judged = lead, []*trial.Route{lead}
		if got := r.routesForRelays(); len(got) != want {
			t.Errorf("the routes with all faults are %q, want %d", got, want)
		}
	}
}
