package story

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// orderTrace collects what a history shows about the order that a violation affects.
type orderTrace struct {
	// whole includes what followed the probes.
	whole *history.View
	view  *history.View
	// property is the violated property. For an event or an effect that came in the end, it is the property that would
	// be violated if it had not come, so that it has the same cause whatever the probes showed.
	property string
	// cameInTheEnd is true if the event or the effect was stalled or late.
	cameInTheEnd bool
	outcome      history.Delivery
	order        string
	// state is set if the violation is about the state queries. mistake is what spoiled that state, if it is known.
	state   *history.State
	mistake history.ConsumerMistake
	// handler is the handler that the violation is about, if the target has no broker. The log in ledgers then has only
	// the effects of that handler.
	handler string
	// owingRole is the role that should have published the event, or applied it.
	owingRole faults.Role
	// probedRole is the name of its hop in the probes.
	probedRole faults.Role
	ledgers    ledgers
	exchanges  history.Exchanges
	commits    []history.Transaction
	// faults lists the faults that may have harmed the order. They fired in the order's segment or in a later
	// segment.
	faults []*history.Event
	drain  history.Drain

	orderRequestedAt time.Duration // when the app was asked for the order
	drainEndedAt     time.Duration // when the wait for the outbox ended

	publishes history.Exchanges // the publishes of the order's events
	// acceptedElsewhere has the first publish of the order that each other destination has accepted.
	acceptedElsewhere history.Exchanges
	hop               lastHop
	// orderCommits are all transactions that name the order. orderCommit is the one that added the order's own row.
	orderCommits []history.Transaction
	orderCommit  history.Transaction
}

func newTrace(v *history.View, property string, violation properties.Violation) *orderTrace {
	order := violation.Order
	t := &orderTrace{view: v, property: property, outcome: violation.Outcome, order: order, ledgers: readLedgers(v), faults: faultsAffectingOrder(v, order), drainEndedAt: v.Events[len(v.Events)-1].At}
	if t.handler = handlerOf(v, violation); t.handler != "" {
		t.ledgers.brokerLog = slices.DeleteFunc(slices.Clone(t.ledgers.brokerLog), func(m history.Message) bool { return m.Handler != t.handler })
	}
	missingProperty := properties.NoLostEvent
	if t.probedRole = history.ProducerOf(v.Trial); violation.Consumer != "" {
		t.probedRole, missingProperty = faults.Consumer, properties.AppliedOnce
	}
	if t.state = violation.State; t.state != nil {
		t.probedRole, missingProperty = v.Trial.StateKeeper, properties.AppliedOnce
	}
	t.owingRole = history.HopOf(v.Trial, t.probedRole).Role
	if property == properties.NoStall || property == properties.SurvivesSilentConnections {
		t.property, t.cameInTheEnd = missingProperty, true
	}
	if call := v.Call(order); call != nil {
		t.orderRequestedAt = call.At
	}
	if v.Drain != nil {
		t.drain, t.drainEndedAt = *v.Drain.Drain, v.Drain.At
	}
	t.exchanges, t.commits = v.ExchangesAsSent(), v.Commits()
	for _, x := range t.exchanges {
		if isPublish(x) && x.MentionsOrder(order) {
			t.publishes = append(t.publishes, x)
		}
	}
	t.orderCommits = slices.DeleteFunc(slices.Clone(v.Commits()), func(c history.Transaction) bool { return !c.Names(order) })
	if len(t.orderCommits) > 0 {
		i := slices.IndexFunc(t.orderCommits, func(c history.Transaction) bool {
			if v.ChangesOrder(order) {
				return slices.ContainsFunc(c.Changes(), func(r history.Changed) bool { return v.OperationOf(order).ReadsTable(r.Table) })
			}
			return addsRowTo(c, v.Trial.OrderTable)
		})
		t.orderCommit = t.orderCommits[max(0, i)]
	}
	return t
}

// withoutOtherConsumers returns the trace as one of several consumer programs sees it, so that it is not blamed for what
// another one did. Its stand-in stays, and may be empty.
func (t orderTrace) withoutOtherConsumers(program, standIn faults.Role) *orderTrace {
	standIn = cmp.Or(standIn, program)
	isOther := func(link string) bool {
		return history.IsOfOtherConsumer(link, program) && history.IsOfOtherConsumer(link, standIn)
	}
	isOthers := func(x *history.Exchange) bool { return x.IsOfOtherConsumer(program) && x.IsOfOtherConsumer(standIn) }
	isOthersCommit := func(c history.Transaction) bool { return isOthers(c.CommittedBy) }
	t.exchanges = slices.DeleteFunc(slices.Clone(t.exchanges), isOthers)
	t.commits, t.orderCommits = slices.DeleteFunc(slices.Clone(t.commits), isOthersCommit), slices.DeleteFunc(slices.Clone(t.orderCommits), isOthersCommit)
	t.faults = slices.DeleteFunc(slices.Clone(t.faults), func(e *history.Event) bool { return isOther(e.Fault.On) })
	if isOther(t.drain.Looping) {
		t.drain.Looping = ""
	}
	return &t
}

