package story

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func (t *trace) streams() bool {
	return t.saw(func(x exchange) bool {
		return x.sent.Label == "xlogdata" || x.Answer != nil && x.Answer.Wire.Slot != "" || history.MakesSlot(x.sent.Label)
	})
}

// orderAlone: a fault met the app, the order's row is all that it committed, nobody reads that row,
// no prepared transaction may have had the event, and no insert of the app's came to nothing.
func (t *trace) orderAlone() bool {
	table := t.trial.OrderTable
	return t.struck("app") != nil && len(t.named) == 1 && t.placed.changes() == "insert "+table && !t.streams() &&
		!t.saw(func(x exchange) bool {
			return x.sent.Label == "select "+table || x.sent.Label == "update "+table || x.sent.Label == "prepare transaction" ||
				x.Of("app") && x.at > t.asked && x.at < t.placed.At && x.addsNothing()
		})
}

// rowLeftOut: the order's transaction added no row to a table that the relay reads, as another order's did.
func (t *trace) rowLeftOut() bool {
	return len(t.named) == 1 && t.placed.changes() == "insert "+t.trial.OrderTable && slices.ContainsFunc(t.commits, func(c commit) bool {
		return c.by.Of("app") && c.addsTo(t.trial.OrderTable) && slices.ContainsFunc(c.Rows, func(r history.Changed) bool {
			return r.Adds() && r.Table != t.trial.OrderTable && t.saw(func(x exchange) bool { return x.Of("relay") && strings.HasSuffix(x.sent.Label, " "+r.Table) })
		})
	})
}

// touches are the publisher's commits that changed the order's row in a table that its transaction had added to.
// The log names no order in a deleted row: that one counts where it is the only candidate or nothing is left.
func (t *trace) touches() (list []commit) {
	for _, c := range t.commits {
		if c.At > t.placed.At && c.by.Of(t.publisher) && slices.ContainsFunc(c.rows(), func(r history.Changed) bool {
			own := slices.Contains(r.Orders, t.Order) || r.Kind == "delete" && r.Orders == nil && (len(t.committed) == 1 || t.drained())
			return own && !r.Adds() && t.placed.addsTo(r.Table)
		}) {
			list = append(list, c)
		}
	}
	return list
}

func (t *trace) drained() bool { return t.pending != nil && *t.pending == 0 }

// marked: a fault met the publisher, and it took the row off the outbox.
func (t *trace) marked() bool {
	touches := t.touches()
	return len(touches) > 0 && t.struck(t.publisher) != nil && (t.drained() || strings.Contains(touches[len(touches)-1].changes(), "delete "))
}

// markedFirst: it was done with the row before the fault, and before any publish.
func (t *trace) markedFirst() bool {
	if !t.marked() {
		return false
	}
	touches := t.touches()
	at := touches[len(touches)-1].At
	return at <= t.blows[0].At && (len(t.publishes) == 0 || at < t.publishes[0].First.At)
}

// markedUnanswered: a publish was tried, or the fault may have kept one in the client. Where Postgres
// failed before any publish, the row may have gone by a torn transaction. What takes a dead relay's
// row away without a publish is a clean-up, and no mark.
func (t *trace) markedUnanswered() bool {
	if !t.marked() {
		return false
	}
	if kill, touches := t.struck(t.publisher, faults.Kill), t.touches(); kill != nil {
		dead := kill.At + planned(kill.Fault).Later
		if last := touches[len(touches)-1]; last.by.Request.At > dead && !slices.ContainsFunc(t.publishes, func(x exchange) bool { return x.at > dead }) {
			return false
		}
	}
	return len(t.publishes) > 0 || history.ServerOf(t.struck(t.publisher).Fault.On) != "postgres"
}

// markedUncommitted: the broker had taken the event into a transaction, and the mark came before the fault.
func (t *trace) markedUncommitted() bool {
	touches := t.touches()
	return t.marked() && touches[len(touches)-1].At <= t.blows[0].At &&
		slices.ContainsFunc(t.publishes, func(x exchange) bool { return x.Succeeded() && x.sent.Transaction != "" })
}

// claimed: the row was changed once before a kill or a cut and is still pending, while polls find nothing.
// A relay that has not reached the broker since its cut may still have the row at hand.
func (t *trace) claimed() bool {
	touches, blow := t.touches(), t.struck(t.publisher, faults.Kill, faults.Cut)
	return len(touches) == 1 && blow != nil && touches[0].At <= blow.At && t.pending != nil && *t.pending > 0 && t.drain.Polls > 0 &&
		(history.ServerOf(blow.Fault.On) != "broker" || !t.quiet(blow.Fault.On, blow.At))
}

