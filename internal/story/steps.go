package story

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// Step is one line of a picture with a lane for each role and server.
type Step struct {
	At time.Duration `json:"at_ns"`
	// Who is an instance. From and To are lanes; they are the same for what happens to the instance itself.
	Who  string `json:"who"`
	From string `json:"from"`
	To   string `json:"to"`
	Text string `json:"text"`
	// Mark is [Fault], [Lost] or empty.
	Mark string `json:"mark,omitempty"`
}

// The marks of a step.
const (
	Fault = "fault"
	Lost  = "lost" // a message that never arrived
)

// Lanes are in the order of an event's way.
func Lanes() []string { return []string{"app", "postgres", "relay", "broker", "consumer"} }

// stepsMost keeps a picture on one screen with its story.
const stepsMost = 14

// unheard ends the text of a step whose answer never reached the client.
const unheard = ", answer lost"

const (
	startedAgain = "was started again"
	takenDown    = "was taken down by the harness, so that orders pile up"
)

// exitsShown is how much of a crash loop a picture has.
const exitsShown = 3

// deed is a step that may be worth telling.
type deed struct {
	Step
	// done says it for a sentence; empty where it left nothing on a server.
	done string
	// own: it is about the violated order.
	own bool
}

// steps are the faults, and of the other deeds those nearest to a fault or to the order, its own first.
func (t *trace) steps() (list []Step) {
	all := slices.CompactFunc(t.deeds(), func(a, b deed) bool { return a.Who == b.Who && a.Text == b.Text })
	anchors := []time.Duration{t.asked}
	for _, e := range t.blows {
		anchors = append(anchors, e.At)
	}
	if len(t.deliveries) > 0 {
		anchors = append(anchors, t.deliveries[len(t.deliveries)-1].at) // what the consumer made of it decides
	}
	distance := func(d deed) time.Duration {
		nearest := t.ended
		for _, at := range anchors {
			nearest = min(nearest, (d.At - at).Abs())
		}
		if !d.own {
			nearest += t.ended
		}
		return nearest
	}
	slices.SortStableFunc(all, func(a, b deed) int { return cmp.Compare(distance(a), distance(b)) })
	for _, d := range all[:min(len(all), stepsMost)] {
		list = append(list, d.Step)
	}
	slices.SortStableFunc(list, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return list
}

// deeds are all that left something on a server, went wrong, or happened to a process, in their order.
func (t *trace) deeds() []deed {
	list, made := t.happenings(), map[*properties.Event]bool{}
	for _, c := range t.commits {
		if made[c.by.First] = true; c.by.Request != nil {
			list = append(list, t.commitDeed(c))
		}
	}
	for _, x := range t.exchanges {
		if d, worth := t.exchangeDeed(x); worth && !made[x.First] {
			list = append(list, d)
		}
	}
	from := t.asked // or from the earlier order on that the first fault met
	for _, e := range t.h {
		if e.Call != nil && t.firstFault != nil && e.At < t.firstFault.At {
			from = min(t.asked, e.At)
		}
	}
	list = slices.DeleteFunc(list, func(d deed) bool {
		aside := history.RoleOf(d.Who) == "consumer" && t.property != properties.AppliedOnce && t.struck("consumer") == nil
		return d.Mark != Fault && (aside || d.At > t.ended || d.At < from && !d.own)
	})
	slices.SortStableFunc(list, func(a, b deed) int { return cmp.Compare(a.At, b.At) })
	return list
}

// happenings are the calls, the faults, and the lives of the processes.
func (t *trace) happenings() (list []deed) {
	started, doomed, exits := map[string]bool{}, map[string]bool{}, map[string]int{}
	for i, e := range t.h {
		add := func(who, text, mark string, own bool) {
			role := history.RoleOf(who)
			list = append(list, deed{Step: Step{e.At, history.InstanceOf(who), role, role, text, mark}, own: own})
		}
		switch {
		case e.Call != nil && (e.Call.Op == "place" || t.property == properties.NoGhostEvent):
			add(e.Call.Instance, fmt.Sprintf("was asked to %s %s", e.Call.Op, e.Call.Order), "", e.Call.Order == t.Order)
		case e.Fault != nil && e.Fault.What == "fired":
			if do := faults.Kind(e.Fault.Do); do == faults.Kill || do == faults.Stop {
				doomed[history.InstanceOf(e.Fault.On)] = true
			}
			if later := planned(e.Fault).Later; later > 0 {
				add(e.Fault.On, "was kept waiting", Fault, true)
				add(e.Fault.On, "was killed", Fault, true)
				list[len(list)-1].At += later
				continue
			}
			add(e.Fault.On, suffered(e.Fault), Fault, true)
		case e.Process != nil && e.Process.What == "killed" && !doomed[e.Process.Instance] && t.segmentFollows(i):
			add(e.Process.Instance, takenDown, "", true)
		case e.Process != nil && exits[e.Process.Instance] == exitsShown:
		case e.Process != nil && e.Process.What == "exited":
			exits[e.Process.Instance]++
			add(e.Process.Instance, "exited", "", true)
		case e.Process != nil && e.Process.What == "started":
			if started[e.Process.Instance] {
				add(e.Process.Instance, startedAgain, "", true)
			}
			started[e.Process.Instance], doomed[e.Process.Instance] = true, false
		}
	}
	return list
}

// segmentFollows reports whether a segment is the next thing to begin from that place of the history on.
func (t *trace) segmentFollows(from int) bool {
	next := slices.IndexFunc(t.h[from:], func(e properties.Event) bool { return e.Kind == properties.KindSegment || e.Call != nil })
	return next >= 0 && t.h[from+next].Kind == properties.KindSegment
}

func (t *trace) commitDeed(c commit) deed {
	var orders []string
	for _, r := range c.Rows {
		orders = append(orders, r.Orders...)
	}
	slices.Sort(orders)
	done := "committed " + c.changes() + of(slices.Compact(orders))
	own := c.Names(t.Order)
	if name := c.consumer(); name != "" {
		done, own = done+" as "+name, name == t.Consumer && (own || len(orders) == 0)
	}
	if c.by.CommitsPrepared() {
		done += " by COMMIT PREPARED" // somebody else may have written it
	}
	d := deed{Step{At: c.At, Who: c.by.Instance(), From: c.by.Role(), To: "postgres", Text: done}, done, own}
	if !c.by.Heard() {
		d.Text += unheard
	}
	return d
}

func of(orders []string) string {
	if len(orders) == 0 {
		return ""
	}
	return " (" + brief(strings.Join(orders, ", ")) + ")"
}

func (t *trace) exchangeDeed(x exchange) (d deed, worth bool) {
	d.Step = Step{At: x.at, Who: x.Instance(), From: x.Role(), To: x.Server()}
	others := t.Consumer != "" && x.sent.Consumer != t.Consumer && slices.Contains(t.trial.Consumers, x.sent.Consumer)
	d.own = slices.Contains(x.orders(), t.Order) && !others || t.acknowledges(x, t.anyones...)
	d.done = t.done(x)
	d.Text, worth = cmp.Or(d.done, "sent "+strconv.Quote(x.sent.Label)), d.done != ""
	if x.sent.Label == "deliver" || x.sent.Label == "xlogdata" || x.sent.What == properties.WirePush {
		d.From, d.To = d.To, d.From
	}
	switch {
	case x.Refused() && strings.HasPrefix(x.Answer.Wire.Error, transactionAborted): // the error before it tells why
		return d, false
	case x.Refused() && t.abortsAnother(x):
		return d, false
	case x.sent.Label == "" || x.sent.Label == "pull", x.Heard() && strings.HasSuffix(x.sent.Label, " group"): // Kafka refuses every first join
		return d, false
	case x.Arrival() == nil:
		d.Text, d.Mark, d.done = "lost "+strconv.Quote(x.sent.Label)+of(x.orders())+" on the way", Lost, ""
	case x.Refused():
		d.Text, d.done = "failed to "+x.sent.Label+of(x.orders())+": "+brief(x.Answer.Wire.Error), ""
	case x.Answer != nil && !x.Heard():
		d.Text += unheard
	default:
		return d, worth
	}
	return d, true
}

// done says what an exchange does when it gets through; empty for one that changes nothing for others.
func (t *trace) done(x exchange) string {
	orders := brief(strings.Join(x.orders(), ", "))
	switch label := x.Label; {
	case orders != "" && label == "publish" && x.sent.Batch != nil:
		return "added " + orders + " to a batch"
	case orders != "" && label == "publish" && x.sent.Transaction != "":
		return "added " + orders + " to a transaction of the broker"
	case label == "tx.commit" && !t.saw(func(y exchange) bool {
		return y.Conn == x.Conn && (y.sent.Label == "publish" || y.sent.Label == "ack") && y.at <= x.at
	}):
		return "committed an empty transaction of the broker"
	case label == "tx.commit":
		return "committed a transaction of the broker"
	case strings.HasPrefix(label, "prepare transaction"):
		return "prepared a transaction"
	case strings.HasPrefix(label, "rollback prepared"):
		return "rolled back a prepared transaction"
	case orders != "" && label == "publish":
		return "published " + orders
	case label == "publish" && x.Answer != nil && !x.Heard():
		return "published a message of no order"
	case orders != "" && label == "xlogdata":
		return "read " + orders + " from its slot"
	case orders != "" && label == "deliver" && len(t.trial.Consumers) > 1 && slices.Contains(t.trial.Consumers, x.sent.Consumer):
		return "received " + orders + " as " + x.sent.Consumer
	case orders != "" && label == "deliver":
		return "received " + orders
	case len(t.trial.Consumers) > 1 && t.acknowledges(x):
		return "acknowledged " + t.Order + " as " + t.Consumer
	case t.acknowledges(x, t.anyones...):
		return "acknowledged " + t.Order
	case label == "select pg_drop_replication_slot()", label == "drop_replication_slot":
		return "dropped a replication slot"
	case label == "nack" && x.Of("consumer"):
		return "rejected a message"
	case label == "start_replication" && len(t.blows) > 0 && x.at > t.blows[0].At:
		return "began to read its slot anew"
	case label == "rollback to":
		return "rolled back to a savepoint"
	case label == "status":
		return "confirmed a position on its slot"
	case history.MakesSlot(label):
		return "made a replication slot"
	case label == "rollback" && (!x.Of("app") && t.undoes(x) || x.Of("app") && t.property == properties.NoGhostEvent):
		return "rolled back"
	case x.addsNothing():
		return "added no row by " + x.sent.Label
	case t.commits == nil && x.Succeeded() && x.Answer.Wire.Ended == "commit" && !strings.HasSuffix(label, " idle"):
		return "committed"
	}
	return ""
}

// abortsAnother reports whether the exchange is an app's that was last asked to roll another order back: it may do that by an error.
func (t *trace) abortsAnother(x exchange) (aborts bool) {
	for _, e := range t.h {
		if e.Call != nil && e.At <= x.at && e.Call.Instance == x.Instance() {
			aborts = e.Call.Op == "abort" && e.Call.Order != t.Order
		}
	}
	return aborts && x.Server() == "postgres"
}

const transactionAborted = "25P02"

// undoes reports whether a rollback ends a transaction that had written or failed: some polls end by one too.
func (t *trace) undoes(rollback exchange) (wrote bool) {
	for _, x := range t.exchanges {
		if x.Conn == rollback.Conn && x.at < rollback.at && x.Answer != nil {
			wrote = x.Answer.Wire.Ended == "" && (wrote || x.Answer.Wire.Write || x.Refused())
		}
	}
	return wrote
}
