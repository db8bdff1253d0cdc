package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/driver"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// defaultIsolatedPort is the port of an isolated role whose manifest names none. It is not 8080, at which the program may
// expect another service.
const defaultIsolatedPort = 14431

// isolation is the network namespace of one instance or command, with the proxies to which it leads. The methods open,
// close, attempts and explain do nothing on a nil isolation.
type isolation struct {
	launcher *Launcher
	instance *Instance // nil for a command
	name     string    // of the instance or the command
	role     string
	port     int
	// createsSchema is true for the migration command, and for the app on the template database.
	createsSchema bool
	isPooled      bool
	board         *wire.Board // that of the entrances
	entrances     map[faults.Server]wire.Entrance
	dialApp       func(context.Context) (net.Conn, error) // nil unless the instance may call the app
	namespace     *isolate.Namespace                      // nil until open
	dialed        dialedDatabases
	lagging       atomic.Pointer[StaleCopy] // nil unless a replica lags
	destinations  []isolate.Destination
	// furtherEntrances has one for each of the destinations.
	furtherEntrances map[faults.Server]wire.Entrance
	mysql            *login.MySQL           // nil unless the database speaks that protocol
	ownRole          atomic.Pointer[string] // nil until a login has kept its user
	image            *imageProcess          // nil for a program of this machine
	services         *sideServices
}

// checkIsolation returns an error if the manifest has isolate, and this machine or its database does not allow that.
func (l *Launcher) checkIsolation(ctx context.Context) error {
	if !l.Target.Isolate {
		return nil
	}
	if !l.Stack.Database.IsManaged() {
		d, flag := l.Stack.Database.Descriptor(), "--database"
		if d.Kind == databases.Postgres {
			flag += " or --postgres"
		}
		return &TargetError{Stage: StageManifest, Mend: "leave out the URL of " + flag + ", so that outboxtest starts a server of its own",
			What: "isolate does not work with an external " + d.DisplayName + ", where a migration that drops or alters its usual database or user would hit the real one"}
	}
	return isolate.Check(ctx, l.SelfCommand)
}

// newIsolation returns nil unless the instance is to be isolated.
func newIsolation(l *Launcher, in *Instance) *isolation {
	if builtin, _ := l.builtinRole(in.ID); !l.Target.Isolate || builtin != "" || in.container != nil {
		return nil
	}
	return &isolation{
		launcher: l, instance: in, name: in.ID.String(), role: in.ID.Role, createsSchema: in.group == nil, isPooled: in.IsPooled, port: l.isolatedPort(in), image: in.image,
		entrances: map[faults.Server]wire.Entrance{}, furtherEntrances: map[faults.Server]wire.Entrance{},
	}
}

// isolatedPort gives a container's default port only to a role that is expected to listen. Any other may call a service at that port.
func (l *Launcher) isolatedPort(in *Instance) int {
	p := l.Target.Process(in.ID.Role)
	if listens := p.Ready.Port || p.Ready.Get != "" || in.ID.Is(faults.App); listens && in.image != nil {
		port, _ := strconv.Atoi(p.Listens())
		return port
	}
	return cmp.Or(p.Port, defaultIsolatedPort)
}

// addProxy returns the address of the new proxy in the namespace.
func (s *isolation) addProxy(board *wire.Board, name faults.Link, upstream string, protocol wire.Protocol) (addr string, err error) {
	if addr = isolate.BrokerAddr; name.Server == faults.Postgres {
		addr = isolate.DatabaseAddr
	}
	s.board = board
	s.entrances[name.Server], err = board.NewEntrance(name, addr, upstream, protocol)
	return addr, err
}