func (t *trace) passedOver() bool {
	return len(t.blows) == 0 && t.overtaker() != "" && len(t.placed.rows()) > 1 && len(t.touches())+len(t.publishes) == 0 && !t.streams() &&
		(t.drain.Polls > 0 || t.saw(func(x exchange) bool {
			return x.Of(t.publisher) && x.at > t.placed.At && x.Heard() && strings.HasPrefix(x.sent.Label, "select ")
		}))
}

// confirmed: the relay had the order from its slot, and confirmed a position behind the beginning of its commit.
func (t *trace) confirmed() bool {
	i := slices.IndexFunc(t.exchanges, func(x exchange) bool {
		return x.sent.Label == "xlogdata" && x.Arrival() != nil && slices.Contains(x.sent.Orders, t.Order)
	})
	if i < 0 || t.struck(t.publisher) == nil || len(t.touches()) > 0 || t.slotTooLate() {
		return false
	}
	begins := cmp.Or(t.exchanges[i].sent.Position, t.placed.Position-1) // a plugin may not tell
	return t.saw(func(x exchange) bool {
		return x.sent.Label == "status" && x.Arrival() != nil && x.sent.Position > begins
	})
}

// readsBehind: the relay has come to read a slot that it made too late. Until then it may be busy with what was there before.
func (t *trace) readsBehind() bool {
	return t.slotTooLate() && t.saw(func(x exchange) bool {
		return x.sent.Label == "start_replication" && x.at > t.placed.At && x.Succeeded()
	})
}

func (t *trace) slotTooLate() bool {
	return t.saw(func(x exchange) bool {
		return history.MakesSlot(x.sent.Label) && x.Succeeded() && x.at > t.placed.At && !strings.HasSuffix(x.Label, " idle")
	})
}

// waitsForEver: since its connections fell silent the role has got nothing through to that server.
func (t *trace) waitsForEver(role string) bool {
	e := t.struck(role, faults.Silence)
	return e != nil && e.Fault.Unaware > 0 && t.quiet(e.Fault.On, e.At)
}

// takenForRepeat: the broker answered a publish of the order with the place of a message that the log has of another.
// The rule of lost events asks another question under this name, whether the broker is to blame: it also counts a message
// that is no event or is of the same order, and trusts no place after a crash of the broker.
func (t *trace) takenForRepeat() bool {
	return slices.ContainsFunc(t.publishes, func(x exchange) bool {
		return x.Succeeded() && slices.ContainsFunc(t.log, func(m properties.Message) bool {
			answer := x.Answer.Wire
			return m.Order != t.Order && (answer.Stored != "" && m.Stored == answer.Stored || answer.Position != 0 && m.Position == answer.Position)
		})
	})
}

// loops: the role that owes what is missing has ended the wait by its crash loop.
func (t *trace) loops() bool {
	role := history.RoleOf(t.drain.Looping)
	return t.property == properties.NoLostEvent && role == t.publisher || t.Consumer != "" && t.effects() == 0 && role == "consumer"
}

func (t *trace) neverLooks() bool {
	e := t.struck("relay", faults.Cut)
	return e != nil && !t.streams() && t.quiet("relay.", t.ended-t.drain.Time/2)
}

// quiet reports whether nothing was answered on the links of that beginning from a time on.
func (t *trace) quiet(link string, from time.Duration) bool {
	return !t.saw(func(x exchange) bool { return strings.HasPrefix(x.Link, link) && x.at > from && x.Heard() })
}

// rowWithoutOrder: the app committed a row for the order before its event went out.
func (t *trace) rowWithoutOrder() bool {
	return len(t.named) > 0 && t.named[0].by.Of("app") && len(t.publishes) > 0 && t.named[0].At < t.publishes[0].at
}

func (t *trace) sentByApp() bool {
	return len(t.publishes) > 0 && t.publishes[0].Of("app") && !slices.ContainsFunc(t.commits, func(c commit) bool {
		return c.by.Of("app") && c.At > t.asked && c.At < t.publishes[0].at
	})
}

// writtenTwice: the app never heard of the order's commit, and added to one of that commit's tables again.
func (t *trace) writtenTwice() bool {
	return t.Consumer == "" && !t.placed.by.Heard() && t.struck("app") != nil && slices.ContainsFunc(t.named, func(c commit) bool {
		return c.At > t.placed.At && c.by.Of("app") && slices.ContainsFunc(c.Rows, func(r history.Changed) bool { return r.Adds() && t.placed.addsTo(r.Table) })
	})
}

