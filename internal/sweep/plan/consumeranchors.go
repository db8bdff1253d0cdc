package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// This file finds the anchors in a consumer's traffic.

func (l *anchorLocator) firstRouteSites() []anchorSite {
	if e := l.run.exchanges.First(func(e *history.Exchange) bool {
		return e.IsOf(faults.Consumer) && (e.Kind == label.KindQueueBind || e.Kind == label.KindStreamCreate)
	}); e != nil {
		return []anchorSite{siteBefore(e)}
	}
	return nil
}

// mayBeEffect returns a filter that keeps a consumer's heartbeat from passing for an effect. Only the stepwise run has paths.
func (l *anchorLocator) mayBeEffect() func(*history.Exchange) bool {
	namesOrder := func(e *history.Exchange) bool {
		return e.IsBetween(faults.Consumer, faults.Postgres) && len(l.run.traffic.View.OrdersOf(e)) > 0
	}
	if l.run.Name != RunStepwise && l.run.exchanges.Any(namesOrder) {
		return namesOrder
	}
	return l.run.isLikeEffectOnPath()
}

// isLikeEffectOnPath goes by the kind of an exchange. The first order has no path if a slow relay publishes it after the next call.
func (r *parsedRun) isLikeEffectOnPath() func(*history.Exchange) bool {
	isEffect := r.mayBelongTo(eventpath.Effect)
	kindOf, isKindOfEffect := map[*history.Exchange]history.Series{}, map[history.Series]bool{}
	for i, e := range r.exchanges {
		kindOf[e] = r.seriesAt(i)
		isKindOfEffect[kindOf[e]] = isKindOfEffect[kindOf[e]] || isEffect(e)
	}
	delivery := r.exchanges.First(func(e *history.Exchange) bool { return e.Kind == label.KindDeliver })
	return func(e *history.Exchange) bool {
		followsDelivery := delivery != nil && e.SentIndex > delivery.SentIndex
		return isEffect(e) || isKindOfEffect[kindOf[e]] && followsDelivery
	}
}

func (l *anchorLocator) firstEffectSites() (sites []anchorSite) {
	delivered, firstConn, mayBeEffect := false, 0, l.mayBeEffect()
	for _, e := range l.run.exchanges {
		switch {
		case !e.IsOf(faults.Consumer):
		case e.Kind == label.KindDeliver:
			delivered = true
		case !delivered || e.Link.Server != faults.Postgres || !e.HasVisibleEffect() || e.InTx:
		case len(sites) == 0 && mayBeEffect(e):
			sites, firstConn = append(sites, siteBefore(e)), e.Conn
		case len(sites) == 0:
		case e.Link == sites[0].link && e.Conn != firstConn:
			return append(sites, siteBefore(e))
		}
	}
	return sites
}

func (l *anchorLocator) firstCallSites() (sites []anchorSite) {
	isEffect := l.run.isLikeEffectOnPath()
	calls := slices.DeleteFunc(slices.Clone(l.run.exchanges), func(e *history.Exchange) bool { return !e.IsCall() || !isEffect(e) })
	for _, e := range firstPublishToEachDestination(calls) {
		sites = append(sites, siteBefore(e))
	}
	return sites
}

func (l *anchorLocator) twoAcksSites() []anchorSite {
	e := l.run.exchanges.First(func(e *history.Exchange) bool { return e.IsOf(faults.Consumer) && e.Label == label.Ack })
	if e == nil || l.run.traffic.View.Trial.CallsConsumer() {
		return nil
	}
	site := l.siteOnAnyReplica(e, e.Moments()[0])
	site.nextPoint = new(*l.siteOnAnyReplica(e, e.ProcessedMoment()).faultPoint)
	site.nextPoint.N++
	return []anchorSite{site}
}
