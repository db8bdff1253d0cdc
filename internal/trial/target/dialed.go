package target

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// DialedDatabase is a database as an isolated program has named it in a login.
type DialedDatabase struct {
	Host string
	Port int
	Name string
}

func (d DialedDatabase) String() string {
	return net.JoinHostPort(d.Host, strconv.Itoa(d.Port)) + "/" + d.Name
}

// isSameAs takes the usual port of PgBouncer for the server behind it.
func (d DialedDatabase) isSameAs(other DialedDatabase) bool {
	usualPorts := []int{5432, 6432}
	return d.Host == other.Host && d.Name == other.Name && (d.Port == other.Port || slices.Contains(usualPorts, d.Port) && slices.Contains(usualPorts, other.Port))
}

// isForMaintenance reports whether a program may log in there only to create its real database.
func (d DialedDatabase) isForMaintenance() bool {
	return slices.Contains([]string{"postgres", "template1", "mysql", "information_schema", ""}, d.Name)
}

// dialedDatabases collects the logins of one instance. It is safe for concurrent use.
type dialedDatabases struct {
	mu   sync.Mutex
	list []DialedDatabase
}

// add leaves out a login at the address that the harness has handed out, which says nothing about the service.
func (l *dialedDatabases) add(at isolate.Attempt, name string) {
	const maxListed = 20 // a service may have a database for each tenant
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := (DialedDatabase{at.Host, at.Port, name}); !isolate.IsAtDatabaseAddr(at) && len(l.list) < maxListed && !slices.Contains(l.list, d) {
		l.list = append(l.list, d)
	}
}

// databasesDialedBy returns the databases in which the instances of the roles seem to work.
func (g *Group) databasesDialedBy(roles ...faults.Role) (all []DialedDatabase) {
	for _, in := range g.WithRole(roles...) {
		if s := in.isolation; s != nil {
			s.dialed.mu.Lock()
			all = append(all, s.dialed.list...)
			s.dialed.mu.Unlock()
		}
	}
	if real := slices.DeleteFunc(slices.Clone(all), DialedDatabase.isForMaintenance); len(real) > 0 {
		return real
	}
	return all
}

// DatabaseNames returns the names by which the app and the relay have logged in to their database.
func (g *Group) DatabaseNames() []string {
	return lists.Map(g.databasesDialedBy(faults.App, faults.Relay), func(d DialedDatabase) string { return d.Name })
}

// MergedDatabase says that a consumer has dialed another database than the app, and that isolate has led both to the same one.
type MergedDatabase struct {
	// Key is the consumer's key in the manifest.
	Key               string
	OfConsumer, OfApp DialedDatabase
	// UsesBoth means that the consumer has dialed the app's database too.
	UsesBoth bool
}

// Observation says what was seen, without an end of sentence.
func (m MergedDatabase) Observation() string {
	if m.UsesBoth {
		return fmt.Sprintf("%s logged in to %s and to the app's %s", m.Key, m.OfConsumer, m.OfApp)
	}
	return fmt.Sprintf("%s logged in to %s, and the app to %s", m.Key, m.OfConsumer, m.OfApp)
}

func (m MergedDatabase) String() string {
	if m.UsesBoth {
		return m.Observation() + "; a process can have only one database, so the tables of both must fit into it"
	}
	return fmt.Sprintf("%s; isolate leads both to one database, so write %s.database if they are two", m.Observation(), m.Key)
}

// MergedDatabases lists the consumers that have no database in the manifest, and have dialed one that the app and the relay
// have not.
func (g *Group) MergedDatabases(m manifest.Manifest) (list []MergedDatabase) {
	ofApp := g.databasesDialedBy(faults.App, faults.Relay)
	isOfApp := func(d DialedDatabase) bool { return slices.ContainsFunc(ofApp, d.isSameAs) }
	for _, c := range manifest.ConsumersOf(m) {
		all := g.databasesDialedBy(faults.Role(c.Key))
		if others := slices.DeleteFunc(slices.Clone(all), isOfApp); c.Database == nil && len(ofApp) > 0 && len(others) > 0 {
			list = append(list, MergedDatabase{c.Key, others[0], ofApp[0], len(others) < len(all)})
		}
	}
	return list
}
