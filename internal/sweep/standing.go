package sweep

import (
	"sync"

	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// SystemUse says whether the run's trials may share their processes. With --chain 1, each one boots.
func (r *Run) SystemUse() trial.SystemUse {
	if r.Options.TrialsPerBoot == 1 || len(r.Options.Incidents) > 0 {
		return trial.BootAndEnd
	}
	return trial.ReuseSystem
}

// memories keeps which routes the standing processes remember, so that their later cells do not run twice. The orders have the
// empty name. It is safe for concurrent use, and decides no verdict.
type memories struct {
	mu      sync.Mutex
	byRoute map[string]memory
}

type memory struct {
	// refusalCount counts the requests that only a standing app has refused. The first may have had an expired login.
	refusalCount           int
	needsNewApp, needsBoot bool
}

// of returns how the next trial of the route may use the standing system.
func (m *memories) of(route string, use trial.SystemUse) (_ trial.SystemUse, needsNewApp bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byRoute[route].needsBoot {
		return use.OnBoot(), false
	}
	return use, m.byRoute[route].needsNewApp
}

// learnFrom takes all trials of one scenario.
func (m *memories) learnFrom(route string, trials []gate.Trial, d gate.Decision) {
	m.mu.Lock()
	defer m.mu.Unlock()
	known, first := m.byRoute[route], trials[0]
	switch first.Stray {
	case trial.DidLess:
		known.needsBoot, known.needsNewApp = known.needsBoot || first.Options.NewApp, true
	case trial.Refused:
		known.refusalCount++
		known.needsNewApp = known.needsNewApp || known.refusalCount > 1
	case trial.MetLeftover, trial.MetOldCut, trial.PassedOverRow: // the boot has ended the process with that memory
	case trial.NotStrayed:
		known.needsBoot = known.needsBoot || d.IsRemembered
	}
	if m.byRoute == nil {
		m.byRoute = map[string]memory{}
	}
	m.byRoute[route] = known
}
