package trial

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/servers/database/pgbouncer"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// PoolerObstacles remembers why a role cannot work behind PgBouncer at all. Only a role's traffic shows that, so the
// jobs of a run share what their trials have seen. The zero value is ready to use.
type PoolerObstacles struct {
	reasonByRole sync.Map
}

// observe notes an obstacle that the observation shows. It returns the reason if PgBouncer has just turned the role away.
func (p *PoolerObstacles) observe(o wire.Observation) (refusal string) {
	if o.Kind != wire.Reply || o.Link.Server != faults.Postgres {
		return ""
	}
	_, parameter, isRefused := strings.Cut(o.Event.Error, "unsupported startup parameter")
	reason := ""
	switch {
	case o.Event.Replication != nil, isRefused && strings.Contains(parameter, "replication"):
		reason = fmt.Sprintf("the %s opens a replication connection, which cannot go through a pool in transaction mode", o.Link.Role)
	case isRefused:
		reason = fmt.Sprintf("PgBouncer turns the %s away for an unsupported startup parameter%s", o.Link.Role, parameter)
	default:
		return ""
	}
	if p.reasonByRole.Store(faults.Role(o.Link.Role), reason); !isRefused {
		return ""
	}
	return reason
}

// reasonFor returns the obstacle of one of the roles, or "".
func (p *PoolerObstacles) reasonFor(roles []faults.Role) string {
	for _, role := range roles {
		if reason, found := p.reasonByRole.Load(role); found {
			return reason.(string)
		}
	}
	return ""
}

// whyPoolerNotApplicable says why the roles that the scenario names cannot be put behind PgBouncer.
func (j *Job) whyPoolerNotApplicable(s scenario.Scenario) string {
	if len(s.Pooler) == 0 {
		return ""
	}
	roles := slices.DeleteFunc(target.PooledRoles(j.launcher.Target, s), func(role faults.Role) bool { return !target.IsPooledBy(j.launcher.Target, s, role) })
	if len(roles) == 0 {
		return fmt.Sprintf("the target has no %s to put behind a pooler", s.Pooler[0])
	}
	if why := j.launcher.WhyNoPooler(); why != "" {
		return why
	}
	if _, err := pgbouncer.Find(); err != nil {
		return "a pooler needs PgBouncer, which this machine lacks: " + pgbouncer.InstallHint
	}
	return j.poolerObstacles.reasonFor(roles)
}

// observePooler keeps a trial from being judged once PgBouncer has turned a role away, because the role would then
// look stuck. If the manifest has asked for the pooler, that is an error in the manifest.
func (t *trial) observePooler(obstacles *PoolerObstacles, o wire.Observation) {
	refusal := obstacles.observe(o)
	if refusal == "" || t.isTurnedAway.Swap(true) {
		return
	}
	if role := o.Link.Role; hasPlainSetup(t.scenario) && t.launcher.Target.Process(role).Pooler != "" {
		t.health.Fail(&TargetError{Stage: target.StageManifest, What: refusal, Mend: "leave " + role + ".pooler out, or change how the role connects"})
		return
	}
	t.recorder.AddProblem(refusal)
}
