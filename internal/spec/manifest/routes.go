package manifest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Requests says where the owner's requests come from. Exactly one of Run, File and Send is set. See docs/guides/init.md.
type Requests struct {
	// Run is a command that sends them to localhost at Port, such as the end-to-end tests. Dir is its working directory.
	// With any source, an isolated app or consumer reaches the app at Port too.
	Run  []string `yaml:"run,omitempty"`
	Dir  string   `yaml:"dir,omitempty"`
	Port int      `yaml:"port,omitempty"`
	// Servers says whose databases and brokers the command gets. The default is [SharedServers].
	Servers TestServers `json:",omitempty" yaml:"servers,omitempty"`
	// File is a recording that init has stored.
	File string `yaml:"file,omitempty"`
	// Send lists them.
	Send []Request `yaml:"send,omitempty"`
	// Waives is like [Route.Waives] for all routes, and for what the service does without any of them.
	Waives []string `json:",omitempty" yaml:"waives,omitempty"`
}

// TestServers says where the connections of a test command lead.
type TestServers string

const (
	// SharedServers are the service's, which the command may fill before it sends its requests.
	SharedServers TestServers = "shared"
	// OwnServers are for tests that run the service's code themselves. Their transactions become routes.
	OwnServers TestServers = "own"
	// EmptyServers are like those, and their databases lack the service's tables, as in a new container.
	EmptyServers TestServers = "empty"
)

// AreOwn is false for the servers of the service.
func (s TestServers) AreOwn() bool { return s == OwnServers || s == EmptyServers }

// Route is what the manifest says about one kind of request. A run learns each key that is left out.
type Route struct {
	// Decides lists the changes from which the outputs are due, such as "insert orders".
	Decides []string `yaml:"decides,omitempty"`
	// Owes has lines that [ParseOwed] reads. If it is empty and not nil, the route is not tested.
	Owes []string `yaml:"owes,omitempty"`
	// Key is the rule for the field that makes two requests the same, such as header:Idempotency-Key, or [NoKey].
	Key string `yaml:"key,omitempty"`
	// Once has the effects that all copies of the request together may have only once, as lines of a footprint.
	Once []string `yaml:"once,omitempty"`
	// Waives has the lines of Owes and Once that are not tested, although the route has them. An output takes its effects with it.
	Waives []string `json:",omitempty" yaml:"waives,omitempty"`
}

// IsTurnedOff reports whether the manifest keeps the route from being tested, with an empty list of what it owes.
func (r Route) IsTurnedOff() bool { return r.Owes != nil && len(r.Owes) == 0 }

// OwesJobs reports whether the route owes the rows of jobs. It then owes no message.
func OwesJobs(r Route) bool { return slices.ContainsFunc(r.Owes, isOwedByJob) }

func isOwedByJob(line string) bool {
	_, isOfJob := EffectOfJob(line)
	return isOfJob
}

// IsWaived takes a line of [Route.Owes] or [Route.Once].
func (r Route) IsWaived(line string) bool {
	output, _, _ := strings.Cut(line, owedThen)
	return slices.Contains(r.Waives, line) || slices.Contains(r.Waives, output)
}

// EntryOfRoute returns what the manifest says about the named route, with the waivers for all routes. It needs the key requests.
func EntryOfRoute(m Manifest, name string) Route {
	entry := m.Routes[name]
	entry.Waives = slices.Concat(entry.Waives, m.Requests.Waives)
	return entry
}

// NoKey says that each copy of a request is a new one.
const NoKey = "none"

// OwedTo stands between the type of a message and the name of a further destination.
const OwedTo = " to "

const owedThen = " -> "

// Owed is a line of [Route.Owes]: a message, or what a consumer does for it.
type Owed struct {
	Type string
	// Program is empty for the message itself.
	Program faults.Role
	Effect  Effect
}

// ParseOwed reads a line such as "order.paid", "mail to smtp" or "order.paid -> consumer insert invoices".
func ParseOwed(line string) (Owed, error) {
	eventType, rest, hasEffect := strings.Cut(line, owedThen)
	if !hasEffect {
		return Owed{Type: line}, nil
	}
	program, text, _ := strings.Cut(rest, " ")
	effect, err := ParseEffect(text)
	return Owed{eventType, faults.Role(program), effect}, err
}

