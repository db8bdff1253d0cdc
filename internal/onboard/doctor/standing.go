package doctor

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// standing predicts which trials run in a job's standing system. With the zero value, each trial boots.
type standing struct {
	isPossible bool
	// logReader starts anew for each trial. It is empty if no role reads the database's log.
	logReader faults.Role
	// startup has the exchanges before the first order.
	startup []*history.Wire
}

// standingOf takes the history of a fault-free run.
func standingOf(h []history.Event) (s standing) {
	isStartup := true
	for _, e := range h {
		if isStartup = isStartup && e.Call == nil; e.Wire == nil {
			continue
		}
		if name := label.Of(e.Wire.Label); name.Kind() == label.KindStartReplication || name.ReadsSlotBySQL() {
			s.logReader = history.RoleOf(e.Wire.Link)
		}
		if isStartup {
			s.startup = append(s.startup, e.Wire)
		}
	}
	s.isPossible = true
	return s
}

// isKeptBy reports whether the scenario's trial leaves a system for the next.
func (s standing) isKeptBy(t targets.Target, of scenario.Scenario) bool {
	return s.isPossible && trial.CanShareSystem(t, of)
}

// needsBoot is true for a recording of orders, which has to show a first use, and for a scenario that needs a first start.
func (s standing) needsBoot(of scenario.Scenario) bool {
	isRecording, started := len(of.AllFaults()) == 0 && of.Route == "", s.rolesAimedAt(of)
	return isRecording || slices.ContainsFunc(s.startup, func(w *history.Wire) bool {
		return slices.Contains(started, history.RoleOf(w.Link)) && !label.Of(w.Label).LeavesNoTrace()
	})
}

// rolesToStart returns the roles whose running processes are of no use to the scenario.
func (s standing) rolesToStart(of scenario.Scenario) []faults.Role {
	if s.logReader == "" {
		return s.rolesAimedAt(of)
	}
	return lists.AppendNew(s.rolesAimedAt(of), s.logReader)
}

func (s standing) rolesAimedAt(of scenario.Scenario) []faults.Role {
	return lists.Keep(faults.Roles(), func(role faults.Role) bool {
		return trial.IsAimedAtStartup(of, role.Instance(0), func(p faults.Point) bool { return p.Link.Is(role) && s.isInStartup(p) })
	})
}

func (s standing) isInStartup(p faults.Point) bool {
	return slices.ContainsFunc(s.startup, func(w *history.Wire) bool {
		link, err := faults.ParseLink(w.Link)
		isOnLink := err == nil && p.Link.Matches(link)
		return isOnLink && w.Label == p.Label && w.N >= p.N
	})
}
