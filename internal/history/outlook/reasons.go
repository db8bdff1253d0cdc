package outlook

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// ReasonName names a reason to wait. Each has one rule, and a test in which it decides.
type ReasonName int

// These constants are the values of [ReasonName]. Their sentences explain them.
const (
	// No time counts while one of these holds.
	Unhealthy ReasonName = iota
	OpenTransaction
	ScheduledRun

	// These make up the budget of a role that owes something.
	Deadlines
	Polls
	OpenRequest
	Backoff
	Silence
	HeldMessage
	DueTime

	// These follow a probe.
	NextRound
	UnseenTimer

	// These apply when nothing is missing.
	RelayResumes
	RelayAtWork
	Duplicate
	Redelivery
	Inbox
	SecondRun
	Poison
	UnfiredFault

	reasonCount
)

// sentence returns the reason in words, in which $ stands for its subject.
func (n ReasonName) sentence() string {
	return [reasonCount]string{
		Unhealthy:       "$",
		OpenTransaction: "an open transaction at the $ may still commit",
		ScheduledRun:    "a run of the scheduled $ has yet to end",
		Deadlines:       "the $ may still deliver in time",
		Polls:           "the $ has not polled often enough",
		OpenRequest:     "a request of the $ is in flight",
		Backoff:         "the $ may be backing off after an outage",
		Silence:         "the $ may still notice that a connection is silent",
		HeldMessage:     "the $ may still deliver an event, or a consumer's lease on it may end",
		DueTime:         "$ has yet to pass",
		NextRound:       "the $ may still react to the probe",
		UnseenTimer:     "a timer of the $ may still end, and the manifest states no drain",
		RelayResumes:    "the $ has not begun or resumed its work",
		RelayAtWork:     "the $ is still at work, or a row is still pending",
		Duplicate:       "the $ may publish an event again",
		Redelivery:      "the $ may still deliver a message to a consumer",
		Inbox:           "a $ with an inbox table handles a duplicate only when it next reads that table",
		SecondRun:       "a handler in the $ may run again for an event that was not marked as handled",
		Poison:          "the $ may still show what it does with a poison event, and with the events behind it",
		UnfiredFault:    "a fault may be set to fire at a later poll of the $",
	}[n]
}

// Reason is something that may still happen.
type Reason struct {
	Name ReasonName
	// Until is when the reason ends at the latest, or [Indefinitely].
	Until   time.Duration
	subject string
}

// Indefinitely is the end of a reason that only a later event can end.
const Indefinitely time.Duration = math.MaxInt64

// String returns a sentence without a full stop.
func (r Reason) String() string { return strings.Replace(r.Name.sentence(), "$", r.subject, 1) }

// Describe joins the reasons into one sentence.
func Describe(list []Reason) string {
	var sentences []string
	for _, reason := range list {
		if sentence := reason.String(); !slices.Contains(sentences, sentence) {
			sentences = append(sentences, sentence)
		}
	}
	return strings.Join(sentences, "; ")
}

// reasons collects the reasons that have not ended by the time now.
type reasons struct {
	now  time.Duration
	list []Reason
}

func (r *reasons) add(name ReasonName, subject string, end time.Duration) {
	if end > r.now {
		r.list = append(r.list, Reason{name, end, subject})
	}
}

func (r *reasons) isEmpty() bool { return len(r.list) == 0 }

// waitRules has the rules that say why a wait goes on. Each rule reads the fold and adds its reasons. The rules in
// missing.go apply while a hop owes something, and those in rest.go while nothing is missing.
type waitRules struct {
	*Fold
	*reasons
}

func (w waitRules) addFor(name ReasonName, role faults.Role, end time.Duration) {
	w.add(name, string(w.ProcessRoleOf(role)), end)
}