// String leaves out the effect's value and count, which depend on the request's data.
func (o Owed) String() string {
	if o.Program == "" {
		return o.Type
	}
	o.Effect.Value, o.Effect.Times = "", 1
	return o.Type + owedThen + string(o.Program) + " " + o.Effect.String()
}

const owedByJob = "job "

// OwedByJob returns the line for a change that a worker makes for a row of a queue in the database, such as "job insert invoices".
func OwedByJob(e Effect) string {
	e.Value, e.Times = "", 1
	return owedByJob + e.String()
}

// EffectOfJob reads a result of [OwedByJob].
func EffectOfJob(line string) (_ Effect, isOfJob bool) {
	text, hasPrefix := strings.CutPrefix(line, owedByJob)
	e, err := ParseEffect(text)
	changesRows := e.Verb != CallOut && e.Verb != Ignore
	return e, hasPrefix && err == nil && changesRows
}

// Destination returns the name of the further destination, or "".
func (o Owed) Destination() string {
	_, name, _ := strings.Cut(o.Type, OwedTo)
	return name
}

// queryOfRoutes is the key committed in a result of [WithoutOrders].
const queryOfRoutes = "SELECT 'routes' LIMIT 0"

// HasOnlyRoutes reports whether the manifest describes no order, so that all requests come from the key requests.
func HasOnlyRoutes(m Manifest) bool {
	hasOrder := len(m.App.Place) > 0 || HasPipedApp(m) && m.Committed != ""
	return m.Requests != nil && (m.Committed == queryOfRoutes || !hasOrder)
}

// takesRequests reports whether the app listens on a port.
func (m Manifest) takesRequests() bool {
	return len(m.App.Place) > 0 || m.Requests != nil && !HasPipedApp(m)
}

// WithoutOrders returns a target with the key requests as the trials of its routes see it. The keys about orders get stand-ins
// that find nothing, because the commit log and the messages themselves take their place.
func WithoutOrders(t Target) Target {
	t.Manifest = WithOnlyRoutes(t.Manifest)
	t.Committed = queryOfRoutes
	if !HasPipedApp(t.Manifest) {
		t.App.Place = []Request{{HTTP: "POST /"}}
	}
	standIn := func(own EventRules) EventRules {
		return EventRules{Order: "topic", ID: "key", Type: "topic", Format: own.Format}
	}
	t.Event, t.Destinations = standIn(t.Event), maps.Clone(t.Destinations)
	for name, d := range t.Destinations {
		d.Event, d.Events = standIn(d.Event), map[string][]string{}
		t.Destinations[name] = d
	}
	return t
}

func checkRequestSource(t Target, f *problemList) {
	r := t.Requests
	sources := keysThatAreSet([]manifestKeyPresence{{"run", len(r.Run) > 0}, {"file", r.File != ""}, {"send", len(r.Send) > 0}})
	switch {
	case f.hasProblem("requests"):
	case len(sources) != 1:
		f.add("requests", "write exactly one of run (your test command), file (a stored recording) and send (a list of requests)")
	case HasPipedApp(t.Manifest):
		f.add("requests", "the app takes no requests, because it has stdio or sql; leave one of them out")
	case r.Servers != "" && r.Servers != SharedServers && !r.Servers.AreOwn():
		f.add("requests.servers", "%q is unknown; write %s, %s or %s", r.Servers, SharedServers, OwnServers, EmptyServers)
	case r.Servers.AreOwn() && (len(r.Run) == 0 || !t.Isolate):
		f.add("requests.servers", "only a test command in isolation can have servers of its own; write requests.run and isolate: true, or leave the key out")
	case len(r.Run) > 0 && r.Port == 0 && !r.Servers.AreOwn(), r.Port < 0, r.Port > math.MaxUint16:
		f.add("requests.port", "write the port to which the requests are sent, from 1 to %d", math.MaxUint16)
	case len(r.Run) == 0 && r.Dir != "":
		f.add("requests", "dir belongs to run; leave it out")
	case len(r.Send) > 0:
		checkRequests("requests.send", r.Send, t.namesSavedBySetup(), setupTemplateScope, f)
	}
}

