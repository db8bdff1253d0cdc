package propose

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// Part is a part of the manifest that can be asked for, and answered.
type Part string

// The parts, in the order in which they are asked for.
const (
	Order      Part = "order"       // how an order gets in
	Start      Part = "start"       // how the service is started
	Ready      Part = "ready"       // when it is up
	Schema     Part = "schema"      // how the tables are made
	Relay      Part = "relay"       // what publishes
	Broker     Part = "broker-kind" // the kind of the broker that it publishes to
	Topic      Part = "topic"       // the subject or the exchange, where the service has one of its own
	Committed  Part = "committed"   // the query for committed orders
	Pending    Part = "pending"     // the query for what is to be published
	EventOrder Part = "event-order" // how an event names its order
	EventID    Part = "event-id"    // how an event carries its id
)

// Parts are all parts, in their order.
func Parts() []Part {
	return []Part{Order, Start, Ready, Schema, Relay, Broker, Topic, Committed, Pending, EventOrder, EventID}
}

// Proposal is a manifest in the making. What was found is there from the start; what was
// not can be set. It is not for several goroutines at once.
type Proposal struct {
	m targets.Manifest
	// notes are the comments of a part; absent says what was looked for in vain.
	notes  map[Part][]string
	absent map[Part]string
	env    map[Part][]entry // of what is run for Start, Relay and Schema
	// also are comments that belong to no part.
	also []string
	// named are the supported brokers that the folder names, by kind; others are the others,
	// with their places.
	named  map[string]Place
	others []string
	// differing: the service declares an exchange that the harness cannot make for it.
	differing bool
	// queueNotes say where the queues were found.
	queueNotes []string
	// given is what was set, and givenEnv the variables that were.
	given    map[Part]string
	givenEnv map[string]string

	folder   fs.FS
	t        *tree
	set      setting
	programs []*program // what can be started, the likeliest first
	tables   []table
	inserts  []insert
	made     []insert  // by a model's class
	calls    []publish // of what publishes
	callers  []*source // the program that has them
	orders   *table
	outbox   *table
	token    token
	hasToken bool
	app      *program
	relay    *program
	routes   []candidate
}

// Look looks at a folder and proposes a manifest with this name. An error says that
// the folder itself cannot be read, or that ctx has ended.
func Look(ctx context.Context, folder fs.FS, name string) (*Proposal, error) {
	t, err := read(ctx, folder)
	if err != nil {
		return nil, err
	}
	p := &Proposal{folder: folder, t: t, given: map[Part]string{}, givenEnv: map[string]string{}}
	p.m.Name = goodName(name)
	p.survey()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return p, p.propose()
}

// propose finds every part anew, and lets what was set stand in its place: much of what
// is found follows from it.
func (p *Proposal) propose() error {
	p.m = targets.Manifest{Name: p.m.Name}
	p.notes, p.absent, p.env = map[Part][]string{}, map[Part]string{}, map[Part][]entry{}
	p.also, p.routes, p.calls, p.callers, p.queueNotes = nil, nil, nil, nil, nil
	p.app, p.relay, p.token, p.hasToken, p.differing = nil, nil, token{}, false, false
	if p.t.partly != "" {
		p.also = append(p.also, "This folder is large: "+p.t.partly+".")
	}
	for _, step := range []struct {
		find  func()
		parts []Part
	}{
		{p.findOrder, []Part{Order, Start, Ready}}, {p.findSchema, []Part{Schema}}, {p.findRelay, []Part{Relay}},
		{p.findBroker, []Part{Broker}}, {p.findTopic, []Part{Topic}},
		{p.findLedgers, []Part{Committed, Pending}}, {p.findEvent, []Part{EventOrder, EventID}},
	} {
		step.find()
		for _, part := range step.parts {
			text, given := p.given[part]
			if !given {
				continue
			}
			if err := p.take(part, text); err != nil {
				return fmt.Errorf("%s: %w", part, err)
			}
		}
	}
	p.findEnvironment()
	return nil
}

// notOfAName is a character that a manifest's name cannot have.
var notOfAName = lazily(`[^A-Za-z0-9._-]`)