// open creates the namespace, in which every login leads to those of the addresses. It changes spec so that the process
// starts there.
func (s *isolation) open(ctx context.Context, a manifest.Addresses, spec *proc.Spec) (err error) {
	if s == nil {
		return nil
	}
	l := s.launcher
	toDatabase, err := s.databaseLogin(ctx, a.Database)
	if err != nil {
		return err
	}
	toBroker := BrokerLogin(s.brokerKind(), a.Broker)
	routes := isolate.Routes{Database: isolate.Protocol(s.dialect()), Greetings: l.greetings(spec.Env)}
	routes.HandOver = func(at isolate.Attempt, client net.Conn, firstBytes []byte, answers *isolate.Answers) {
		entrance, logIn := s.entrances[faults.Broker], toBroker
		if at.LedTo == isolate.LedToDatabase {
			entrance, logIn = s.entrances[faults.Postgres].DialedAt(at.Addr()), func(server net.Conn) io.ReadWriteCloser { return toDatabase(at, server) }
		}
		s.noteForkedClient(client)
		entrance.Admit(client, firstBytes, followed(logIn, answers))
	}
	routes.Destinations, routes.OfferTLS = s.destinations, s.tlsOffer()
	routes.DialApp = s.dialApp
	if s.dialApp != nil && s.role != manifest.RoleApp { // the app may call other hosts at its own port
		routes.AppPorts = []int{l.Target.App.Port}
	}
	if l.Target.Requests != nil {
		routes.PublicPort = l.Target.Requests.Port
	}
	if _, hasBroker := s.entrances[faults.Broker]; hasBroker {
		routes.Broker = isolate.Protocol(s.brokerKind())
	}
	for _, name := range slices.Sorted(maps.Keys(a.Services)) {
		service := s.services.routeTo(name, l.Target.Services[name], a.Services[name].Addr)
		if !s.createsSchema { // a migration has no proxy to a destination
			service.ProxyAddr = l.proxyOfMock(name, a)
		}
		routes.Services = append(routes.Services, service)
	}
	if err := s.openNamespace(ctx, routes, spec); err != nil {
		return err
	}
	if s.image != nil {
		for _, volume := range s.image.volumes() {
			l.Files.overlays.isOfRole.Store(volume.Name, true)
		}
	}
	s.board.WatchBacklog(s.namespace.Backlog())
	return nil
}

// followed shows the client's bytes to the answers before logIn gets them. Both may be nil.
func followed(logIn func(net.Conn) io.ReadWriteCloser, answers *isolate.Answers) func(net.Conn) io.ReadWriteCloser {
	return func(server net.Conn) io.ReadWriteCloser {
		if logIn == nil {
			return answers.Follow(server)
		}
		return answers.Follow(logIn(server))
	}
}

func (s *isolation) openNamespace(ctx context.Context, routes isolate.Routes, spec *proc.Spec) error {
	l := s.launcher
	image, err := s.image.options(l)
	if err != nil {
		return err
	}
	if s.namespace, err = isolate.Open(ctx, isolate.Options{SelfCommand: l.SelfCommand, Guard: l.Guard, Port: s.port, Routes: routes, Image: image, Folders: l.Folders()}); err != nil {
		return fmt.Errorf("isolate %s: %w", spec.Name, err)
	}
	spec.Launch, spec.Env = s.namespace.Launch, slices.DeleteFunc(spec.Env, isInheritedProxySetting)
	return s.image.enter(s.namespace, spec)
}

func (s *isolation) dialect() databases.Dialect {
	return s.launcher.Stack.Database.Descriptor().Dialect
}

func (s *isolation) brokerKind() brokers.Kind { return s.launcher.Stack.Broker.Descriptor().Kind }

// BrokerLogin returns what replaces a client's login to the broker. It returns nil for a broker that takes any client.
func BrokerLogin(kind brokers.Kind, a manifest.BrokerAddress) func(server net.Conn) io.ReadWriteCloser {
	account := login.Account{User: a.User, Password: a.Password}
	if u, err := url.Parse(a.URL); err == nil {
		account.Database = strings.TrimPrefix(u.Path, "/")
	}
	if handshake := driver.Of(kind).Login; handshake != nil {
		return handshake(account).Wrap
	}
	return nil
}

// isInheritedProxySetting recognizes this machine's HTTP_PROXY and the like. Such a proxy is not reachable, and would
// hide which hosts the program wants.
func isInheritedProxySetting(entry string) bool {
	name, value, _ := strings.Cut(entry, "=")
	return slices.Contains([]string{"http_proxy", "https_proxy", "all_proxy"}, strings.ToLower(name)) && value == os.Getenv(name)
}

