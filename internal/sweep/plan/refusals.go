package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// A role sorts errors by their codes in one place, and cleans up after them in many. So each kind of request is refused
// once, and each role meets each error once. Two of PostgreSQL's default refusals get no cell. The error 25006 never
// comes alone: a read-only server also refuses the write with which a role sets a message aside. The error 53300 comes
// only when a client connects, so its cell would need a process start. The same holds for MySQL's 1290 and 1040.
//
// Where a transaction goes on after an error, the database no longer protects a role that overlooks one. It then matters
// at which write the error comes, and whether it has rolled the transaction back. So each write meets each error.

// maxRefusedKinds is the largest number of kinds of request that a sweep refuses for one role, unless more are on the
// path of an event.
const maxRefusedKinds = 16

// refusedRequest is a request, and the error with which a cell refuses it.
type refusedRequest struct {
	*history.Exchange
	with faults.Refusal
}

// refusalsOf returns the errors with which a server in production may refuse a correct request a single time. The
// likeliest error comes first.
func refusalsOf(t *history.Traffic, e *history.Exchange, broker brokers.Kind) []faults.Refusal {
	switch {
	case !e.IsWork() || e.Push != nil:
		return nil
	case e.Server() == faults.Broker:
		d, request := descriptorAt(t, e, broker), t.WireEventAt(e.ReceivedIndex)
		return slices.DeleteFunc(d.DefaultRefusals, func(with faults.Refusal) bool {
			return e.Kind != label.KindPublish || !d.CanRefuse(with, request.Answers)
		})
	}
	d := t.View.Database
	var list []faults.Refusal
	switch {
	case e.Kind == label.KindCommit:
		list = d.RefusalsOfCommit
	case mayWrite(e):
		list = d.RefusalsOfWrite
	case e.Kind == label.KindSelect && e.Label.HasObject() && !e.TakesNoLock():
		list = d.RefusalsOfRead
	}
	return slices.DeleteFunc(slices.Clone(list), func(with faults.Refusal) bool { return !d.CanRefuse(with, e.DatabaseRequest()) })
}

// mayWrite reports whether the request is a statement that writes, or that calls a function which does.
func mayWrite(e *history.Exchange) bool {
	return e.Link.Server == faults.Postgres && e.Kind != label.KindCommit && (e.Writes() || e.CommitsWork && e.Kind == label.KindSelect)
}

// refusalCells returns the cells in which a server refuses one request of the run.
func refusalCells(run *parsedRun, o Options) ([]Cell, []OmittedCell) {
	d := newCellBuilder(run, o)
	d.addRefusals(refusalChooser{run, o}.forWholeSweep()...)
	d.omitAlikeCells()
	d.holdRelaysOfBatch()
	return d.cells, d.omittedCells
}

// addRefusals adds each cell at the moment Before, even if the request is a poll, whose number is certain only after its
// reply. The error may then hit an earlier poll that would have found nothing, which the client cannot tell apart.
func (d *cellBuilder) addRefusals(requests ...refusedRequest) {
	if !d.options.wantsFaultKind(faults.Refuse) {
		return
	}
	for _, r := range requests {
		f := faults.Fault{At: d.pointOnAnyReplica(r.Exchange, faults.Before), Do: faults.Refuse, With: r.with}
		d.addCell(descriptorAt(d.run.traffic, r.Exchange, d.options.Broker).WithDefaultTime(f), rankRefusal)
	}
}

// refusalChooser decides which requests of a run are refused, and with which errors.
type refusalChooser struct {
	run     *parsedRun
	options Options
}

// refusalsOf returns the errors that a request of the target's own code can get.
func (c refusalChooser) refusalsOf(e *history.Exchange) []faults.Refusal {
	if e.Link.Is(faults.App) && c.options.HarnessWritesOrders {
		return nil
	}
	return refusalsOf(c.run.traffic, e, c.options.Broker)
}

// forWholeSweep chooses the refusals of the whole sweep.
func (c refusalChooser) forWholeSweep() (list []refusedRequest) {
	switch {
	case c.run.Name == RunBatch && c.options.PointFilter == "":
		// A publisher may mark a whole batch although one of its events was refused. A broker may also refuse one entry
		// of a request only if the request has several.
		for _, at := range newAnchorLocator(c.run, c.options).atEachDestination() {
			if publishes := at.publishes(); len(publishes) > 1 {
				list = append(list, c.withEveryRefusal(publishes[len(publishes)/2])...)
			}
		}
	case c.run.Name != RunStepwise:
	case c.options.PointFilter != "": // the user may name any request
		for _, e := range c.run.exchanges {
			list = append(list, c.withEveryRefusal(e)...)
		}
	default:
		for _, role := range c.run.programs() {
			requests, _ := c.refusableRequestsOf(role)
			list = append(list, c.withErrorsToOverlook(c.spreadRefusals(requests), requests)...)
		}
	}
	return list
}