// faultsAffectingOrder returns the faults that may have harmed the order, starting with the order's segment. The list also
// has the last fault before that segment, because that fault may have left a process broken.
func faultsAffectingOrder(v *history.View, order string) (list []*history.Event) {
	segmentStart, call := 0, v.Call(order)
	for _, e := range v.Events {
		if e.Kind == history.KindSegment && (call == nil || e.Seq < call.Seq) {
			segmentStart = e.Seq
		}
	}
	for _, e := range v.FiredFaults {
		if faults.Kind(e.Fault.Do).Traits().OnlyReorders {
			continue
		}
		if e.Seq < segmentStart {
			list = nil
		}
		list = append(list, e)
	}
	return list
}

// firstFault returns the first of t.faults on a role or on one of its servers, or nil. If kinds are given, only those count.
func (t *orderTrace) firstFault(role faults.Role, kinds ...faults.Kind) *history.Event {
	callsConsumer := role == t.view.Publisher() && t.view.Trial.CallsConsumer() // the consumer is then one of its servers
	for _, e := range t.faults {
		isOnServer := callsConsumer && history.RoleOf(e.Fault.On) == faults.Consumer || e.Fault.InterruptedServer() != ""
		if concernsRole := isOnServer || history.GuestsOf(t.view.Trial).Runs(e.Fault.On, role); concernsRole && (kinds == nil || hasAnyKind(e.Fault, kinds)) {
			return e
		}
	}
	return nil
}

// hasAnyKind takes a delayed stop for a kill too, because it ends a process that does not handle the signal in the same way.
func hasAnyKind(f *history.Fault, kinds []faults.Kind) bool {
	return slices.Contains(kinds, faults.Kind(f.Do)) || slices.Contains(kinds, faults.Kill) && isDelayedStop(f)
}

// waitsOnSilentLink reports whether the role got no reply from a server after its connections to that server went silent.
func (t *orderTrace) waitsOnSilentLink(role faults.Role) bool {
	e := t.firstFault(role, faults.Silence)
	return e != nil && e.Fault.Unaware > 0 && t.exchanges.HaveNoReplySince(e.Fault.On, e.At)
}

// neverRepeatsSilencedRequest reports whether a request got no reply because its connection went silent, and the
// instance never got a reply to such a request again. The instance may have gone on with other work.
func (t *orderTrace) neverRepeatsSilencedRequest() bool {
	e := t.firstFault(t.owingRole, faults.Silence)
	if e == nil || e.Fault.Unaware == 0 {
		return false
	}
	repliedSince := map[label.Label]bool{}
	for _, x := range slices.Backward(t.exchanges) {
		switch {
		case !strings.HasPrefix(x.LinkName, e.Fault.On) || x.OneWay != nil || x.Push != nil:
		case x.ReplyDelivered():
			repliedSince[x.SentLabel()] = repliedSince[x.SentLabel()] || x.Reply.Seq > e.Seq
		case x.Events[len(x.Events)-1].Seq > e.Seq && x.SentAt() < t.secondHalfOfWait() && !repliedSince[x.SentLabel()]:
			return true
		}
	}
	return false
}

// isAboutRollbacks reports whether a request that the app undoes can be a part of the violation.
func (t *orderTrace) isAboutRollbacks() bool {
	return t.property == properties.NoGhostEvent || t.property == properties.EventInTransaction
}

// secondHalfOfWait returns the time at which half of the wait for the outbox had passed.
func (t *orderTrace) secondHalfOfWait() time.Duration { return t.drainEndedAt - t.drain.Time/2 }

// inCrashLoop reports whether a crash loop of the role ended the wait for the outbox.
func (t *orderTrace) inCrashLoop(role faults.Role) bool {
	return history.GuestsOf(t.view.Trial).Runs(t.drain.Looping, role)
}

// pendingCountAt returns the last result of the pending query between the order's commit and the time.
func (t *orderTrace) pendingCountAt(at time.Duration) (count int64, wasRead bool) {
	for _, e := range t.view.Readings(history.LedgerPending) {
		if e.At > t.orderCommit.At && e.At < at && e.Ledger.Pending != nil {
			count, wasRead = *e.Ledger.Pending, true
		}
	}
	return count, wasRead
}

func (t *orderTrace) anyCommit(condition func(history.Transaction) bool) bool {
	return slices.ContainsFunc(t.commits, condition)
}

// otherOrderCommittedEarlier returns another order that committed while this order's transaction was open, and
// whose event is in the broker's log. It returns "" if there is none.
func (t *orderTrace) otherOrderCommittedEarlier() string {
	for _, c := range t.view.Commits() {
		for _, r := range c.Rows {
			meanwhile := c.At > t.orderRequestedAt && c.At < t.orderCommit.At && c.CommittedBy.ArrivedFrom(faults.App)
			if meanwhile && r.Adds() && len(r.Orders) == 1 && r.Orders[0] != t.order && t.ledgers.hasEvent(r.Orders[0]) {
				return r.Orders[0]
			}
		}
	}
	return ""
}

func addsRowTo(c history.Transaction, table string) bool {
	return slices.ContainsFunc(c.Changes(), func(r history.Changed) bool { return r.Adds() && r.Table == table })
}

// consumerOf returns the consumer name that appears in the rows of a consumer's commit. It returns "" if the rows
// contain no such name, or several different names.
func consumerOf(c history.Transaction) (name string) {
	for _, r := range c.Changes() {
		if name != "" && r.Consumer != "" && r.Consumer != name || !c.CommittedBy.ArrivedFrom(faults.Consumer) {
			return ""
		}
		name = cmp.Or(name, r.Consumer)
	}
	return name
}
