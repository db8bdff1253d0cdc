package testservers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// ownDatabases lie on the trial's server. One that the command has not created itself is expected to exist, and so gets the service's tables.
type ownDatabases struct {
	server database.Server
	trial  database.Database
	// beginEmpty means that no database gets those tables.
	beginEmpty bool

	mu sync.Mutex
	// byName has the names on the server. all also has the databases that are gone.
	byName map[string]*ownDatabase
	all    []*ownDatabase
	// byAddress has those that the command has not created. Each port is another server, as with a container for each test.
	byAddress map[address]*ownDatabase
	failure   error
	isClosed  bool
}

type address struct {
	port int
	name string
}

type ownDatabase struct {
	name string
	transaction.Log
	// watched is nil while nothing keeps the commits that Log lacks.
	watched      database.NeighbourLog
	sessionCount int
	// hasGivenTables is true until the command begins to manage the tables itself.
	isCreatedByCommand, isGone, hasGivenTables bool
}

func newOwnDatabases(s database.Server, trial database.Database, beginEmpty bool) *ownDatabases {
	return &ownDatabases{server: s, trial: trial, beginEmpty: beginEmpty, byName: map[string]*ownDatabase{}, byAddress: map[address]*ownDatabase{}}
}

func (o *ownDatabases) noteFailure(err error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.failure = cmp.Or(o.failure, err)
	return err
}

// change calls do under the lock, and keeps its error. The command then sees what the server makes of its request.
func (o *ownDatabases) change(do func() error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.isClosed {
		o.failure = cmp.Or(o.failure, do())
	}
}

// isOfServer reports whether a database of that name must stay as it is.
func isOfServer(name string) bool {
	names := []string{"postgres", "template0", "template1", "mysql", "information_schema", "performance_schema", "sys"}
	return slices.Contains(names, strings.ToLower(name)) || strings.HasPrefix(name, server.NamePrefix)
}

// at returns the database that the command finds at an address. It is never nil.
func (o *ownDatabases) at(ctx context.Context, a address) (*ownDatabase, error) {
	given, named := o.byAddress[a], o.byName[a.name]
	switch {
	case named != nil && named.isCreatedByCommand:
		return named, nil
	case given != nil:
		return given, nil
	}
	d := &ownDatabase{name: a.name, hasGivenTables: !o.beginEmpty}
	if named != nil || isOfServer(a.name) {
		d.name = fmt.Sprintf("tests_%d_%d", a.port, len(o.all))
	}
	o.byAddress[a] = d
	o.add(d)
	if err := o.trial.CopyAs(ctx, d.name); err != nil || !o.beginEmpty {
		return d, err
	}
	return d, o.trial.DropObjects(ctx, d.name)
}

func (o *ownDatabases) add(d *ownDatabase) { o.byName[d.name], o.all = d, append(o.all, d) }

// watch first ends the logs of idle databases if there are many, because a server has few slots.
func (o *ownDatabases) watch(ctx context.Context, d *ownDatabase) (err error) {
	const usualMax = 8
	if d.watched != nil || d.isGone {
		return nil
	}
	watched := lists.Keep(o.all, func(other *ownDatabase) bool { return other.watched != nil })
	for _, other := range watched {
		if len(watched) >= usualMax && other.sessionCount == 0 {
			err = errors.Join(err, other.endLog(ctx))
		}
	}
	log, watchErr := o.trial.WatchNeighbour(ctx, d.name)
	if watchErr == nil {
		d.watched = log
	}
	return errors.Join(err, watchErr)
}

func commitsOf(logged []database.Commit) []transaction.Commit {
	commits := make([]transaction.Commit, len(logged))
	for i, c := range logged {
		isAround := i > 0 && c.BeginPosition != 0 && c.BeginPosition < logged[i-1].Position
		commits[i] = transaction.Commit{At: c.CommittedAt, Changes: c.Changes, WasOpenAtPrevious: isAround}
	}
	return commits
}

func (d *ownDatabase) endLog(ctx context.Context) error {
	if d.watched == nil {
		return nil
	}
	logged, err := d.watched.End(ctx)
	d.Commits, d.watched = append(d.Commits, commitsOf(logged)...), nil
	return err
}

func (d *ownDatabase) logSoFar(ctx context.Context) (transaction.Log, error) {
	if d.watched == nil {
		return d.Log, nil
	}
	logged, err := d.watched.Commits(ctx)
	return transaction.Log{Commits: slices.Concat(d.Commits, commitsOf(logged)), InheritedCount: d.InheritedCount}, err
}

func (o *ownDatabases) seen(ctx context.Context) (s Seen) {
	o.change(func() (err error) {
		for _, d := range o.all {
			log, logErr := d.logSoFar(ctx)
			s.Logs, err = append(s.Logs, log), errors.Join(err, logErr)
		}
		s.Failure = cmp.Or(o.failure, err)
		return err
	})
	return s
}

