package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const retriesRunOut = "retries-run-out"

func (c pathChecks) retriesRunOutRule() causeRule {
	return causeRule{properties.NoLostEvent, c.stoppedTryingDuringOutage, Cause{retriesRunOut, "The publisher gives up during an outage.",
		"Retry without a limit while the destination is away, with a pause that stops growing. Count only the failures that concern the event itself."}}
}

// stoppedTryingDuringOutage reports whether the publisher tried several times during an outage, and never after it.
func (c pathChecks) stoppedTryingDuringOutage() bool {
	const pausesOfSilence = 4 // a pause that doubles would explain a silence of twice the longest one
	t, tried := c.publisher.trace, c.publisher.attempts()
	outage := t.outageOfDestination()
	if outage == nil || !tried.areSeveral() || c.publisher.skippedPublishAfterOutage() {
		return false
	}
	var longestPause time.Duration
	for i := 1; i < len(tried.times); i++ {
		longestPause = max(longestPause, tried.times[i]-tried.times[i-1])
	}
	last, end := len(tried.times)-1, outage.Healed.At
	// The last failure may be recorded just after the outage.
	return tried.times[last-1] < end && t.drainEndedAt-tried.times[last] > pausesOfSilence*longestPause && !t.hasPublishedSince(end)
}

func (t *orderTrace) hasPublishedSince(at time.Duration) bool {
	return t.publishes.Any(func(x *history.Exchange) bool { return x.SentAt() > at && x.Arrival() != nil })
}

// gaveUpAfterAttempts reports whether more retries might have saved a row that has left the outbox.
func (p publisherChecks) gaveUpAfterAttempts() bool {
	const changesOfOneAttempt = 3 // a claim, a mark and a cleanup
	hasManyChanges := len(p.outboxRowUpdates) > changesOfOneAttempt*(1+p.countRowsOfOtherDestinations())
	hasRetried := len(p.trace.publishes) > 1 || hasManyChanges || p.attempts().areSeveral()
	return hasRetried && !p.skippedPublishAfterOutage()
}

// skippedPublishAfterOutage reports whether the publisher reached the destination again, and then changed the row without a publish.
// Its retries have lasted long enough. A relay does that if it finds the key that its first attempt has set with SET NX.
func (p publisherChecks) skippedPublishAfterOutage() bool {
	const lengthOfAttempt = time.Second // a later change may be a cleanup of the rows that were given up
	outage := p.trace.outageOfDestination()
	if outage == nil || p.trace.hasPublishedSince(outage.Healed.At) {
		return false
	}
	return p.trace.exchanges.Any(func(x *history.Exchange) bool {
		isAnswered := x.IsBetween(p.role, faults.Broker) && x.SentAt() > outage.Healed.At && x.Succeeded()
		return isAnswered && !isPublish(x) && slices.ContainsFunc(p.outboxRowUpdates, func(tx history.Transaction) bool {
			return tx.At > x.SentAt() && tx.At < x.SentAt()+lengthOfAttempt
		})
	})
}

// outageOfDestination returns the first outage between the publisher and the destination that the order has met, or nil.
func (t *orderTrace) outageOfDestination() *history.FaultRecord {
	for _, f := range t.view.Faults {
		if f.Healed == nil || f.Healed.At < t.orderCommit.At || !slices.Contains(t.faults, f.Fired) {
			continue
		}
		isOfDestination := history.GuestsOf(t.view.Trial).IsLinkBetween(f.On, t.view.Publisher(), faults.Broker) || f.Fired.Fault.InterruptedServer() == faults.Broker
		if isOfDestination && parseFault(f.Fired.Fault).HasDowntime() {
			return &f
		}
	}
	return nil
}

// attempts is what a history shows of the attempts to publish one event.
type attempts struct {
	times    []time.Duration
	evidence attemptEvidence
	// furtherRowCount is the number of rows for other destinations, whose updates are among the times.
	furtherRowCount int
}

// attemptEvidence says what each time of [attempts] stands for.
type attemptEvidence int

const (
	oneForEachAttempt attemptEvidence = iota
	lastMayOnlyGiveUp                 // the last update of the row has a statement of its own
	onlyRowUpdates                    // an attempt may update the row more than once
)

