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

// trace is what a history shows of one violation.
type trace struct {
	properties.Violation
	property string
	h        []properties.Event
	trial    *properties.Trial
	// publisher is the role that publishes.
	publisher string

	asked   time.Duration      // when the order was asked for
	refusal string             // the app's own words, where the order failed
	blows   []properties.Event // the faults that struck from the order's segment on, but for holds
	drain   properties.Drain
	ended   time.Duration // the wait for the outbox
	// firstFault is the first that struck, of any kind and segment; nil if none did.
	firstFault *properties.Event

	committed map[string]bool
	log       []properties.Message
	applied   []properties.Effect
	pending   *int64

	exchanges             []exchange
	publishes, deliveries []exchange // of the order; the latter to the violation's consumer
	anyones               []exchange // deliveries that may have gone to that consumer
	commits, named        []commit   // all, and those that name the order
	placed                commit     // the one with the order's own row
}

// exchange has its message at hand, and the time at which that was sent.
type exchange struct {
	history.Exchange
	sent *properties.Wire
	at   time.Duration
}

func (x exchange) orders() (list []string) {
	for _, c := range x.sent.Carried() {
		if c.Order != "" {
			list = append(list, c.Order)
		}
	}
	return slices.Compact(append(list, x.sent.Orders...))
}

func (x exchange) addsNothing() bool {
	return strings.HasPrefix(x.Label, "insert ") && strings.HasSuffix(x.Label, " idle")
}

// commit is a transaction of the server's log, and the exchange that made it.
type commit struct {
	history.Commit
	by history.Exchange
}

func (c commit) rows() []history.Changed { return slices.Concat(c.Rows, c.Others) }

func (c commit) changes() string { return history.ChangesOf(c.Commit) }

// consumer is the one for which a consumer's process made the commit; empty where its rows name none, or several.
func (c commit) consumer() (name string) {
	for _, r := range c.rows() {
		if name != "" && r.Consumer != "" && r.Consumer != name || !c.by.Of("consumer") {
			return ""
		}
		name = cmp.Or(name, r.Consumer)
	}
	return name
}

func (c commit) addsTo(table string) bool {
	return slices.ContainsFunc(c.rows(), func(r history.Changed) bool { return r.Adds() && r.Table == table })
}

func newTrace(h []properties.Event, property string, v properties.Violation) *trace {
	t := &trace{Violation: v, property: property, h: h, trial: h[0].Trial, publisher: "app", committed: map[string]bool{}, ended: h[len(h)-1].At}
	if slices.Contains(t.trial.Roles, "relay") {
		t.publisher = "relay"
	}
	for _, e := range h {
		t.see(e)
	}
	for _, one := range history.ExchangesAsSent(h) {
		x := exchange{one, one.Sent().Wire, one.Sent().At}
		if x.sent.Label == "get" && x.Heard() && len(x.Reply.Wire.Carried()) > 0 { // a delivery that was asked for
			given := *x.Reply.Wire
			given.Label, x.Label, x.sent = "deliver", "deliver", &given
		}
		t.exchanges = append(t.exchanges, x)
		switch {
		case !slices.Contains(x.orders(), t.Order):
		case x.sent.Label == "publish":
			t.publishes = append(t.publishes, x)
		case x.sent.Label == "deliver" && x.Arrival() != nil && x.sent.EventID == t.EventID:
			if t.judges(x.sent.Consumer) && x.Of("consumer") {
				t.deliveries = append(t.deliveries, x)
			} else if t.Consumer != "" && !slices.Contains(t.trial.Consumers, x.sent.Consumer) {
				t.anyones = append(t.anyones, x)
			}
		}
	}
	commits := history.Commits(h)
	for i, by := range history.CommittedBy(h, commits) {
		c := commit{commits[i], by}
		if t.commits = append(t.commits, c); c.Names(t.Order) {
			t.named = append(t.named, c)
		}
	}
	if len(t.named) > 0 {
		t.placed = t.named[max(0, slices.IndexFunc(t.named, func(c commit) bool { return c.addsTo(t.trial.OrderTable) }))]
	}
	return t
}

func (t *trace) see(e properties.Event) {
	if t.firstFault == nil && e.Fault != nil && e.Fault.What == "fired" {
		t.firstFault = &e
	}
	switch {
	case e.Call != nil && e.Call.Order == t.Order:
		t.asked = e.At
	case e.Answer != nil && e.Answer.Order == t.Order && e.Answer.Outcome == properties.Failed:
		t.refusal = brief(e.Answer.Error)
	case e.Kind == properties.KindSegment && t.asked == 0:
		t.blows = t.blows[max(0, len(t.blows)-1):] // the last one before may have left its role broken
	case e.Fault != nil && e.Fault.What == "fired" && e.Fault.Do != string(faults.Hold):
		t.blows = append(t.blows, e)
	case e.Drain != nil:
		t.drain, t.ended = *e.Drain, e.At
	case e.Ledger == nil:
	case e.Ledger.Name == properties.LedgerLog:
		t.log = e.Ledger.Log
	case e.Ledger.Name == properties.LedgerApplied:
		t.applied = e.Ledger.Applied
	case e.Ledger.Name == properties.LedgerPending:
		t.pending = e.Ledger.Pending
	default:
		for _, row := range e.Ledger.Committed {
			t.committed[row.Order] = true
		}
	}
}

// brief is the beginning of what a target or a server said.
func brief(text string) string {
	const most = 120
	text, _, _ = strings.Cut(text, "\n")
	if len(text) > most {
		return strings.ToValidUTF8(text[:most], "") + "..."
	}
	return text
}

// effects is how often the violation's consumer applied its event.
func (t *trace) effects() int { return history.Effects(t.applied, t.EventID, t.Consumer) }

// overtaker is an order that committed while the violated one was under way, and whose event is out.
func (t *trace) overtaker() string {
	for _, c := range t.commits {
		for _, r := range c.Rows {
			if c.At > t.asked && c.At < t.placed.At && c.by.Of("app") && r.Adds() && len(r.Orders) == 1 && r.Orders[0] != t.Order && t.account(r.Orders[0]).Events > 0 {
				return r.Orders[0]
			}
		}
	}
	return ""
}

// acknowledges reports whether the exchange is a word on a delivery to the violation's consumer, or on one of the others.
// Kafka's clients commit on another connection than they fetch on, and name their group only there.
func (t *trace) acknowledges(x exchange, others ...exchange) bool {
	return x.sent.Label == "ack" && slices.ContainsFunc(slices.Concat(t.deliveries, others), func(d exchange) bool {
		tagged := d.sent.Tag != 0 && x.sent.Tag == d.sent.Tag && (x.Conn == d.Conn || d.sent.Consumer == "" && t.judges(x.sent.Consumer))
		return x.at > d.at && (tagged || d.sent.Position != 0 && x.sent.Position == d.sent.Position && x.sent.Consumer == d.sent.Consumer)
	})
}

// judges reports whether a broker's name is that of the violation's consumer, who may have another in the manifest.
func (t *trace) judges(name string) bool {
	return name == t.Consumer || slices.Equal(t.trial.Consumers, []string{t.Consumer})
}

func (t *trace) saw(such func(exchange) bool) bool { return slices.ContainsFunc(t.exchanges, such) }

// struck is the first fault on a role, of one of the kinds if any are given; nil if there was none.
func (t *trace) struck(role string, kinds ...faults.Kind) *properties.Event {
	for _, e := range t.blows {
		if history.RoleOf(e.Fault.On) == role && (kinds == nil || slices.Contains(kinds, faults.Kind(e.Fault.Do))) {
			return &e
		}
	}
	return nil
}
