package rules

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// JudgeAtEachDestination is [MoveReview.Judge] for all destinations that the rule applies to.
func (m MoveReview) JudgeAtEachDestination(rule Rule) Finding {
	r := m.Judge(rule)
	if !rule.IsForEachDestination {
		return r
	}
	for _, f := range m.facts.Further {
		found := NewMoveReview(f).Judge(rule)
		for _, v := range found.Violations {
			v.Summary, v.Destination = namingDestination(f, v.Summary), string(f.Trial.Focus)
			r.Violations = append(r.Violations, v)
		}
		for _, why := range found.UnknownReasons {
			if !slices.Contains(r.UnknownReasons, why) {
				r.addUnknownReason(namingDestination(f, why))
			}
		}
		r.NotApplicable, r.RealTime = r.NotApplicable && found.NotApplicable, cmp.Or(r.RealTime, found.RealTime)
	}
	return r
}

func namingDestination(f *facts.Facts, sentence string) string {
	if strings.Contains(sentence, f.Noun.String()) {
		return sentence
	}
	return "at " + f.Noun.The() + ", " + sentence
}
