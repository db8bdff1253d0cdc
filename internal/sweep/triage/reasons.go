package triage

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/properties"
)

// MaxReasons is the maximum number of reasons that are listed for one property's unknown verdict. A few are
// enough, because most trials have the same reasons.
const MaxReasons = 10

// Reasons collects the reasons for an unknown verdict. Reasons that differ only in their numbers,
// such as those of two orders, are listed once and counted.
type Reasons struct {
	list         []reason
	omittedCount int // the number of reasons that did not fit into the list
}

type reason struct {
	textWithoutNumbers string // the text with every number replaced
	firstText          string
	duplicateCount     int
}

// Add adds reasons. The source, such as the name of a trial, may be empty.
func (r *Reasons) Add(source string, texts ...string) {
	for _, text := range texts {
		key := regexp.MustCompile(`\d+`).ReplaceAllString(text, "0")
		if source != "" {
			text = source + ": " + text
		}
		switch i := slices.IndexFunc(r.list, func(known reason) bool { return known.textWithoutNumbers == key }); {
		case i >= 0:
			r.list[i].duplicateCount++
		case len(r.list) == MaxReasons:
			r.omittedCount++
		default:
			r.list = append(r.list, reason{textWithoutNumbers: key, firstText: text})
		}
	}
}

// AddJudgement adds the reasons for one trial's unknown verdict. It ignores the properties that the target does
// not claim.
func (r *Reasons) AddJudgement(j properties.Judgement) {
	for _, p := range j.Results {
		if p.Claimed {
			r.Add(p.Property, p.Why...)
		}
	}
	r.Add("", j.Why...)
	if j.Blame != "" {
		r.Add("to blame", j.Blame)
	}
}

// Lines returns one line for each reason, and a last line that counts the omitted reasons.
func (r *Reasons) Lines() (lines []string) {
	if r == nil {
		return nil
	}
	for _, known := range r.list {
		if known.duplicateCount > 0 {
			known.firstText += fmt.Sprintf(" (and %d more like this, of other orders or trials)", known.duplicateCount)
		}
		lines = append(lines, known.firstText)
	}
	if r.omittedCount > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", r.omittedCount))
	}
	return lines
}