func (a attempts) areSeveral() bool {
	const updatesOfOneAttempt = 2 // a claim and a mark
	return len(a.times) > updatesOfOneAttempt*(1+a.furtherRowCount) || len(a.times) > 1 && a.evidence == oneForEachAttempt
}

// describe returns a sentence with the number, or "" unless several attempts can be counted.
func (a attempts) describe() string {
	if !a.areSeveral() || a.furtherRowCount > 0 {
		return ""
	}
	n := len(a.times)
	span := formatSpan(a.times[n-1] - a.times[0])
	switch a.evidence {
	case lastMayOnlyGiveUp:
		return fmt.Sprintf(" It made %d or %d attempts in %s.", n-1, n, span)
	case onlyRowUpdates:
		return fmt.Sprintf(" It updated the event's row %d times in %s.", n, span)
	default:
		return fmt.Sprintf(" It made %d attempts in %s.", n, span)
	}
}

func formatSpan(d time.Duration) string {
	if d < time.Second {
		return "less than a second"
	}
	return formatDuration(d)
}

// attempts counts the event's publishes. While the destination is away no publish is seen, so it then counts by the
// updates of the event's own row.
func (p publisherChecks) attempts() (a attempts) {
	t := p.trace
	outage := t.outageOfDestination()
	if outage == nil || outage.Kind == faults.Refuse {
		for _, x := range t.publishes {
			a.times = append(a.times, x.SentAt())
		}
		return a
	}
	timesByStatement := map[uint32][]time.Duration{}
	var statements []uint32
	for _, tx := range p.outboxRowUpdates {
		if !p.updatesRowOf(t.order, tx) {
			continue
		}
		statement := p.lastOutboxWriteOf(tx)
		a.times, statements = append(a.times, tx.At), append(statements, statement)
		timesByStatement[statement] = append(timesByStatement[statement], tx.At)
	}
	if len(statements) == 0 {
		return a
	}
	likeFirst, isUnclaimed := timesByStatement[statements[0]], p.publishesWithoutClaim()
	// An ORM writes only the columns that change, so attempts may differ. Statements that take turns are steps of one attempt.
	isOneForEach := isUnclaimed && len(slices.Compact(slices.Clone(statements))) == len(timesByStatement)
	switch {
	case len(t.view.Trial.Destinations) > 0: // some of the updates may be for another destination
		a.evidence, a.furtherRowCount = onlyRowUpdates, p.countRowsOfOtherDestinations()
	case isOneForEach && len(timesByStatement[statements[len(statements)-1]]) == 1:
		a.evidence = lastMayOnlyGiveUp
	case isOneForEach:
	case !isUnclaimed && len(a.times) == 2*len(likeFirst): // each claim has its outcome
		a.times = likeFirst
	default:
		a.evidence = onlyRowUpdates
	}
	return a
}

func (p publisherChecks) updatesRowOf(order string, tx history.Transaction) bool {
	return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
		return r.Kind == history.ChangeUpdate && slices.Contains(p.outboxTables, r.Table) && slices.Contains(slices.Concat(r.Orders, r.AddedWith), order)
	})
}

// publishesWithoutClaim reports whether some event was published before any update of its row had committed.
func (p publisherChecks) publishesWithoutClaim() bool {
	whole := p.trace.whole
	return whole.ExchangesAsSent().Any(func(x *history.Exchange) bool {
		return isPublish(x) && whole.Call(x.Message().Order) != nil && !slices.ContainsFunc(whole.Commits(), func(tx history.Transaction) bool {
			return tx.At < x.First.At && p.updatesRowOf(x.Message().Order, tx)
		})
	})
}

// lastOutboxWriteOf returns the digest of the transaction's last statement that wrote to the outbox, or 0.
func (p publisherChecks) lastOutboxWriteOf(tx history.Transaction) uint32 {
	write := p.trace.exchanges.Last(func(x *history.Exchange) bool {
		isBefore := x.Conn == tx.CommittedBy.Conn && x.SentAt() <= tx.At
		return isBefore && x.Writes() && p.usesOutboxTable(x)
	})
	if write == nil {
		return 0
	}
	return write.Answer.Wire.SQL
}