func (c refusalChooser) withEveryRefusal(e *history.Exchange) (list []refusedRequest) {
	for _, with := range c.refusalsOf(e) {
		list = append(list, refusedRequest{e, with})
	}
	return list
}

// withErrorsToOverlook adds every error for each write among the requests, if a transaction goes on after an error.
func (c refusalChooser) withErrorsToOverlook(list []refusedRequest, requests history.Exchanges) []refusedRequest {
	if !c.run.traffic.View.Database.ContinuesAfterError {
		return list
	}
	for _, e := range requests {
		for _, r := range c.withEveryRefusal(e) {
			if mayWrite(e) && !slices.Contains(list, r) {
				list = append(list, r)
			}
		}
	}
	return list
}

// writesOfOrder returns the app's writes of the order's row and of its outbox row. If the run does not show the outbox, as for a
// reader of the log, each write may be the event's, and the last few are returned.
func (c refusalChooser) writesOfOrder() history.Exchanges {
	const maxWrites = 4
	requests, _ := c.refusableRequestsOf(faults.App)
	isOfOrder, knowsOutbox := c.run.mayBelongTo(eventpath.Commit), len(c.run.finder().Tables()) > 0
	writes := slices.DeleteFunc(requests, func(e *history.Exchange) bool { return !mayWrite(e) || knowsOutbox && !isOfOrder(e) })
	return writes[max(0, len(writes)-maxWrites):]
}

// refusableRequestsOf returns one request of each kind that a role sends for an order and that a server may refuse. The
// whole sweep adds the first of each write that only some orders cause, such as the insert of a new customer. The second
// result holds those of the requests that are on the path of an event.
func (c refusalChooser) refusableRequestsOf(role faults.Role) (all, onPath history.Exchanges) {
	list, isOnPath := c.run.exchangesOfOneOrderAndPath()
	for _, e := range c.run.exchanges {
		isListed := slices.ContainsFunc(list, func(x *history.Exchange) bool { return x.SeriesOfHop() == e.SeriesOfHop() })
		if !c.options.Quick && !isListed && e.Writes() && c.run.stepOf(e) >= 0 {
			list = append(list, e)
		}
	}
	for _, e := range list {
		switch {
		case e.Program() != role || len(c.refusalsOf(e)) == 0:
		case isOnPath[e]:
			all, onPath = append(all, e), append(onPath, e)
		case len(all) < maxRefusedKinds:
			all = append(all, e)
		}
	}
	return all, onPath
}

// spreadRefusals gives each of a role's requests its likeliest error. Each error that the role has not met then goes
// to the first request that can have it.
func (c refusalChooser) spreadRefusals(requests history.Exchanges) (list []refusedRequest) {
	for _, e := range requests {
		list = append(list, c.withEveryRefusal(e)[0])
	}
	for _, e := range requests {
		for _, r := range c.withEveryRefusal(e) {
			if !slices.ContainsFunc(list, func(met refusedRequest) bool { return met.with == r.with && met.Link.Server == r.Link.Server }) {
				list = append(list, r)
			}
		}
	}
	return list
}

// forQuickPlan chooses the likeliest refusals: at the publisher's first publish and last write, at the app's commit,
// and at the consumer's last write and last commit. An app that sends no COMMIT has its last write refused. So has an
// outbox row in a transaction of its own. A role's other traffic counts only if none of its requests is on the path.
// Of the errors that a role may overlook, the quick plan has those in the order's transaction.
func (c refusalChooser) forQuickPlan() (list []refusedRequest) {
	isOutboxWrite := c.run.exchangesOnPaths(eventpath.Write)
	for _, role := range c.run.programs() {
		requests, onPath := c.refusableRequestsOf(role)
		if len(onPath) > 0 {
			requests = onPath
		}
		requests = eventpath.WithHandlersInFixedOrder(requests)
		publishes := firstPublishToEachDestination(requests)
		commit := requests.Last(func(e *history.Exchange) bool { return e.Kind == label.KindCommit })
		write := requests.Last(mayWrite)
		switch {
		case role == faults.Relay:
			commit = nil
		case role == faults.App && (role == c.run.publisherRole || len(onPath) > 0): // a later commit may be that of an outbox row or of its mark
			commit = requests.First(func(e *history.Exchange) bool { return e.Kind == label.KindCommit })
		}
		if role == faults.App && role != c.run.publisherRole && commit != nil {
			write = nil
		}
		outboxWrite := requests.First(func(e *history.Exchange) bool { return isOutboxWrite[e] })
		for _, e := range slices.Compact(append(publishes, outboxWrite, write, commit)) {
			if e != nil {
				list = append(list, c.withEveryRefusal(e)[0])
			}
		}
		if role == faults.App {
			list = c.withErrorsToOverlook(list, c.writesOfOrder())
		}
	}
	return list
}
