package route

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file tells the requests of a pass apart by all that has followed from them, and finds what no lesson has repeated.

// Kind is the whole footprint of a request in a pass.
type Kind struct {
	Steps Steps
	// Commits is the same text for two requests whose commits begin and end alike, whatever the number of their rows.
	Commits string
	// Outputs has the types of what the app has sent for it, and LaterSteps the kinds of step of the other programs.
	Outputs, LaterSteps []string
	// HasOutput is also true if another program has sent a message for it.
	HasOutput bool
}

// KindsOf has the order of [Pass.Requests].
func (b Background) KindsOf(p Pass) (kinds []Kind) {
	signals := b.updatesBeyondNoise(p)
	for i, steps := range p.StepsByRequest() {
		own := signals
		if p.Requests[i].IsRead { // the reads say what is noise
			own = nil
		}
		kinds = append(kinds, b.kindOf(steps, p.tablesUndoneBy(steps.call), own))
	}
	return kinds
}

func (b Background) kindOf(steps Steps, undoneTables []string, signals rowSet) Kind {
	k := Kind{Steps: steps}
	var commits []string
	for _, s := range steps.list {
		kinds := b.kindsOf(s)
		switch k.HasOutput = k.HasOutput || s.sent != nil && len(kinds) > 0; {
		case s.program != faults.App:
			k.LaterSteps = appendAllNew(k.LaterSteps, kinds)
		case s.sent != nil:
			k.Outputs = appendAllNew(k.Outputs, kinds)
		case steps.call.isOpenAt(s.at):
			if text := b.describeRows(s.rows, signals); text != "" {
				commits = lists.AppendNew(commits, text)
			}
		}
	}
	if len(commits) > 0 {
		k.Commits = fmt.Sprintf("%q %s %q", commits, steps.Suspect(), undoneTables)
	}
	return k
}

// describeRows leaves out the marks of a relay, and those of [Background.Changes] that are no signals.
func (b Background) describeRows(rows []outboxrow.Change, signals rowSet) string {
	var parts []string
	for _, row := range rows {
		isMark, isNoise := !row.Adds() && (b.outbox[row.Table] || isNamedAsOutbox(row)), b.Changes[changeOf(row)] && !signals.has(row)
		if !isMark && !isNoise {
			parts = lists.AppendNew(parts, changeOf(row).String()+" "+statesOf(row)+b.typesOf(row))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// Outline tells apart, by what they have done until their answers, those requests whose states are worth keeping during a pass.
func (a Activity) Outline(call Call) string {
	var parts []string
	for _, c := range lists.Keep(a.Commits, func(c Commit) bool { return call.isOpenAt(c.At) }) {
		if text := (Background{}).describeRows(c.Changes, nil); text != "" {
			parts = lists.AppendNew(parts, text)
		}
	}
	for _, e := range eventsIn(lists.Keep(a.Sent, func(m Message) bool { return m.Program == faults.App && call.isOpenAt(m.At) })...) {
		parts = lists.AppendNew(parts, e.eventType)
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("%q %q", parts, a.tablesUndoneBy(call))
}

// Coverage has the kinds of the requests that get a lesson. The zero value is ready for use.
type Coverage struct{ isCovered map[[2]string]bool }

// partsOf gives a later step to all routes at once, because the values in a pass often name the wrong request.
func partsOf(route string, k Kind) [][2]string {
	parts := [][2]string{{route, k.Commits}}
	for _, output := range k.Outputs {
		parts = append(parts, [2]string{route, output})
	}
	for _, step := range k.LaterSteps {
		parts = append(parts, [2]string{"", step})
	}
	return parts
}

// Add reports whether the request shows something new.
func (c *Coverage) Add(route string, k Kind) (isNew bool) {
	if c.isCovered == nil {
		c.isCovered = map[[2]string]bool{}
	}
	for _, part := range partsOf(route, k) {
		isNew, c.isCovered[part] = isNew || !c.isCovered[part], true
	}
	return isNew
}

// HasCommitsOf reports whether a request of the route has committed alike.
func (c *Coverage) HasCommitsOf(route string, k Kind) bool {
	return c.isCovered[[2]string{route, k.Commits}]
}

// Unexplained returns what has followed from the requests of a pass, and from no lesson: the types of messages, and the changes and
// calls with which a consumer has reacted.
func (b Background) Unexplained(p Pass, lessons []Activity) (kinds []string) {
	if len(p.Requests) == 0 {
		return nil
	}
	isExplained := map[string]bool{}
	for _, a := range lessons {
		for kind := range b.countKinds(Pass{Activity: a, Requests: []PlayedRequest{{}}}.steps()) {
			isExplained[kind] = true
		}
	}
	kinds = b.Types()
	for _, s := range p.steps() {
		isReaction := len(s.owners) > 0 && s.at-p.Requests[s.owners[len(s.owners)-1]].AnsweredAt < b.RestTime
		if isReaction && s.program.Base() == faults.Consumer {
			kinds = appendAllNew(kinds, b.kindsOf(s))
		}
	}
	return lists.Keep(kinds, func(kind string) bool { return !isExplained[kind] })
}