// sentOutOfTurn: an earlier order of the customer had committed, and its event went out for the first time after this one's.
func (t *trace) sentOutOfTurn() bool {
	customers := map[string]string{}
	for _, e := range t.h {
		if e.Call != nil {
			customers[e.Call.Order] = e.Call.Customer
		}
	}
	return len(t.publishes) > 0 && slices.ContainsFunc(t.trial.Orders, func(other string) bool {
		sent := slices.IndexFunc(t.exchanges, func(x exchange) bool { return x.sent.Label == "publish" && slices.Contains(x.orders(), other) })
		return customers[other] == customers[t.Order] && sent >= 0 && t.exchanges[sent].at > t.publishes[0].at &&
			slices.ContainsFunc(t.commits, func(c commit) bool { return c.Names(other) && c.At < t.placed.At })
	})
}

// newID: the log has the order's one row under two ids.
func (t *trace) newID() bool {
	ids := map[string]bool{}
	for _, m := range t.log {
		if m.Order == t.Order {
			ids[m.EventID] = true
		}
	}
	return t.Consumer == "" && t.trial.Baseline != nil && len(ids) > max(1, t.trial.Baseline.Events[t.Order]) && t.struck(t.publisher) != nil
}

// repeated: the event came again, and the consumer then committed something for the order, as far as its rows name one.
// A consumer that applies from a table of its own may have done so twice before.
func (t *trace) repeated() bool {
	if t.effects() < 2 || len(t.deliveries) < 2 {
		return false
	}
	var before, after int
	for _, c := range t.named {
		if name := c.consumer(); !c.by.Of("consumer") || name != "" && name != t.Consumer {
			continue
		}
		if c.At > t.deliveries[1].at {
			after++
		} else {
			before++
		}
	}
	return after > 0 || before == 0
}

// recordDeleted: between the deliveries the consumer added to a table and then deleted from it.
func (t *trace) recordDeleted() bool {
	added := map[string]bool{}
	return t.repeated() && slices.ContainsFunc(t.commits, func(c commit) bool {
		return c.by.Of("consumer") && c.At > t.deliveries[0].at && c.At < t.deliveries[len(t.deliveries)-1].at &&
			slices.ContainsFunc(c.rows(), func(r history.Changed) bool {
				added[r.Table] = added[r.Table] || r.Adds()
				return added[r.Table] && r.Kind == "delete"
			})
	})
}

// givenAway: the consumer acknowledged the event without an effect, and does not apply from a table of its own.
func (t *trace) givenAway() bool {
	return t.effects() == 0 && (t.trial.Baseline == nil || t.trial.Baseline.Later == 0) && t.saw(func(x exchange) bool { return t.acknowledges(x) && x.Arrival() != nil })
}

// tookForRepeat: after the last delivery an insert of the consumer's met its like.
func (t *trace) tookForRepeat() bool {
	return t.saw(func(x exchange) bool {
		met := x.addsNothing() || strings.HasPrefix(x.sent.Label, "insert ") && x.Refused() && strings.Contains(x.Answer.Wire.Error, uniqueViolation)
		return t.followsDelivery(x) && met
	})
}

// followsDelivery reports whether a consumer said that to Postgres after the last delivery.
func (t *trace) followsDelivery(x exchange) bool {
	return x.Of("consumer") && x.Server() == "postgres" && x.at > t.deliveries[len(t.deliveries)-1].at
}

const uniqueViolation = "23505"

func (t *trace) recordShared() bool {
	return t.givenAway() && len(t.deliveries) == 1 && t.struck("consumer") == nil && t.tookForRepeat() &&
		slices.ContainsFunc(t.applied, func(e properties.Effect) bool { return e.EventID == t.EventID && e.Count > 0 })
}

// recordedFirst: between the first delivery and the fault the consumer committed one row, which names no order.
func (t *trace) recordedFirst() bool {
	e := t.struck("consumer")
	return e != nil && t.givenAway() && t.tookForRepeat() && slices.ContainsFunc(t.commits, func(c commit) bool {
		return c.by.Of("consumer") && c.At > t.deliveries[0].at && c.At <= e.At && len(c.Rows) == 0 && len(c.Others) == 1
	})
}

// ackedFirst: the only delivery was acknowledged, or the last one after Postgres had refused the consumer.
func (t *trace) ackedFirst() bool {
	return t.struck("consumer") != nil && t.givenAway() && len(t.deliveries) > 0 && !t.tookForRepeat() &&
		(len(t.deliveries) == 1 || t.saw(func(x exchange) bool { return t.followsDelivery(x) && x.Refused() }))
}
