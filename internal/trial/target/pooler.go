package target

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/servers/database/pgbouncer"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// PooledRoles returns the target's roles that the manifest or the scenario puts behind the pooler.
func (l *Launcher) PooledRoles(s scenario.Scenario) (pooled []faults.Role) {
	for _, name := range l.TestedRoles() {
		role := faults.Role(name)
		if l.Target.Process(name).Pooler != "" || l.IsPooledBy(s, role) {
			pooled = append(pooled, role)
		}
	}
	return pooled
}

// IsPooledBy reports whether the scenario puts the role behind the pooler. An app that is also the relay counts as both.
func (l *Launcher) IsPooledBy(s scenario.Scenario, role faults.Role) bool {
	return slices.Contains(s.Pooler, role.Base()) || role == l.PublisherRole() && slices.Contains(s.Pooler, faults.Relay)
}

// checkPoolerIsInstalled returns an error if the manifest asks for a pooler that this machine lacks.
func (l *Launcher) checkPoolerIsInstalled() error {
	roles := l.PooledRoles(scenario.Scenario{})
	if len(roles) == 0 {
		return nil
	}
	if _, err := pgbouncer.Find(); err != nil {
		return fmt.Errorf("the manifest has %s.pooler: %w", roles[0], err)
	}
	return nil
}

// startPooler starts one PgBouncer for all instances of the pooled roles. It returns nil if there are none.
func (l *Launcher) startPooler(ctx context.Context, s scenario.Scenario, database *postgres.Database, logsDir string) (*pgbouncer.Pooler, error) {
	db := l.Stack.Postgres
	o := pgbouncer.Options{
		Dir: filepath.Join(l.Stack.Dir(), "pgbouncer"), LogPath: filepath.Join(logsDir, "pgbouncer.log"), Guard: l.Guard,
		ServerAddr: db.Addr(), Database: database.Name, UsesSCRAM: db.MayRequireSCRAM(),
	}
	o.User, o.Password = db.Credentials()
	for _, role := range l.PooledRoles(s) {
		for i := range InstanceCountByRole(l.Target, s)[string(role)] {
			o.Clients = append(o.Clients, PoolerUser(role.Instance(i)))
		}
		if own := database.Of(string(role)); own != database {
			o.OtherDatabases = append(o.OtherDatabases, own.Name)
		}
	}
	if len(o.Clients) == 0 {
		return nil, nil
	}
	return pgbouncer.Start(ctx, o)
}

// PoolerUser returns the name with which an instance logs in to the pooler.
func PoolerUser(id faults.Instance) string {
	return fmt.Sprintf("%s%s_%d", server.NamePrefix, id.Role, id.Index)
}

// withUser returns the address with another user and the same password.
func withUser(a manifest.PostgresAddress, user string) (manifest.PostgresAddress, error) {
	u, err := url.Parse(a.URL)
	if err != nil {
		return a, fmt.Errorf("read the URL %s", server.RedactURL(a.URL))
	}
	u.User = url.UserPassword(user, a.Password)
	a.URL, a.User = u.String(), user
	return a, nil
}
