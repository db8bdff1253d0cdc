// Package story tells a violation as a colleague would: three sentences, the name of its cause, and the few
// steps that led to it. All of it is read off the history, and none of it decides a verdict.
package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// Story is one violation for people.
type Story struct {
	// Sentences say what became of the order, what struck, and how it ended.
	Sentences []string `json:"sentences"`
	// Cause is nil where the history does not tell it for sure.
	Cause   *Cause    `json:"cause,omitempty"`
	Steps   []Step    `json:"steps"`
	Ledgers []Account `json:"ledgers"`
}

// Account is what the ledgers held of one order in the end.
type Account struct {
	Order     string `json:"order"`
	Committed bool   `json:"committed"`
	// Events counts its messages in the broker's log, repeats too, and Effects what each consumer made of them.
	Events  int            `json:"events"`
	Effects map[string]int `json:"effects"`
}

// Tell makes the story of a violation of a property; nil for a history without a beginning.
func Tell(h []properties.Event, property string, v properties.Violation) *Story {
	if len(h) == 0 || h[0].Trial == nil {
		return nil
	}
	t := newTrace(h, property, v)
	sentences := slices.DeleteFunc([]string{t.beginning(), t.blow(), t.end()}, func(s string) bool { return s == "" })
	return &Story{Sentences: sentences, Cause: t.cause(), Steps: t.steps(), Ledgers: t.accounts()}
}

// beginning tells what became of the order.
func (t *trace) beginning() string {
	switch {
	case t.Order == "":
		return ""
	case t.property == properties.NoGhostEvent && t.rowWithoutOrder():
		return fmt.Sprintf("%s was never committed, but %s committed %s for it at %s.", t.Order, t.named[0].by.Instance(), t.named[0].changes(), since(t.named[0].At))
	case !t.committed[t.Order] && t.refusal != "":
		return fmt.Sprintf("%s was never committed (the app's answer: %s).", t.Order, t.refusal)
	case !t.committed[t.Order]:
		return t.Order + " was never committed."
	case len(t.named) > 0:
		return fmt.Sprintf("%s was committed at %s (%s).", t.Order, since(t.placed.At), t.placed.changes())
	}
	return t.Order + " was committed."
}

// blow tells of the first fault that met the order, and what the struck instance had done last.
func (t *trace) blow() string {
	if len(t.blows) == 0 {
		text := "Nothing crashed and no connection broke"
		happened := t.happenings()
		if i := slices.IndexFunc(happened, func(d deed) bool { return d.Text == startedAgain || d.Text == takenDown }); i >= 0 {
			text = "No fault struck, but " + happened[i].Who + " " + happened[i].Text
		}
		if other := t.overtaker(); other != "" {
			text += fmt.Sprintf("; %s committed while the transaction of %s was open", other, t.Order)
		}
		if len(t.trial.Faults) > 0 && t.firstFault == nil {
			text += "; the planned fault never struck, so a timeout or a race of the target's own is enough"
		}
		return text + "."
	}
	first := t.blows[0]
	who, last := history.InstanceOf(first.Fault.On), ""
	for _, d := range t.deeds() {
		if d.Who == who && d.done != "" && d.At <= first.At {
			if last = d.done; strings.HasSuffix(d.Text, unheard) && first.Fault.Do != string(faults.Kill) {
				last += " and before it heard so"
			}
		}
	}
	text := fmt.Sprintf("At %s %s %s", since(first.At), who, suffered(first.Fault))
	if t.committed[t.Order] && first.At < t.placed.At {
		text = "Before that, a" + text[1:]
	}
	if last != "" {
		text += ", after it had " + last
	}
	if len(t.blows) > 1 {
		next := t.blows[len(t.blows)-1]
		text += fmt.Sprintf("; at %s %s %s", since(next.At), history.InstanceOf(next.Fault.On), suffered(next.Fault))
	}
	if e := t.firstFault; e.At < min(first.At, t.asked) {
		text += fmt.Sprintf("; earlier, at %s, %s %s", since(e.At), history.InstanceOf(e.Fault.On), suffered(e.Fault))
	}
	return text + "."
}

