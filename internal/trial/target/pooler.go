package target

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/pgbouncer"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// PooledRoles returns the target's roles that the manifest or the scenario puts behind the pooler.
func PooledRoles(t targets.Target, s scenario.Scenario) (pooled []faults.Role) {
	for _, name := range TestedRoles(t) {
		role := faults.Role(name)
		if t.Process(name).Pooler != "" || IsPooledBy(t, s, role) {
			pooled = append(pooled, role)
		}
	}
	return pooled
}

// IsPooledBy reports whether the scenario puts the role behind the pooler. An app that is also the relay counts as both.
func IsPooledBy(t targets.Target, s scenario.Scenario, role faults.Role) bool {
	return slices.Contains(s.Pooler, role.Base()) || role == PublisherRole(t) && slices.Contains(s.Pooler, faults.Relay)
}

// checkPoolerIsInstalled returns an error if the manifest asks for a pooler that this machine lacks.
func (l *Launcher) checkPoolerIsInstalled() error {
	roles := PooledRoles(l.Target, scenario.Scenario{})
	if len(roles) == 0 {
		return nil
	}
	if why := l.WhyNoPooler(); why != "" {
		return &TargetError{Stage: StageManifest, What: why, Mend: fmt.Sprintf("leave %s.pooler out", roles[0])}
	}
	if _, err := pgbouncer.Find(); err != nil {
		return fmt.Errorf("the manifest has %s.pooler: %w", roles[0], err)
	}
	return nil
}

// WhyNoPooler says why the job's database cannot be put behind the pooler, or returns "".
func (l *Launcher) WhyNoPooler() string {
	if _, ok := l.Stack.Database.(database.Poolable); ok {
		return ""
	}
	return "the only pooler is PgBouncer, which cannot stand in front of " + l.Stack.Database.Descriptor().DisplayName
}

// startPooler starts one PgBouncer for all instances of the pooled roles. It returns nil if there are none.
func (l *Launcher) startPooler(ctx context.Context, s scenario.Scenario, main database.Database, logsDir string) (*pgbouncer.Pooler, error) {
	db := l.Stack.Database
	o := pgbouncer.Options{
		Dir: filepath.Join(l.Stack.Dir(), "pgbouncer"), LogPath: filepath.Join(logsDir, "pgbouncer.log"), Guard: l.Guard,
		ServerAddr: db.Addr(), Database: main.Name(),
	}
	o.User, o.Password = db.Credentials()
	for _, role := range PooledRoles(l.Target, s) {
		for i := range InstanceCountByRole(l.Target, s)[string(role)] {
			o.Clients = append(o.Clients, PoolerUser(role.Instance(i)))
		}
		if own := database.Of(main, string(role)); own != main {
			o.OtherDatabases = append(o.OtherDatabases, own.Name())
		}
	}
	if len(o.Clients) == 0 {
		return nil, nil
	}
	poolable, ok := db.(database.Poolable)
	if !ok {
		return nil, errors.New(l.WhyNoPooler())
	}
	o.UsesSCRAM = poolable.MayRequireSCRAM()
	return pgbouncer.Start(ctx, o)
}

// PoolerUser returns the name with which an instance logs in to the pooler.
func PoolerUser(id faults.Instance) string {
	return fmt.Sprintf("%s%s_%d", server.NamePrefix, id.Role, id.Index)
}

// withUser returns the address with another user and the same password.
func withUser(a manifest.DatabaseAddress, user string) (manifest.DatabaseAddress, error) {
	u, err := url.Parse(a.URL)
	if err != nil {
		return a, fmt.Errorf("read the URL %s", server.RedactURL(a.URL))
	}
	u.User = url.UserPassword(user, a.Password)
	a.URL, a.User = u.String(), user
	return a, nil
}