// goodName makes a name that a manifest can have.
func goodName(name string) string {
	const longest = 64
	good := strings.Trim(notOfAName().ReplaceAllString(name, "-"), "._-")
	return cmp.Or(strings.TrimRight(good[:min(len(good), longest)], "._-"), "my-outbox")
}

// survey reads what the other steps look things up in.
func (p *Proposal) survey() {
	p.set = settingOf(p.t)
	p.programs = slices.Concat(goPrograms(p.t), javaPrograms(p.t), nodePrograms(p.t), pythonPrograms(p.t))
	for _, s := range p.t.of(sqlText) {
		if !downName().MatchString(path.Base(s.path)) {
			p.tables = tablesIn(s, p.tables)
		}
	}
	code := codeIn(p.t.files)
	for _, s := range code {
		if !strings.Contains(s.path, "migrations/") {
			p.tables = modelsIn(s, tablesIn(s, p.tables))
		}
	}
	p.inserts = insertsOf(code)
	for _, x := range p.inserts {
		// A table that is made elsewhere is known by what is written into it.
		if x.table != "" && indexOfTable(p.tables, x.table) < 0 {
			t := table{name: x.table, where: x.where()}
			for _, name := range x.columns {
				if name != "" {
					t.columns = append(t.columns, column{name: name, where: x.where()})
				}
			}
			p.tables = append(p.tables, t)
		}
	}
	p.made = constructed(code, p.tables)
	p.orders = ordersTable(p.tables, p.inserts)
	p.outbox = outboxTable(p.tables)
	p.surveyBrokers(code)
}

// Lack is a part that was not found and has to be set.
type Lack struct {
	Part Part
	// Text says what was looked for.
	Text string
}

// Missing are the parts that the manifest cannot do without, and that were neither
// found nor set.
func (p *Proposal) Missing() []Lack {
	var list []Lack
	for _, part := range Parts() {
		if text := p.absent[part]; text != "" && p.needs(part) {
			list = append(list, Lack{part, text})
		}
	}
	return list
}

func (p *Proposal) needs(part Part) bool {
	switch part {
	case Start:
		return len(p.m.App.SQL) == 0
	case Pending, Ready, Topic:
		return false
	case Broker:
		return len(p.named) > 1 // without one it is NATS
	}
	return true
}

// Why tells of a part where it was found, or what was looked for in vain; a line each.
func (p *Proposal) Why(part Part) []string {
	var lines []string
	if text := p.absent[part]; text != "" {
		lines = append(lines, "NOT FOUND: "+text)
	}
	return append(lines, p.notes[part]...)
}

// Value is a part as it can be given to [Proposal.Set]; empty where there is none.
func (p *Proposal) Value(part Part) string {
	m := p.m
	switch part {
	case Order:
		switch {
		case m.App.Stdio:
			return "stdio"
		case len(m.App.SQL) > 0:
			return "sql " + strings.Join(m.App.SQL, "; ")
		case len(m.App.Place) > 0:
			return strings.TrimSpace(m.App.Place[0].HTTP + " " + m.App.Place[0].Body)
		}
	case Start:
		return joinWords(m.App.Start)
	case Ready:
		switch {
		case m.App.Ready.Get != "":
			return "GET " + m.App.Ready.Get
		case m.App.Ready.Port:
			return "port"
		case m.App.Ready.Log != "":
			return "log " + m.App.Ready.Log
		}
	case Schema:
		switch {
		case m.Schema.ByApp:
			return "by app"
		case len(m.Schema.Run) > 0:
			return joinWords(m.Schema.Run)
		}
		return joinWords(m.Schema.Files)
	case Relay:
		if m.Relay.InApp {
			return "app"
		}
		return joinWords(m.Relay.Start)
	case Broker:
		if !p.Seen(Broker) && !p.needs(Broker) {
			return natsKind
		}
		return m.Broker.Kind
	case Topic:
		return strings.Join(m.Broker.Topics, " ")
	case Committed:
		return m.Committed
	case Pending:
		return m.Pending
	case EventOrder:
		return m.Event.Order
	case EventID:
		return m.Event.ID
	}
	return ""
}

func (p *Proposal) found(part Part, notes ...string) {
	delete(p.absent, part)
	p.notes[part] = notes
}

func (p *Proposal) lacks(part Part, text string, notes ...string) {
	p.absent[part], p.notes[part] = text, notes
}