// suffered says what a fault did to its instance.
func suffered(f *properties.Fault) string {
	server := map[string]string{"postgres": "Postgres", "broker": "the broker", "": "its servers"}[history.ServerOf(f.On)]
	switch faults.Kind(f.Do) {
	case faults.Kill:
		switch p := planned(f); {
		case p.Later > 0:
			return fmt.Sprintf("was kept waiting, and killed %v later", p.Later)
		case p.Then.Restart == faults.BackendsLinger:
			return "was killed (Postgres kept its sessions and locks for a while)"
		}
		return "was killed"
	case faults.Cut:
		if long := planned(f).For; long > 0 {
			server += " for " + long.String()
		}
		return "was cut off from " + server
	case faults.Silence:
		return "had its connections to " + server + " fall silent"
	case faults.Pause:
		return "was paused"
	case faults.Stop:
		return "was told to stop"
	}
	return "was kept waiting for " + server
}

// planned is the fault as the scenario has it.
func planned(f *properties.Fault) faults.Fault {
	p, _ := faults.ParseFault(f.Text) // a text of another release tells nothing
	return p
}

// end tells what is wrong for good.
func (t *trace) end() string {
	switch {
	case t.loops() && t.Consumer == "":
		return fmt.Sprintf("From then on %s exited after every start, and %s's event never came.", t.drain.Looping, t.Order)
	case t.loops():
		return fmt.Sprintf("From then on %s exited after every start, and %s.", t.drain.Looping, t.Summary)
	case t.property == properties.NoLostEvent && t.takenForRepeat():
		return fmt.Sprintf("%s's event was published, and the broker dropped it as a repeat of another.", t.Order)
	case t.property == properties.NoLostEvent && (t.account(t.Order).Events == 0 || t.drain.Basis != properties.BasisComplete):
		text := t.Order + "'s event never came"
		if t.account(t.Order).Events > 0 {
			text = "Not all of " + t.Order + "'s events came"
		}
		text += fmt.Sprintf(", in %v with everything up", t.drain.Time.Round(100*time.Millisecond))
		if t.drain.Polls > 1 && !t.streams() {
			text += fmt.Sprintf(" and %d polls that found nothing new", t.drain.Polls)
		}
		if t.drained() {
			text += "; nothing is pending"
		} else if t.pending != nil {
			text += fmt.Sprintf("; pending is still %d", *t.pending)
		}
		return text + "."
	case t.property == properties.NoGhostEvent:
		return t.Order + "'s event is in the broker's log all the same."
	case t.property == properties.AppliedOnce && t.Consumer != "" && len(t.deliveries) > 0:
		applied := "has no effect of it"
		if t.effects() > 0 {
			applied = "applied it " + times(t.effects())
		}
		return fmt.Sprintf("The consumer %s was given the event %s and %s.", t.Consumer, times(len(t.deliveries)), applied)
	}
	return "In the end " + t.Summary + "."
}

func times(n int) string {
	return cmp.Or(map[int]string{1: "once", 2: "twice"}[n], fmt.Sprintf("%d times", n))
}

func since(at time.Duration) string { return fmt.Sprintf("+%d ms", at.Milliseconds()) }

// accountsMost bounds the orders whose ledgers are told: those around the violated one.
const accountsMost = 8

func (t *trace) accounts() (list []Account) {
	orders := slices.Concat(t.trial.Orders, t.trial.Aborts)
	from := max(0, min(slices.Index(orders, t.Order)-accountsMost/2, len(orders)-accountsMost))
	for _, order := range orders[from:min(len(orders), from+accountsMost)] {
		list = append(list, t.account(order))
	}
	return list
}

func (t *trace) account(order string) Account {
	a := Account{Order: order, Committed: t.committed[order], Effects: map[string]int{}}
	ids := map[string]bool{}
	for _, m := range t.log {
		if m.Order == order {
			a.Events++
			ids[m.EventID] = true
		}
	}
	for _, consumer := range t.trial.Consumers {
		a.Effects[consumer] = 0
	}
	for _, e := range t.applied {
		if ids[e.EventID] {
			a.Effects[e.Consumer] += e.Count
		}
	}
	return a
}