func (s *isolation) close() error {
	if s == nil || s.namespace == nil {
		return nil
	}
	return s.namespace.Close()
}

func (s *isolation) attempts() []isolate.Attempt { return s.attemptsSince(time.Time{}) }

func (s *isolation) attemptsSince(begin time.Time) []isolate.Attempt {
	if s == nil || s.namespace == nil {
		return nil
	}
	return s.namespace.AttemptsSince(begin)
}

// describeRefused says what the program has asked for and not got, or returns "".
func (s *isolation) describeRefused() string {
	text := isolate.DescribeRefused(s.name, s.attempts(), s.brokerKind())
	if s.mysql != nil && s.mysql.HasReadLog() && len(s.mysql.Aliases().Names()) > 0 {
		text = strings.TrimPrefix(fmt.Sprintf("%s; %s reads the binary log, where the database %s has the trial's name, so hand it {{.Database.Name}} with env", text, s.name, s.mysql.Aliases().Names()[0]), "; ")
	}
	return text
}

// missingDatabasePattern matches the errors of MySQL that name a database which may not exist.
var missingDatabasePattern = lazyregexp.New(`Unknown database '([^']+)'|Table '([^'.]+)\.[^']+' doesn't exist`)

// fixForUnreplacedName returns the fix if a log shows that the server has seen another name than the trial's database has.
func (s *isolation) fixForUnreplacedName(log string) string {
	match := missingDatabasePattern.FindStringSubmatch(log)
	if s.mysql == nil || match == nil || s.mysql.Aliases().Exists(match[1]+match[2]) {
		return ""
	}
	return fmt.Sprintf("isolate has not replaced the database %s in that statement, so hand over {{.Database.Name}} with env, or leave the name out of the SQL", match[1]+match[2])
}

// explain adds to an error what the namespace has seen: connections that led nowhere, and a port that is not the
// manifest's.
func (s *isolation) explain(e *TargetError) *TargetError {
	if s == nil || s.namespace == nil {
		return e
	}
	e.Attempts = s.attempts()
	e.Refused = s.describeRefused()
	if fix := cmp.Or(s.fixForUnreplacedName(e.Cause+"\n"+e.Log), s.fixForMissingRight(e.Cause+"\n"+e.Log)); fix != "" {
		e.Mend = fix
	}
	if addrs := isolate.RefusedTLSAddrs(e.Attempts); len(addrs) > 0 && e.Stage == StageExit && !s.launcher.Target.TLS {
		e.Mend = fmt.Sprintf("if it needs %s, %s; otherwise %s", addrs[0], manifest.OfferTLSAdvice, cmp.Or(e.Mend, "check its log"))
	}
	if ready := s.launcher.Target.Process(s.role).Ready; e.Stage != StageReady || !ready.Port && ready.Get == "" {
		return e // the kernel takes milliseconds to list the ports
	}
	if ports := s.namespace.ListeningPorts(); len(ports) > 0 && !slices.Contains(ports, s.port) {
		list := strings.ReplaceAll(strings.Trim(fmt.Sprint(ports), "[]"), " ", " and ")
		fix := fmt.Sprintf("write the port that it serves as %s.port", s.role)
		if e.Mend != "" {
			fix += "; otherwise " + e.Mend
		}
		e.What, e.Mend = e.What+"; it listens on port "+list, fix
	}
	return e
}

// migrateInIsolation runs the migration command in a namespace that leads to the database and to the side services.
func (step *schemaStep) migrateInIsolation(ctx context.Context, a manifest.Addresses, spec proc.Spec, image *imageProcess, services *sideServices) (err error) {
	l := step.launcher
	board := l.NewBoard(wire.Options{Log: l.Log})
	s := &isolation{launcher: l, name: spec.Name, createsSchema: true, image: image, services: services, entrances: map[faults.Server]wire.Entrance{}}
	defer func() { err = errors.Join(err, board.Close(), s.close()) }()
	if _, err := s.addProxy(board, faults.App.Instance(0).To(faults.Postgres), l.Stack.Database.Addr(), step.migrationCodec(a.Database.Name)); err != nil {
		return err
	}
	if err := s.open(ctx, a, &spec); err != nil {
		return err
	}
	err = runCommand(ctx, StageSchema, spec, migrationTimeout)
	if failed, ok := errors.AsType[*TargetError](err); ok {
		s.explain(failed)
	}
	return err
}

