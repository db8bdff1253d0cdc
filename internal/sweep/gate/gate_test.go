package gate

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

var (
	cell      = Question{Purpose: ForCell}
	standing  = Question{Purpose: ForCell, System: trial.ReuseSystem}
	impatient = Question{Purpose: ForCell, System: trial.ReuseSystem, MayShortenWaits: func(trial.Overdue) bool { return true }}
	short     = Question{Purpose: ForCell, ExpectsViolation: true}
)

var stepsOverLease = has(history.Event{Clock: &history.ClockSkip{By: time.Minute, MayEndLease: true}})

// movesTimeAfterKillOf gives a history with two relays, in which a probe ends a lease after these instances have been restarted.
func movesTimeAfterKillOf(instances ...string) (list traits) {
	events := []history.Event{startOf("app.0"), startOf("relay.0"), startOf("relay.1"), {Fault: &history.Fault{What: history.FaultFired}}}
	for _, instance := range instances {
		events = append(events, history.Event{Process: &history.Process{Instance: instance, What: history.ProcessKilled}}, startOf(instance))
	}
	move := history.Event{Probe: &history.Probe{Kind: history.ProbeTime, Role: faults.Relay, Columns: []string{"outbox.leased_until"}}}
	for _, e := range append(events, move) {
		list = append(list, has(e))
	}
	return list
}

var restartsConsumer = has(history.Event{Probe: &history.Probe{Kind: history.ProbeRestart, Role: faults.Consumer}})

func startOf(instance string) history.Event {
	return history.Event{Process: &history.Process{Instance: instance, What: history.ProcessStarted}}
}

