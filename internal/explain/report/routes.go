package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Route is one kind of request of the manifest's key requests, and what the run did with it.
type Route struct {
	Name string `json:"name"`
	// Decides, Owes and Once are written as in a manifest.
	Decides []string `json:"decides,omitempty"`
	Owes    []string `json:"owes,omitempty"`
	Once    []string `json:"once,omitempty"`
	// Subjects are those of its mails.
	Subjects []string `json:"subjects,omitempty"`
	// Key says what has shown that the request has a key. It is empty if nothing has.
	Key history.KeyKind `json:"key,omitempty"`
	// IsTransaction means that the route is a transaction of the tests. The code that writes it has got no faults.
	IsTransaction bool `json:"transaction,omitempty"`
	// Line stores the event of a transaction. It is nil unless the run has traced the tests.
	Line *SourceLine `json:"line,omitempty"`
	// Races counts the trials that have sent two copies of the request at once.
	Races int `json:"races,omitempty"`
	// Cells counts the exercised cells. Those of a relay count for one of its routes.
	Cells int `json:"cells"`
	// CellsByProcess counts those of them whose fault has hit a process.
	CellsByProcess map[faults.Role]int `json:"cells_by_process,omitempty"`
	// Ways are those on which its outputs leave the service.
	Ways []Way `json:"ways,omitempty"`
	// Relay is the same number for the routes that share the faults of a relay. It is 0 for a route without one.
	Relay int `json:"relay,omitempty"`
	// WhyUnjudged is set if the route has no verdict.
	WhyUnjudged string `json:"why_unjudged,omitempty"`
	// LeftOut names what follows from the request, and is not judged.
	LeftOut []string `json:"left_out,omitempty"`
}

// Way leads from a request to a destination, and to the consumers there.
type Way struct {
	// Outbox is empty if the output waits in no table.
	Outbox []string `json:"outbox,omitempty"`
	// Sender is empty if the request sends the output itself.
	Sender      faults.Role   `json:"sender,omitempty"`
	Destination string        `json:"destination"`
	Consumers   []faults.Role `json:"consumers,omitempty"`
}

func mergeRoutes(parts []Result) (merged []Route) {
	for _, p := range parts {
		for _, route := range p.Routes {
			if i := slices.IndexFunc(merged, func(m Route) bool { return m.Name == route.Name }); i >= 0 {
				merged[i] = merged[i].plus(route)
			} else {
				merged = append(merged, route)
			}
		}
	}
	return merged
}

// plus adds another shard's part. A route that one shard could not judge lacks that shard's faults, so it stays unjudged.
func (r Route) plus(other Route) Route {
	r.Cells, r.WhyUnjudged = r.Cells+other.Cells, cmp.Or(r.WhyUnjudged, other.WhyUnjudged)
	if r.Races = max(r.Races, other.Races); len(r.Owes)+len(r.Once) == 0 {
		r.Decides, r.Owes, r.Once, r.Key, r.Relay, r.Ways = other.Decides, other.Owes, other.Once, other.Key, other.Relay, other.Ways
		r.Subjects = other.Subjects
	}
	if len(other.CellsByProcess) > 0 {
		r.CellsByProcess = sumCounts(r.CellsByProcess, other.CellsByProcess)
	}
	r.LeftOut = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.LeftOut, other.LeftOut))))
	return r
}

// isInOtherRouteThan reports whether each violation needs a fix in its own route. Only a relay serves many routes.
func (s Sighting) isInOtherRouteThan(other Sighting) bool {
	isInRelay := IsInRelay(s) && IsInRelay(other)
	return s.Route != other.Route && !isInRelay
}

// IsInRelay reports whether the cause lies in the code that sends an outbox's rows, which may run in the app's process.
func IsInRelay(s Sighting) bool {
	return isCauseInRelay(s.Cause) && !slices.ContainsFunc(faultedPrograms(s.Fault, false), func(name string) bool { return faults.Role(name).Base() == faults.Consumer })
}

// IsDualWrite reports whether the cause is an event that has no row in its request's transaction.
func IsDualWrite(v Violation) bool {
	return v.Sighting.Cause == "no-outbox-row" || v.Sighting.Cause == "published-uncommitted"
}

// IsPlainEarlyMark reports whether one plain fault shows a relay that marks a row before it has passed the event on.
func IsPlainEarlyMark(v Violation) bool {
	return HasPlainFault(v) && (v.Sighting.Cause == "marked-before-publish" || v.Sighting.Cause == "marked-before-handover")
}

// isInOtherRouteThan also knows code that serves several routes, by its lines.
func (f Finding) isInOtherRouteThan(other Finding) bool {
	return !f.isAtSameLinesAs(other) && f.sighting().isInOtherRouteThan(other.sighting().Sighting)
}

// isAtSameLinesAs is false if the two have different causes. One of them may have none, as when only one of two events is lost.
func (f Finding) isAtSameLinesAs(other Finding) bool {
	hasSameLines := f.hasSourceLines() && slices.EqualFunc(f.Places, other.Places, func(p, q Place) bool { return slices.Equal(p.Lines, q.Lines) })
	lacksCause := f.causeName() == "" || other.causeName() == ""
	return hasSameLines && (lacksCause || f.causeName() == other.causeName())
}

// sendsUnstoredFromSameLineAs is true of two dual writes through one function, such as that for all mails. That is where the row belongs,
// wherever each request commits.
func (f Finding) sendsUnstoredFromSameLineAs(other Finding) bool {
	line := f.lineOfDualWrite()
	return line != SourceLine{} && line == other.lineOfDualWrite()
}

func (f Finding) lineOfDualWrite() SourceLine {
	for _, p := range f.Places {
		sends := p.Action == "published" || p.Action == "sent"
		if sends && len(p.Lines) > 0 && IsDualWrite(Violation{Sighting: f.sighting().Sighting}) {
			return p.Lines[0]
		}
	}
	return SourceLine{}
}

func isCauseInRelay(cause string) bool {
	return slices.Contains([]string{"marked-before-publish", "marked-without-ack", "marked-before-handover", "deleted-unpublished", "position-before-publish",
		"gave-up-after-error", "retries-run-out", "claim-never-ends", "row-not-taken-up", "publishing-stopped", "channel-not-reopened",
		"stopped-for-good", "stopped-after-error", "stopped-after-restart", "idle-after-error"}, cause)
}

// mayBeOfRoute is false if the row's run is named after another route.
func (r Row) mayBeOfRoute(route string) bool {
	name, isRouteRun := strings.CutPrefix(r.Run, "route ")
	return !isRouteRun || name == route || strings.HasPrefix(name, route+", ")
}