// Attempts returns where the isolated instances have connected, or tried to. It also works after [Group.Release].
func (g *Group) Attempts() []isolate.Attempt { return g.AttemptsSince(time.Time{}) }

// AttemptsSince leaves out the addresses that have only been dialed earlier.
func (g *Group) AttemptsSince(begin time.Time) (all []isolate.Attempt) {
	for _, in := range g.withSpares() {
		for _, a := range in.isolation.attemptsSince(begin) {
			a.Role = in.ID.Role
			all = append(all, a)
		}
	}
	return all
}

// RefusedTLSByRole returns the addresses at which an isolated instance of each role has begun a TLS handshake in vain.
func (g *Group) RefusedTLSByRole() map[faults.Role][]string {
	addrsByRole := map[faults.Role][]string{}
	for _, in := range g.withSpares() {
		if addrs := isolate.RefusedTLSAddrs(in.isolation.attempts()); len(addrs) > 0 {
			addrsByRole[faults.Role(in.isolation.role).Base()] = addrs
		}
	}
	return addrsByRole
}

// RefusedAddrsOf returns the addresses of possible destinations that an isolated instance of the role has dialed in vain.
func (g *Group) RefusedAddrsOf(role faults.Role) (addrs []string) {
	for _, in := range g.withSpares() {
		for _, a := range in.isolation.attempts() {
			if in.ID.Is(role) && isolate.MayMissDestination(a) {
				addrs = append(addrs, a.Addr())
			}
		}
	}
	const maxAddrs = 3 // each gets a line in the report
	addrs = slices.Compact(slices.Sorted(slices.Values(addrs)))
	return addrs[:min(len(addrs), maxAddrs)]
}

// DescribeRefused returns a text for each isolated instance that has tried to reach something in vain.
func (g *Group) DescribeRefused() (texts []string) {
	for _, in := range g.withSpares() {
		if s := in.isolation; s != nil {
			if text := s.describeRefused(); text != "" {
				texts = append(texts, text)
			}
		}
	}
	return texts
}

// ListeningPorts returns the TCP ports on which an isolated instance listens now. It returns nil for any other instance.
func (in *Instance) ListeningPorts() []int {
	if in.isolation == nil || in.isolation.namespace == nil {
		return nil
	}
	return in.isolation.namespace.ListeningPorts()
}

// DialLike connects to the trial's server that the isolated instance would reach with such an attempt, so that any login works.
func (in *Instance) DialLike(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if in.isolation == nil {
		return nil, fmt.Errorf("%s is not isolated", in.ID)
	}
	return in.isolation.namespace.DialLike(ctx, a)
}

// Greetings returns what a test command needs to reach the servers of an isolated instance.
func (in *Instance) Greetings() isolate.Greetings {
	if in.isolation == nil {
		return isolate.Greetings{}
	}
	greetings := in.isolation.launcher.greetings(nil)
	greetings.Likeliest = append(greetings.Likeliest, isolate.Protocol(in.isolation.brokerKind()))
	return greetings
}

func (l *Launcher) greetings(env []string) isolate.Greetings {
	greetings := isolate.Greetings{ByAddr: map[string]isolate.Protocol{}, Env: env, Likeliest: []isolate.Protocol{isolate.Protocol(l.Stack.Database.Descriptor().Dialect)}}
	for addr, protocol := range l.Target.Protocols {
		greetings.ByAddr[addr] = isolate.Protocol(protocol)
	}
	// Without a topic, the broker may only be the one with which init begins.
	if b := l.Target.Broker; len(b.Topics) > 0 || b.Stream+b.ExistingStream != "" {
		greetings.Likeliest = append(greetings.Likeliest, isolate.Protocol(l.Stack.Broker.Descriptor().Kind))
	}
	return greetings
}