var changePattern = lazyregexp.New(`^((insert|update|delete|truncate) \S.*|message)$`)

func checkRoutes(t Target, f *problemList) {
	switch hasOrder := len(t.App.Place) > 0 || HasPipedApp(t.Manifest); {
	case t.Requests != nil:
		checkRequestSource(t, f)
		checkNoKeysOfOrders(t.Manifest, f)
	case len(t.Routes) > 0 && (!hasOrder || len(MissingQueries(t.Manifest)) == 0):
		f.add("routes", "nothing sends these requests; name your test command: requests: {run: [npm, run, e2e], port: 3000}")
		return
	}
	for _, name := range slices.Sorted(maps.Keys(t.Routes)) {
		key := yamlfile.JoinKey("routes", name)
		for i, change := range t.Routes[name].Decides {
			if !changePattern.MatchString(change) {
				f.add(fmt.Sprintf("%s.decides[%d]", key, i), "%q is no change; write insert, update or delete, and a table", change)
			}
		}
		for i, line := range t.Routes[name].Owes {
			if err := checkOwed(t, line); err != nil {
				f.add(fmt.Sprintf("%s.owes[%d]", key, i), "%v", err)
			}
		}
		if r := t.Routes[name]; OwesJobs(r) && len(lists.Keep(r.Owes, isOwedByJob)) < len(r.Owes) {
			f.add(key+".owes", "the rows of jobs and the messages of one request are two routes; list one of them under %q", name+" #2")
		}
		checkResend(key, t.Routes[name], f)
	}
}

var requestKeyPattern = lazyregexp.New(`^(|` + NoKey + `|header:[^\s:]+|body:\$[.\[].+)$`)

func checkResend(key string, r Route, f *problemList) {
	if !requestKeyPattern.MatchString(r.Key) {
		f.add(key+".key", "%q names no field of a request; write header:Idempotency-Key, body:$.id or %s", r.Key, NoKey)
	}
	for i, line := range r.Once {
		if _, err := ParseEffect(line); err != nil {
			f.add(fmt.Sprintf("%s.once[%d]", key, i), "%v", err)
		}
	}
}

// checkNoKeysOfOrders refuses the keys that no trial of a route would read.
func checkNoKeysOfOrders(m Manifest, f *problemList) {
	if !HasOnlyRoutes(m) {
		return
	}
	keys := []manifestKeyPresence{
		{"committed", m.Committed != ""}, {"pending", m.Pending != ""}, {"operations", len(m.Operations) > 0}, {"state", m.State != nil},
		{"handlers", m.Handlers != nil}, {"limits.gives-up", m.Limits.GivesUp != ""}, {"event", m.Event != EventRules{Format: m.Event.Format}},
	}
	for _, c := range ConsumersOf(m) {
		keys = append(keys, manifestKeyPresence{c.Key + ".applied", c.Applied != ""}, manifestKeyPresence{c.Key + ".effects", len(c.effectLines()) > 0})
	}
	for _, key := range keysThatAreSet(keys) {
		f.add(key, "the key is about the orders of app.place, and this manifest has only routes; leave it out, or add app.place")
	}
}

func checkOwed(t Target, line string) error {
	owed, err := ParseOwed(line)
	switch name := owed.Destination(); {
	case err != nil:
		return err
	case strings.TrimSpace(owed.Type) == "":
		return fmt.Errorf("%q names no message; write its type, such as order.placed", line)
	case name != "" && t.Destinations[name].Kind == "":
		return fmt.Errorf("there is no destination %q; %s", name, yamlfile.SuggestName(name, DestinationNames(t.Manifest)))
	case owed.Program == "":
		return nil
	case owed.Program == GuestIn(faults.App), owed.Program == GuestIn(faults.Relay):
	case !slices.ContainsFunc(StartedConsumers(t.Manifest), func(c ConsumerProgram) bool { return c.Key == string(owed.Program) }):
		return fmt.Errorf("there is no consumer %q; write consumer or consumers.NAME after the arrow", owed.Program)
	}
	return checkEffect(t, owed.Effect.String())
}