func (o *ownDatabases) dropAll(ctx context.Context) (err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, d := range o.byName {
		_ = d.endLog(ctx) // a slot goes with its database
		err = errors.Join(err, o.trial.DropNeighbour(ctx, name))
	}
	o.isClosed, o.byName = true, nil
	return err
}

// session is one connection of the command.
type session struct {
	databases *ownDatabases
	port      int
	// db is nil until the session has a database. The lock of the databases guards it.
	db *ownDatabase
}

// logIn gives the session the defaults of the client's own user, such as a schema of that name.
func (s *session) logIn(ctx context.Context, user, name string) (result login.Session) {
	o := s.databases
	result.Database = name // the server refuses it if the databases are closed
	o.change(func() (err error) {
		if name == "" {
			return nil
		}
		err = s.enter(ctx, name)
		result.Database = s.db.name
		keeper, keepsLogins := o.server.(database.LoginKeeper)
		if !keepsLogins || err != nil {
			return err
		}
		settings, err := keeper.ReadLoginSettings(ctx, o.trial.Name())
		if err == nil {
			result.Settings = settings(user, name, false)
		}
		return cmp.Or(err, keeper.CreateLoginNames(ctx, user, ""))
	})
	return result
}

func (s *session) enter(ctx context.Context, name string) error {
	d, err := s.databases.at(ctx, address{s.port, name})
	if s.db != nil {
		s.db.sessionCount--
	}
	s.db = d
	d.sessionCount++
	if err != nil {
		return err
	}
	return s.databases.watch(ctx, d)
}

func (s *session) end() {
	s.databases.change(func() error {
		if s.db != nil {
			s.db.sessionCount--
		}
		return nil
	})
}

// prepareFor runs before the server gets the statements.
func (s *session) prepareFor(ctx context.Context, sql string) {
	for _, st := range statementsIn(sql, s.databases.server.Descriptor().Dialect) {
		s.databases.change(func() error { return s.prepare(ctx, st) })
	}
}

func (s *session) prepare(ctx context.Context, st statement) error {
	switch {
	case isOfServer(st.name) && st.action != createsObject:
	case st.action == createsDatabase:
		return s.prepareCreation(ctx, st)
	case st.action == dropsDatabase:
		return s.prepareDrop(ctx, st.name)
	case st.action == usesDatabase:
		return s.enter(ctx, st.name)
	case s.db == nil || !s.db.hasGivenTables:
	case st.action == dropsObject:
		s.db.hasGivenTables = false
	default:
		return s.makeRoomFor(ctx, st)
	}
	return nil
}

// prepareDrop reads the log while it exists. A database that the command has never used may exist for its owner.
func (s *session) prepareDrop(ctx context.Context, name string) error {
	d, err := s.databases.at(ctx, address{s.port, name})
	if d.name != name || d.isGone {
		return err
	}
	names, listErr := s.databases.trial.ListNeighbours(ctx)
	err = errors.Join(err, listErr)
	if slices.Contains(names, name) {
		err = errors.Join(err, d.endLog(ctx))
	}
	d.isGone = true
	return err
}

func (s *session) prepareCreation(ctx context.Context, st statement) (err error) {
	o, d := s.databases, &ownDatabase{name: st.name, isCreatedByCommand: true}
	names, err := o.trial.ListNeighbours(ctx)
	switch known := o.byName[st.name]; {
	case err != nil, known != nil && !known.isGone && slices.Contains(names, st.name): // the server will say that it exists
		return err
	case known == nil: // the name may only have been kept for the service
		err = o.trial.DropNeighbour(ctx, st.name)
	}
	o.add(d)
	if st.template == "" || isOfServer(st.template) {
		return err
	}
	template, templateErr := o.at(ctx, address{s.port, st.template})
	log, logErr := template.logSoFar(ctx)
	d.Commits, d.InheritedCount = slices.Clip(log.Commits), len(log.Commits)
	return errors.Join(err, templateErr, logErr)
}

// makeRoomFor empties a database whose tests create a table that it was given. They have expected a new server, unless they work in
// a schema of their own.
func (s *session) makeRoomFor(ctx context.Context, st statement) error {
	trial := s.databases.trial
	isThere, err := trial.HasObject(ctx, st.name)
	switch {
	case err != nil:
	case !isThere && st.action == createsSchema:
		s.db.hasGivenTables = st.name == "public"
	case isThere && !st.mayExist:
		s.db.hasGivenTables = false
		_ = trial.DropObjects(ctx, s.db.name) // the tests then get the server's own error
	}
	return err
}
