package route

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// All mails have one type, so a digest that a timer sends could pass for a route's mail. This file tells them apart by their
// recipients and their subjects.

// envelope is what stays the same when a mail is sent for another request of the same kind.
type envelope struct {
	recipient string
	// words are those of the subject that have no digit.
	words []string
}

var subjectWordPattern = lazyregexp.New(`[\pL\pN]+`)

func (e event) isMail() bool { return e.Destination.isFinal() && !e.Destination.takesCalls() }

func (e event) envelope() envelope {
	words := subjectWordPattern.FindAllString(strings.Join(e.Header["Subject"], " "), -1)
	return envelope{e.Topic, lists.Keep(words, func(word string) bool { return !strings.ContainsAny(word, "0123456789") })}
}

// hasRecipientOf allows for the prefix of a fresh value.
func (v envelope) hasRecipientOf(known envelope) bool {
	return strings.HasSuffix(v.recipient, known.recipient)
}

// hasSubjectOf allows half of the words to differ, such as a name.
func (v envelope) hasSubjectOf(known envelope) bool {
	shared := lists.Keep(known.words, func(word string) bool { return slices.Contains(v.words, word) })
	return 2*len(shared) >= len(known.words)
}

// mayBe is true for another subject to the same person, because a route may report a failure in place of its success.
func (o *Output) mayBe(e event) bool {
	if len(o.envelopes) == 0 {
		return true
	}
	v := e.envelope()
	return slices.ContainsFunc(o.envelopes, func(known envelope) bool { return v.hasRecipientOf(known) || v.hasSubjectOf(known) })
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
