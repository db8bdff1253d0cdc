package route

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// All mails have one type, so a digest that a timer sends could pass for a route's mail. This file tells them apart by their
// subjects.

// envelope is what stays the same when a mail is sent for another request of the same kind.
type envelope struct {
	recipient string
	subject   string
}

var (
	subjectWordPattern = lazyregexp.New(`[\pL\pN]+`)
	freshPrefixPattern = lazyregexp.New(`^.*\d`)
	valuePattern       = lazyregexp.New(`\S*\d\S*`)
)

func (e event) isMail() bool { return e.Destination.isFinal() && !e.Destination.takesCalls() }

func (e event) envelope() envelope {
	return envelope{e.Topic, strings.Join(e.Header["Subject"], " ")}
}

func (v envelope) words() []string { return subjectWordPattern.FindAllString(v.subject, -1) }

// Subjects returns those of the route's mails. Words with a digit are left out, because an id or a code is new in each trial.
func (r *Route) Subjects() (subjects []string) {
	for _, o := range r.Outputs {
		for _, v := range o.envelopes {
			if v.subject != "" {
				subjects = lists.AppendNew(subjects, valuePattern.ReplaceAllString(v.subject, "…"))
			}
		}
	}
	return subjects
}

// hasSubjectOf allows half of the words without a digit to differ, such as a month. A fresh value begins with its order, such as o1.
func (v envelope) hasSubjectOf(known envelope) bool {
	fixed := lists.Keep(known.words(), func(word string) bool { return !strings.ContainsAny(word, "0123456789") })
	shared := lists.Keep(fixed, func(word string) bool {
		return slices.ContainsFunc(v.words(), func(own string) bool { return own == word || freshPrefixPattern.ReplaceAllString(own, "") == word })
	})
	return 2*len(shared) >= len(fixed)
}

// mayBe is false for a mail with another subject, even to the same person.
func (o *Output) mayBe(e event) bool {
	return len(o.envelopes) == 0 || slices.ContainsFunc(o.envelopes, e.envelope().hasSubjectOf)
}

// HasSeveralSubjects reports whether one destination is owed different mails.
func (r *Route) HasSeveralSubjects() bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool { return len(o.envelopes) > 1 })
}

func (v envelope) isLike(known envelope) bool {
	return v.recipient == known.recipient && v.hasSubjectOf(known)
}

// mailsOfTimers returns the mails that come again and again in idle time.
func (p Pass) mailsOfTimers() (found []envelope) {
	mails := lists.Keep(eventsIn(p.Sent...), func(e event) bool { return e.isMail() && e.At > p.idleSince() })
	for _, first := range mails {
		known := first.envelope()
		if slices.ContainsFunc(found, known.isLike) {
			continue
		}
		var times []time.Duration
		for _, e := range lists.Keep(mails, func(e event) bool { return e.Topic == first.Topic && e.envelope().isLike(known) }) {
			times = append(times, e.At)
		}
		if p.recursInIdleTime(times) {
			found = append(found, known)
		}
	}
	return found
}

func (b Background) isMailOfTimer(e event) bool {
	return len(b.timerMails) > 0 && e.isMail() && slices.ContainsFunc(b.timerMails, e.envelope().isLike)
}
