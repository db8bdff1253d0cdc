package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Clock says on which clock the trials ran.
type Clock struct {
	// WhyReal is empty if the trials could skip idle time to the end of the run.
	WhyReal        string  `json:"why_real,omitempty"`
	SkippedSeconds float64 `json:"skipped_seconds,omitempty"`
	// OutageSeconds is the length of the longest outage for the retries that showed no violation, or 0.
	OutageSeconds float64 `json:"outage_seconds,omitempty"`
	// Unconfirmed is set only in the result of an older release, which left it to the user to confirm these properties'
	// violations on the real clock.
	Unconfirmed []string `json:"unconfirmed,omitempty"`
}

// Describe says in one sentence which clock ran, and why. It is empty for the result of an older release.
func (c *Clock) Describe() string {
	if c == nil {
		return ""
	}
	skipped := (time.Duration(c.SkippedSeconds) * time.Second).String()
	switch {
	case c.WhyReal == "":
		return "The clock skipped " + skipped + " in which the target only waited."
	case c.SkippedSeconds >= 1:
		return replaceControlChars("The clock skipped " + skipped + ", and was then real, because " + c.WhyReal + ".")
	}
	return replaceControlChars("The clock was real, because " + c.WhyReal + ".")
}

// DescribeConfirmation tells how to confirm a violation on the real clock. It is empty unless [Clock.Unconfirmed] has the property.
// The arguments are the command that replays the violation, and its faults.
func (c *Clock) DescribeConfirmation(property, command, faultText string) string {
	if c == nil || !slices.Contains(c.Unconfirmed, property) || command == "" {
		return ""
	}
	text := fmt.Sprintf("The violation of %s was not confirmed in real time, which takes minutes. This command does that: %s --clock real", property, command)
	if strings.Contains(faultText, string(faults.TheRetries)) && strings.Contains(command, "--target") { // a saved file has the length
		text += " (the outage then lasts a minute at most, which may be too short)"
	}
	return text
}

// ClockLines returns the sentence about the clock, and one for each property whose violation is not confirmed.
func (r Result) ClockLines() (lines []string) {
	if lines = append(lines, r.Clock.Describe()); r.Clock != nil && r.Clock.OutageSeconds > 0 {
		lines[0] += fmt.Sprintf(" The longest outage without a violation lasted %v.", time.Duration(r.Clock.OutageSeconds)*time.Second)
	}
	for _, p := range r.Properties {
		if len(p.Violations) > 0 {
			lines = append(lines, r.Clock.DescribeConfirmation(p.Name, ReplayLine(p.Violations[0]), faultText(p.Violations[0])))
		}
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

// ReasonNoLongOutage is the reason of the cell of the long outage, if the run has left it out. Stored results have this text.
const ReasonNoLongOutage = "an outage of ten minutes or more, which needs a clock that skips"

// LongOutageLine says that the run has left out the long outage. It returns "" for any other run.
func LongOutageLine(r Result) string {
	for _, row := range r.Matrix {
		if slices.ContainsFunc(row.Cells, func(c Cell) bool { return c.Reason == ReasonNoLongOutage }) {
			return "An outage of 40 minutes was not tested, because the clock could not skip."
		}
	}
	return ""
}

func mergeClocks(parts []Result) (merged *Clock) {
	for _, p := range parts {
		if p.Clock != nil {
			merged = cmp.Or(merged, &Clock{})
			merged.WhyReal, merged.SkippedSeconds = cmp.Or(merged.WhyReal, p.Clock.WhyReal), merged.SkippedSeconds+p.Clock.SkippedSeconds
			merged.OutageSeconds = max(merged.OutageSeconds, p.Clock.OutageSeconds)
			merged.Unconfirmed = slices.Compact(slices.Sorted(slices.Values(slices.Concat(merged.Unconfirmed, p.Clock.Unconfirmed))))
		}
	}
	return merged
}