// rows have the trials, of which the last recurs. They want the reasons to repeat, the verdict, and the trial that counts.
var rows = map[string]struct {
	question Question
	trials   []traits
	want     string
}{
	"a pass":                   {cell, []traits{{skips, locks}}, "pass 0"},
	"a loss with skipped time": {cell, []traits{{skips, loses}}, "fail 0"},
	"a process off the clock":  {cell, []traits{{spoiled, loses}, {}}, "clock-not-followed pass 1"},
	"no overlap":               {cell, []traits{{noOverlap}}, "missed-overlap pass 1"},
	"failing servers":          {cell, []traits{{broken}}, "servers-failed servers-failed unknown 2"},
	"no verdict":               {cell, []traits{{open}}, "inconclusive unknown 1"},
	"no verdict at the limit":  {cell, []traits{{open, has(history.Event{Drain: &history.Drain{AtLimit: true}})}}, "unknown 0"},
	"a forced redelivery":      {Question{}, []traits{{redelivered}, {}}, "short-wait pass 1"},
	"a second chance":          {Question{Purpose: ForReplay}, []traits{{hastened(faults.Cut)}, {noEffect}}, "short-wait fail 1"},
	"a dead consumer's event":  {Question{Purpose: ForReplay}, []traits{{hastened(faults.Kill)}, {noEffect}}, "pass 0"},
	"moved timestamps":         {Question{}, []traits{{moved}, {loses}}, "moved-timestamps fail 1"},
	"a race beside a doubt":    {cell, []traits{{ghost, locks, loses}, {}}, "real-timer fail 0"},

	"a pass after a step over a lease":   {cell, []traits{{stepsOverLease}, {loses}}, "ended-lease fail 1"},
	"a pass that keeps its leases too":   {cell, []traits{{stepsOverLease}, {}}, "ended-lease pass 1"},
	"a loss after a step over a lease":   {cell, []traits{{stepsOverLease, loses}}, "fail 0"},
	"a living holder's moved lease":      {cell, []traits{movesTimeAfterKillOf("app.0"), {loses}}, "ended-lease fail 1"},
	"a living replica's moved lease":     {cell, []traits{movesTimeAfterKillOf("relay.0"), {loses}}, "ended-lease fail 1"},
	"a stall in spite of that move":      {cell, []traits{append(movesTimeAfterKillOf("app.0"), stallsOnSilence), {loses}}, "pass 0"},
	"that move, and another hop's stall": {cell, []traits{append(movesTimeAfterKillOf("app.0"), restartsConsumer, stallsOnSilence), {loses}}, "ended-lease fail 1"},
	"a dead holder's moved lease":        {cell, []traits{movesTimeAfterKillOf("relay.0", "relay.1"), {loses}}, "pass 0"},

	"a known loss":            {short, []traits{{loses, wellKnown}}, "fail 0"},
	"a new loss":              {short, []traits{{loses}}, "short-wait fail 1"},
	"a slow event":            {short, []traits{{loses}, {}}, "short-wait pass 1"},
	"a race in a short trial": {short, []traits{{ghost}, {}}, "short-wait unknown 0"},

	"a consumer that gives up":    {cell, []traits{{declines("o1")}}, "declined declined fail 2"},
	"a decline by chance":         {cell, []traits{{declines("o1")}, {}}, "declined unknown 0"},
	"two declines by chance":      {cell, []traits{{declines("o1")}, {declines("o1")}, {}}, "declined declined unknown 0"},
	"declines of other orders":    {cell, []traits{{declines("o1")}, {declines("o2")}}, "declined unknown 0"},
	"a consumer that may decline": {Question{DeclinesByItself: true}, []traits{{declines("o1")}}, "unknown 0"},
	"a loss beside a decline":     {Question{DeclinesByItself: true}, []traits{{declines("o1"), loses}}, "fail 0"},
	"a known decline":             {short, []traits{{declines("o1"), wellKnown}}, "fail 0"},

	"a pass in a standing system":             {standing, []traits{{}}, "pass 0"},
	"a bug in a standing system":              {standing, []traits{{loses}}, "standing-system fail 1"},
	"a known bug there":                       {standing, []traits{{loses, wellKnown}}, "fail 0"},
	"a remembered request":                    {standing, []traits{{loses}, {}, {loses}}, "standing-system standing-control pass 1"},
	"a race in a standing system":             {standing, []traits{{loses}, {}}, "standing-system standing-control standing-control unknown 0"},
	"a memory that the boot's kill has wiped": {standing, []traits{{loses}, {}, {}, {loses}}, "standing-system standing-control standing-control pass 1"},
	"a cache that hides a bug":                {standing, []traits{{strays}, {loses}}, "stale-app standing-system fail 2"},
	"a broken pooled connection":              {standing, []traits{{strays, missesFault}, {}}, "stale-app pass 1"},
	"a cache outside the app":                 {standing, []traits{{strays}}, "stale-app standing-system pass 2"},
	"a first use that is skipped":             {Question{Purpose: ForCell, System: trial.ReuseSystem, SkipsFirstUse: true}, []traits{{missesFault}, {}}, "unknown 0"},
	"an event for the other worker":           {standing, []traits{{missesFaultOfClerk("deputy")}, {}}, "rival-consumer pass 1"},
	"a worker that never gets its turn":       {standing, []traits{{missesFaultOfClerk("deputy")}}, "rival-consumer rival-consumer rival-consumer inconclusive rival-consumer rival-consumer rival-consumer unknown 7"},
	"a worker that has had its turn":          {standing, []traits{{missesFaultOfClerk("clerk")}, {}}, "inconclusive pass 1"},
	"a first use that gets its boot":          {standing, []traits{{missesFault}, {}}, "inconclusive pass 1"},
	"a cache that skips an event":             {standing, []traits{{strays, loses, wellKnown}, {}}, "stale-app pass 1"},
	"no verdict there":                        {standing, []traits{{open}, {}}, "inconclusive pass 1"},

	"a sighting of a loss":            {impatient, []traits{{givesUpWaits, loses}}, "standing-system fail 1"},
	"a sighting of a known loss":      {impatient, []traits{{givesUpWaits, loses, wellKnown}}, "fail 0"},
	"a sighting before a late repair": {impatient, []traits{{givesUpWaits, loses}, {seemsLost}}, "standing-system pass 1"},
	"a sighting of a race":            {impatient, []traits{{givesUpWaits, loses}, {}}, "standing-system standing-control standing-control unknown 0"},
	"a pass after given up waits":     {impatient, []traits{{givesUpWaits, wellKnown}, {loses}}, "standing-system fail 1"},
	"a boot that gives up its waits":  {Question{Purpose: ForCell, MayShortenWaits: impatient.MayShortenWaits}, []traits{{givesUpWaits, loses}}, "short-wait fail 1"},

	"a race on such a boot":        {Question{Purpose: ForCell, MayShortenWaits: impatient.MayShortenWaits}, []traits{{givesUpWaits, loses}, {}}, "short-wait unknown 0"},
	"a late repair on such a boot": {Question{Purpose: ForCell, MayShortenWaits: impatient.MayShortenWaits}, []traits{{givesUpWaits, loses}, {seemsLost}}, "short-wait pass 1"},
	"a pass of such a boot":        {Question{Purpose: ForCell, MayShortenWaits: impatient.MayShortenWaits}, []traits{{givesUpWaits}, {loses}}, "short-wait fail 1"},

	"a lock that ends":          {cell, []traits{{skips, locks, loses}, {locks}}, "real-timer pass 1"},
	"a lock on the real clock":  {cell, []traits{{locks, loses}, {locks}}, "real-timer pass 1"},
	"a loss beside a lock":      {cell, []traits{{skips, locks, loses}}, "real-timer fail 1"},
	"a confirmed property":      {Question{Confirmed: []string{properties.NoLostEvent}}, []traits{{skips, locks, loses}}, "fail 0"},
	"a stated drain":            {Question{IsDrainStated: true}, []traits{{locks, loses}}, "fail 0"},
	"a ghost beside a lock":     {cell, []traits{{skips, locks, ghost}}, "fail 0"},
	"another role's lock":       {cell, []traits{{skips, key("consumer", nil), loses}}, "fail 0"},
	"a key that stays":          {cell, []traits{{skips, key("relay", new(time.Duration)), loses}}, "fail 0"},
	"a lock of an hour":         {cell, []traits{{skips, key("relay", new(time.Hour)), loses}}, "unknown 0"},
	"a long outage":             {cell, []traits{{skips, longOutage, loses}}, "fail 0"},
	"a lock in a long outage":   {cell, []traits{{skips, locks, longOutage, loses}}, "unknown 0"},
	"a lock in an elapse":       {cell, []traits{{skips, locks, elapses, loses}}, "unknown 0"},
	"a crash loop":              {cell, []traits{{skips, loops, loses}}, "real-timer fail 1"},
	"a crash loop at a lock":    {cell, []traits{{skips, locks, loops, loses}}, "real-timer unknown 1"},
	"a held message":            {cell, []traits{{held(history.Backlog{Unacked: 1}), skips, noEffect}, {}}, "real-timer pass 1"},
	"a timeout that has passed": {cell, []traits{{held(history.Backlog{Unacked: 1}), skipsAt(time.Minute), noEffect}}, "fail 0"},
	"a message without a timer": {cell, []traits{{held(history.Backlog{Unacked: 1, Untimed: true}), skips, noEffect}}, "fail 0"},
	"an acknowledged message":   {cell, []traits{{held(history.Backlog{Unacked: 1}), held(history.Backlog{}), skips, noEffect}}, "fail 0"},
	"an open transaction":       {cell, []traits{{has(history.Event{Ledger: &history.Ledger{Name: history.LedgerLog, Open: true}}), skips, loses}, {}}, "real-timer pass 1"},
}

