package plan

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// jobStartsOn returns the exchange after which each hop of a path is at work: its claim or its delivery. A relay that reads the
// database's log claims nothing, and the harness's own consumer needs no test.
func jobStartsOn(path []eventpath.Step, o Options) (starts history.Exchanges) {
	for _, hop := range eventpath.Hops(path) {
		switch {
		case len(hop.Input) == 0:
		case hop.Kind == history.ConsumerHop && o.HasOwnConsumer:
			starts = append(starts, hop.Input[0].Last())
		case hop.Kind.TakesRow() && hop.Input[0].Last().Kind != label.KindXLogData:
			starts = append(starts, cmp.Or(lastChange(hop.Input), hop.Input[0].Last()))
		}
	}
	return starts
}

func (l *anchorLocator) jobAtWorkSites() (sites []anchorSite) {
	if l.run.Name != RunStepwise {
		return nil
	}
	for _, e := range jobStartsOn(l.run.typicalPath(l.run.finder().Of), l.options) {
		sites = append(sites, l.siteOnAnyReplica(e, faults.After))
	}
	return append(sites, l.forEachConsumer((*anchorLocator).startsOfLaterJobs)...)
}

// addQuickStopsAtWork adds the faults of [JobAtWork] as plain cells, which take no longer than a kill.
func (d *cellBuilder) addQuickStopsAtWork() {
	if !d.options.wantsFaultKind(faults.Stop) {
		return
	}
	for _, site := range newAnchorLocator(d.run, d.options).findSites(JobAtWork) {
		d.addCell(faults.Fault{At: site.faultPoint, Do: faults.Stop, Later: jobStartTime}, rankOtherKill)
	}
}
