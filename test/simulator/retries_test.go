package simulator

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// learn sends the request, and then a second copy.
func (p Payment) learn() (*route.Route, error) {
	b := &bank{Payment: p}
	b.newAttempt().finish()
	l := route.Lesson{Activity: b.seen, Calls: []route.Call{{Token: onlyCall, AnsweredAt: b.now}}, EarlierRows: []outboxrow.Change{accountWith(0)}}
	l.Background = route.LearnBackground(route.Pass{Activity: l.Activity, Requests: []route.PlayedRequest{{Call: l.Calls[0]}}, End: time.Hour})
	b.seen = route.Activity{}
	b.newAttempt().finish()
	l.Again = &b.seen
	r, err := route.Learn(l, manifest.Route{})
	if err != nil {
		return nil, err
	}
	return r, r.LearnResend(l, p.request(), manifest.Route{})
}

// copies is a trial of a [Payment], with the calls, answers and faults of its history.
type copies struct {
	*bank
	name   string
	events []history.Event
}

func (p Payment) newTrial(name string) *copies {
	return &copies{bank: &bank{Payment: p}, name: name, events: []history.Event{{Trial: &history.Trial{}}}}
}

func (c *copies) answer(status int, rival string) {
	token := fmt.Sprint("copy", len(c.events))
	answer := history.Answer{Order: token, Outcome: history.Unknown}
	if status != 0 {
		answer.Status = fmt.Sprint("HTTP ", status)
	}
	if status == http.StatusOK {
		answer.Outcome = history.OK
	}
	c.events = append(c.events, history.Event{Kind: history.KindCall, Call: &history.Call{Order: token, Operation: &history.Operation{Order: onlyCall, Rival: rival}}},
		history.Event{Kind: history.KindAnswer, Answer: &answer})
}

// retryAfterFault lets the sender try again, with growing pauses, until it is served.
func (c *copies) retryAfterFault(status int) *copies {
	c.events = append(c.events, history.Event{Kind: history.KindFault, Fault: &history.Fault{What: history.FaultFired}})
	c.answer(status, "")
	for pause := time.Second; status != http.StatusOK && pause < 2*time.Hour; pause *= 4 {
		c.now += pause
		status = c.newAttempt().finish()
		c.answer(status, "")
	}
	return c
}

// trials returns a second copy after a success, and a kill and a race at each step.
func (p Payment) trials() (all []*copies) {
	again := p.newTrial("sent again")
	again.answer(again.newAttempt().finish(), "")
	if p.Key != "" {
		again.answer(again.newAttempt().finish(), "")
	}
	stepCount := len(again.newAttempt().steps)
	for step := 1; step <= stepCount; step++ {
		killed, raced := p.newTrial(fmt.Sprint("killed after step ", step)), p.newTrial(fmt.Sprint("raced after step ", step))
		killed.newAttempt().run(step)
		if all = append(all, killed.retryAfterFault(0)); p.Key != "" {
			first := raced.newAttempt()
			first.run(step)
			second := raced.newAttempt().finish()
			raced.answer(first.finish(), "second")
			raced.answer(second, "first")
			all = append(all, raced)
		}
	}
	if p.TakesBackAfterError {
		failed := p.newTrial("taken back")
		first := failed.newAttempt()
		first.run(stepCount - 1)
		first.takeBack()
		all = append(all, failed.retryAfterFault(http.StatusInternalServerError))
	}
	return append(all, again)
}

// judge returns what the product finds, and an error unless that is the harm which the trial has done.
func (c *copies) judge(learned *route.Route) (history.ResentBug, error) {
	var calls []footprint.Call
	for _, m := range c.seen.Sent {
		calls = append(calls, route.CallOf(m))
	}
	found, _ := learned.CountCopies(c.seen.Commits, calls)
	found.HasWaited = true
	events := append(c.events, history.Event{Kind: history.KindLedger, Ledger: &history.Ledger{Name: history.LedgerResent, Resent: &found}})
	for i := range events {
		events[i].Seq = i + 1
	}
	bug, isHarmed := history.NewView(events).FindResentBug(), c.credits != 1 && c.Key != ""
	isAllowedWarning := !bug.IsSure && c.Log == "callbacks" && c.Key != "" // a log with an unusual name may as well be an effect
	switch {
	case (len(found.Unkeyed) > 0) != (c.charges > 1 && c.Charge == ChargeWithoutKey):
		return bug, fmt.Errorf("after %d charges, the repeats without a key are %q", c.charges, found.Unkeyed)
	case !isHarmed && bug.Kind != history.NoResentBug && !isAllowedWarning:
		return bug, fmt.Errorf("a false alarm: %+v", bug)
	case isHarmed && (bug.Kind == history.NoResentBug || bug.IsMissing() != (c.credits == 0)):
		return bug, fmt.Errorf("after %d credits, the finding is %+v", c.credits, bug)
	case isHarmed && bug.IsSure != (c.Key == history.SureKey || bug.Kind == history.RetrySkipped):
		return bug, fmt.Errorf("the finding %+v does not fit the key", bug)
	}
	return bug, nil
}

func TestSimulatedRetriesGetNoWrongVerdict(t *testing.T) {
	kindsByGuard := map[Guard][]history.ResentBugKind{}
	setDrawCount(t, *outboxCount)
	rapid.Check(t, func(rt *rapid.T) {
		p := DrawPayment(rt)
		learned, err := p.learn()
		if err != nil || learned.KeyKind() != p.Key || (learned.Resend == nil) != (p.Key == "" && p.Charge == NoCharge) {
			rt.Fatalf("%+v is learned as %+v, with the error %v", p, learned, err)
		}
		if learned.Resend == nil {
			return
		}
		for _, trial := range p.trials() {
			bug, err := trial.judge(learned)
			if err != nil {
				rt.Fatalf("%s: %v\n%+v\n%q", trial.name, err, p, learned.Resend.Lines())
			}
			if bug.IsSure && !slices.Contains(kindsByGuard[p.Guard], bug.Kind) {
				kindsByGuard[p.Guard] = append(kindsByGuard[p.Guard], bug.Kind)
			}
		}
	})
	for guard, want := range map[Guard][]history.ResentBugKind{
		NoGuard: {history.AppliedAfterSuccess, history.AppliedInRace, history.AppliedAfterFault}, UniqueKey: nil, ExpiringClaim: nil,
		CheckedKey: {history.AppliedInRace}, KeyLast: {history.AppliedInRace, history.AppliedAfterFault},
		KeyFirst: {history.RetrySkipped}, LastingClaim: {history.RetryRefused},
	} {
		if got := slices.Sorted(slices.Values(kindsByGuard[guard])); !slices.Equal(got, want) {
			t.Errorf("the guard %s fails as %v, want %v", guard, got, want)
		}
	}
}
