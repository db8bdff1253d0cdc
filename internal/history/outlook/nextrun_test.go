package outlook

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// scheduledInstance makes the events of one instance.
type scheduledInstance string

func (in scheduledInstance) run(n int, changes ...history.RunChange) (events []history.Event) {
	for _, what := range append([]history.RunChange{history.RunBegan}, changes...) {
		events = append(events, history.Event{Run: &history.Run{Instance: string(in), N: n, What: what}})
	}
	return events
}

func (in scheduledInstance) fault(do, what string) []history.Event {
	return []history.Event{{Fault: &history.Fault{Do: do, What: what, On: string(in) + "/broker"}}}
}

// pauseAfter returns how long after the events an hourly relay runs next, in whole seconds and up to two hours.
func (in scheduledInstance) pauseAfter(mayOverlap bool, steps ...[]history.Event) (pause time.Duration) {
	schedule := &history.Schedule{Every: time.Hour, Instances: []string{string(in)}, MayOverlap: mayOverlap}
	start := []history.Event{
		{Trial: &history.Trial{Roles: []string{string(history.RoleOf(string(in)))}, Schedule: schedule}},
		{Process: &history.Process{Instance: string(in), What: history.ProcessStarted}},
	}
	f, now := New(nil), time.Duration(0)
	for _, e := range slices.Concat(start, in.run(1, history.RunSucceeded), slices.Concat(steps...)) {
		now += time.Millisecond
		e.At = now
		f.Observe(&e)
	}
	for pause < 2*time.Hour && !f.IsRunDue(string(in), now+pause) {
		pause += time.Second
	}
	return pause
}

func TestWhenAScheduledRelayRunsNext(t *testing.T) {
	const command, app scheduledInstance = "relay.0", "app.0"
	order := func(name string) []history.Event {
		return []history.Event{{Call: &history.Call{Op: history.OpPlace, Order: name}}, {Answer: &history.Answer{Op: history.OpPlace, Order: name}}}
	}
	failedDuring := func(in scheduledInstance, do string) []history.Event {
		return slices.Concat(order("o1"), in.fault(do, history.FaultFired), in.run(2, history.RunFailed), order("o2"))
	}
	runWith := func(replies ...history.Wire) []history.Event {
		events := command.run(2, history.RunSucceeded)
		for _, w := range replies {
			w.What, w.Link = history.WireReply, string(command)+w.Link
			events = slices.Insert(events, len(events)-1, history.Event{Wire: &w})
		}
		return events
	}
	publish, mark := history.Wire{Link: "/broker", Label: "publish"}, history.Wire{Link: "/postgres", Label: "update outbox", Write: true, Rows: 1}
	for name, c := range map[string]struct{ got, want time.Duration }{
		"no news":                       {command.pauseAfter(true), time.Hour},
		"an order":                      {command.pauseAfter(true, order("o1")), 0},
		"a batch":                       {command.pauseAfter(true, runWith(publish, mark)), 0},
		"an event without a mark":       {command.pauseAfter(true, runWith(history.Wire{Link: "/broker", Label: "publish", Order: "o1"})), 0},
		"only a periodic task":          {command.pauseAfter(true, runWith(publish)), time.Hour},
		"a first attempt in an outage":  {command.pauseAfter(true, command.fault("cut", history.FaultFired), order("o1")), 0},
		"a retry in an outage":          {command.pauseAfter(true, failedDuring(command, "cut")), time.Hour},
		"a retry during a hold":         {command.pauseAfter(true, failedDuring(command, "hold")), 0},
		"a retry after an outage":       {command.pauseAfter(true, failedDuring(command, "cut"), command.fault("cut", history.FaultHealed)), 0},
		"an app that has to reconnect":  {app.pauseAfter(true, failedDuring(app, "cut"), app.fault("cut", history.FaultHealed)), reconnectTime},
		"a step of the time probe":      {command.pauseAfter(true, []history.Event{{Clock: &history.ClockSkip{By: time.Minute, IsUncounted: true}}}), time.Second},
		"a hung run":                    {command.pauseAfter(true, command.run(2), order("o1")), callTime},
		"a hung run that must be alone": {command.pauseAfter(false, command.run(2), order("o1")), 2 * time.Hour},
	} {
		if c.got != c.want {
			t.Errorf("%s: the next run comes after %v, want %v", name, c.got, c.want)
		}
	}
}