func inOrder(list ...traits) func(int) traits {
	return func(n int) traits { return list[min(n, len(list)-1)] }
}

func TestDecide(t *testing.T) {
	for name, row := range rows {
		d, trials := play(row.question, inOrder(row.trials...))
		got := ""
		for _, repeat := range trials[1:] {
			got += string(repeat.Reason) + " "
		}
		if got += fmt.Sprint(d.Judgement.Verdict, " ", d.Index); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestEachReasonDecidesARowAlone(t *testing.T) {
	decidesAlone := map[Reason]bool{}
	for _, row := range rows {
		_, trials := play(row.question, inOrder(row.trials...))
		for n := 1; n < len(trials); n++ {
			hasRival := slices.ContainsFunc(rules(), func(r rule) bool {
				_, applies := r.repeat(state{row.question, trials[:n], trials[n-1]})
				return applies && r.reason != trials[n].Reason
			})
			decidesAlone[trials[n].Reason] = decidesAlone[trials[n].Reason] || !hasRival
		}
	}
	for _, r := range rules() {
		if !decidesAlone[r.reason] {
			t.Errorf("%s decides no row alone: add one, or delete the reason", r.reason)
		}
	}
}

func TestAConfirmationWaitsInFullOnTheRealClock(t *testing.T) {
	for want, ttl := range map[time.Duration]*time.Duration{time.Minute: new(30 * time.Second), outlook.LongestRealWait: nil} {
		d, trials := play(short, inOrder(traits{skips, key("relay", ttl), loses}))
		if o := trials[1].Options; o.IsRecheck || !o.RealClock || o.RealTime != (history.RealWait{Role: "relay", For: want}) {
			t.Errorf("got %+v, want a wait of %v", o, want)
		}
		if !slices.Equal(d.Confirmed, []string{properties.NoLostEvent}) {
			t.Errorf("confirmed: %v", d.Confirmed)
		}
	}
}

func TestUnknownSaysWhy(t *testing.T) {
	for name, want := range map[string]string{
		"a lock of an hour": "takes 1h0m0s", "a lock in a long outage": "outage is too long", "a race in a standing system": "may be a race",
		"a decline by chance": "by chance", "a consumer that may decline": "without a fault too",
	} {
		d, _ := play(rows[name].question, inOrder(rows[name].trials...))
		if why := (triage.Trial{Judgement: d.Judgement}).WhyUnknown(); d.Step != SayUnknown || !strings.Contains(why, want) {
			t.Errorf("%s: %s, because %q", name, d.Step, why)
		}
	}
}

func TestOnlyATrialWithoutFaultsShowsThatAConsumerDeclinesByItself(t *testing.T) {
	var calm Trial
	if calm.DeclinesWithoutFault() {
		t.Error("a trial without a decline shows one")
	}
	declines("o1")(&calm)
	hit := calm
	hit.Scenario.Faults = []faults.Fault{{Do: faults.Kill}}
	if !calm.DeclinesWithoutFault() || hit.DeclinesWithoutFault() {
		t.Errorf("got %t without a fault, and %t with one", calm.DeclinesWithoutFault(), hit.DeclinesWithoutFault())
	}
}

// tookShortcut says, without the gate's own code, whether the trial may have caused its violation of the property.
func tookShortcut(t Trial, property string) bool {
	var hasSkip, hasLock, hasProbe, hasLoop bool
	for _, e := range t.History {
		hasSkip, hasLock, hasProbe = hasSkip || e.Clock != nil, hasLock || e.Wire != nil, hasProbe || e.Probe != nil
		hasLoop = hasLoop || e.Drain != nil && e.Drain.Looping != ""
	}
	switch o := t.Options; {
	case t.NeedsRealClock, t.IsFromStandingSystem && (!t.IsWellKnown || t.Stray != trial.NotStrayed), o.IsRecheck && !t.IsWellKnown, o.MoveTimeEarly && hasProbe:
		return true
	case property != properties.NoLostEvent:
		return false
	case hasSkip:
		return hasLock || hasLoop
	}
	return hasLock && (hasLoop || t.Options.RealTime.For < time.Minute)
}

func drawRun(t *rapid.T) (Decision, []Trial) {
	q := Question{
		Purpose: Purpose(rapid.IntRange(0, int(ForIncident)).Draw(t, "purpose")), System: rapid.SampledFrom([]trial.SystemUse{trial.BootAndEnd, trial.ReuseSystem}).Draw(t, "system"),
		ExpectsViolation: rapid.Bool().Draw(t, "expects"), HasLease: rapid.Bool().Draw(t, "lease"),
	}
	return play(q, func(int) traits {
		all := traits{loses, ghost, skips, locks, probed, loops, longOutage, open, spoiled, noOverlap, wellKnown, moved, redelivered, broken, strays}
		return slices.DeleteFunc(all, func(trait) bool { return rapid.IntRange(0, 2).Draw(t, "trait") < 2 })
	})
}

func TestTheGateEndsAndReportsExactlyWhatIsProven(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d, trials := drawRun(t)
		if d.Step == Execute {
			t.Fatalf("the gate goes on after %d trials", len(trials))
		}
		for _, property := range triage.ViolatedProperties(d.Judgement) {
			if tookShortcut(trials[d.Index], property) {
				t.Fatalf("trial %d may have caused its violation of %s", d.Index, property)
			}
		}
		isProven := slices.ContainsFunc(trials, func(t Trial) bool {
			return slices.ContainsFunc(triage.ViolatedProperties(t.Judgement), func(property string) bool { return !tookShortcut(t, property) })
		})
		if isProven != (d.Judgement.Verdict == properties.Fail) {
			t.Fatalf("the verdict is %s; a violation is proven: %t", d.Judgement.Verdict, isProven)
		}
	})
}
