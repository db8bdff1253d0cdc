package propose

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// Set says what a part is; what follows from it is proposed anew. An empty text takes
// the optional parts pending, ready and topic away. The forms are
//
//	order        POST /orders {"ref": "{{.Order}}"}, or the words "sql" and statements
//	             with semicolons between them, or the word "stdio"
//	start, relay a command; relay also the word "app"
//	ready        GET /path, the word "port", or the word "log" and a regular expression
//	schema       SQL files, a command, the words "by app", or the word "none"
//	broker-kind  one of [manifest.BrokerKinds]
//	topic        subjects of NATS, exchanges of RabbitMQ, topics of Kafka, or queues of SQS; empty:
//	             the harness makes one, and the stream for it too
//
// and the manifest's own for all others. Whether the manifest is sound then, [Proposal.Check]
// says.
func (p *Proposal) Set(part Part, text string) error {
	before, was := p.given[part]
	p.given[part] = strings.TrimSpace(text)
	err := p.propose()
	if err == nil {
		return nil
	}
	delete(p.given, part)
	if was {
		p.given[part] = before
	}
	return errors.Join(err, p.propose())
}

// SetEnv sets a variable for every process that is started.
func (p *Proposal) SetEnv(name, value string) error {
	if !variableName().MatchString(name) {
		return fmt.Errorf("%q cannot be a variable's name", name)
	}
	p.givenEnv[name] = value
	return p.propose()
}

// take lets a text that was given stand for a part.
func (p *Proposal) take(part Part, text string) error {
	if text == "" && part != Pending && part != Ready && part != Topic {
		return errors.New("it is empty")
	}
	if !utf8.ValidString(text) {
		return errors.New("it is no text in UTF-8, as a manifest is")
	}
	switch part {
	case Order:
		return p.takeOrder(text)
	case Start:
		return p.takeStart(text)
	case Ready:
		p.m.App.Ready = targets.Ready{}
		log, isLog := strings.CutPrefix(text, "log ")
		get, isGet := strings.CutPrefix(text, "GET ")
		switch {
		case isLog:
			p.m.App.Ready.Log = log
		case isGet && strings.HasPrefix(get, "/"):
			p.m.App.Ready.Get = get
		case text == "port":
			p.m.App.Ready.Port = true
		case text != "":
			return fmt.Errorf("%q says not when it is ready: write GET /path, port, or log and a regular expression", text)
		}
	case Schema:
		return p.takeSchema(text)
	case Relay:
		return p.takePublisher(text)
	case Broker:
		if !slices.Contains(manifest.BrokerKinds(), text) {
			return fmt.Errorf("%q is no kind of broker that is supported: there are %s", text, strings.Join(manifest.BrokerKinds(), ", "))
		}
		p.m.Broker.Kind = text
	case Topic:
		if p.m.Broker.Topics = strings.Fields(text); text == "" {
			p.m.Broker.Topics, p.m.Broker.Stream = nil, "" // the harness makes them
		}
	case Committed:
		p.m.Committed = text
	case Pending:
		p.m.Pending = text
	case EventOrder:
		p.m.Event.Order = text
	case EventID:
		p.m.Event.ID = text
	default:
		return fmt.Errorf("there is no part %q", part)
	}
	p.found(part, asGiven)
	return nil
}

// asGiven is the note of a part that was set.
const asGiven = "as given"

func (p *Proposal) takeStart(text string) error {
	words, err := splitWords(text)
	if err != nil {
		return err
	}
	if len(p.m.App.SQL) > 0 {
		return errors.New("sql is run by the harness itself: there is nothing to start")
	}
	if prog := p.programOf(words); prog != nil && prog != p.app {
		p.startBy(prog)
	}
	if !slices.Equal(words, p.m.App.Start) {
		p.m.App.Start = words
		p.found(Start, asGiven)
	}
	delete(p.absent, Start)
	return nil
}

func (p *Proposal) takePublisher(text string) error {
	words, err := splitWords(text)
	if err != nil {
		return err
	}
	switch prog := p.programOf(words); {
	case text == "app":
		p.m.Relay, p.relay = targets.Relay{InApp: true}, p.app
		if p.app != nil {
			p.calls, p.callers = publishes(p.app.files), p.app.files
		}
	case prog != nil:
		p.takeRelay(prog, publishes(prog.files), words, asGiven)
	default:
		p.m.Relay, p.relay = targets.Relay{Process: targets.Process{Start: words}}, nil
	}
	p.found(Relay, asGiven)
	return nil
}

func (p *Proposal) programOf(words []string) *program {
	for _, prog := range p.programs {
		if slices.Equal(prog.start, words) {
			return prog
		}
	}
	for _, prog := range p.programs {
		if prog.mentions(words) {
			return prog
		}
	}
	return nil
}

func (p *Proposal) takeOrder(text string) error {
	statements, isSQL := strings.CutPrefix(text, "sql ")
	switch {
	case text == "stdio":
		p.m.App.SQL, p.m.App.Place, p.m.App.Stdio = nil, nil, true
	case isSQL:
		p.m.App = targets.App{SQL: splitStatements(statements)}
		p.m.Build, p.app = nil, nil
		p.found(Start)
		p.found(Ready)
		p.tokenOfStatements()
	default:
		method, rest, _ := strings.Cut(text, " ")
		place, body, _ := strings.Cut(strings.TrimSpace(rest), " ")
		if place == "" || strings.ToUpper(method) != method {
			return fmt.Errorf(`%q is no way in: write a request, such as POST /orders {"ref": "{{.Order}}"}, or "sql" and statements, or "stdio"`, short(text))
		}
		p.takeRequest(method, place, strings.TrimSpace(body))
		return nil
	}
	p.found(Order, asGiven)
	return nil
}

func (p *Proposal) takeRequest(method, place, body string) {
	if i := slices.IndexFunc(p.routes, func(c candidate) bool { return c.takes(method, place) }); i >= 0 {
		p.takeRoute(p.routes[i])
		p.m.App.Place[0].HTTP = method + " " + place
		if body == "" {
			return
		}
	} else {
		p.m.App.SQL, p.m.App.Stdio = nil, false
		p.m.App.Place = []targets.Request{{HTTP: method + " " + place}}
		p.token, p.hasToken = token{}, false
		if len(p.m.App.Start) == 0 && p.absent[Start] == "" {
			p.lacks(Start, "what takes the orders was not found")
		}
	}
	p.m.App.Place[0].Body = body
	switch inPath := strings.Contains(place, "{{"); {
	case body == "" && !inPath:
		p.lacks(Order, "which fields the body of "+method+" "+place+" has")
		return
	case !inPath || hasOrder(body):
		p.tokenOfBody(body)
	case !p.hasToken:
		p.bestColumn()
	}
	p.found(Order, asGiven)
}

// hasOrder tells whether a template has the order's name in it, or the UUID that stands for it.
func hasOrder(text string) bool { return containsAny(text, "{{.Order}}", "{{.UUID}}") }

// tokenOfBody learns from a body that was given which field is the order's.
func (p *Proposal) tokenOfBody(body string) {
	fields := decoded[map[string]any]([]byte(body))
	var list []field
	uuid := false
	for _, name := range sortedKeys(fields) {
		if text, _ := fields[name].(string); hasOrder(text) {
			list = append(list, field{name: name, kind: "unknown"})
			uuid = uuid || strings.Contains(text, "{{.UUID}}")
		}
	}
	p.token, p.hasToken = p.tokenAmong(list)
	p.token.uuid = uuid
}

// tokenOfStatements learns it from statements.
func (p *Proposal) tokenOfStatements() {
	p.token, p.hasToken = token{}, false
	s := newSource("", golang, strings.Join(p.m.App.SQL, ";\n"))
	if s == nil || p.orders == nil {
		return
	}
	for _, x := range insertsOf([]*source{s}) {
		for _, c := range p.orders.columns {
			given := x.given[c.name]
			if sameTable(x.table, p.orders.name) && hasOrder(given) && !p.hasToken {
				p.token, p.hasToken = token{field: field{name: c.name}, column: c, uuid: strings.Contains(given, "UUID")}, true
			}
		}
	}
}

// readTables reads SQL files that lie elsewhere.
func (p *Proposal) readTables(names []string) {
	for _, name := range names {
		if p.t.file(path.Clean(name)) != nil {
			continue
		}
		text, err := fs.ReadFile(p.folder, name)
		if err != nil || len(text) > mostFile || !utf8.Valid(text) || !readable(name) {
			continue // whether it can be read at all Check tells
		}
		if s := newSource(name, sqlText, string(text)); s != nil {
			p.tables = tablesIn(s, p.tables)
		}
	}
	p.orders, p.outbox = ordersTable(p.tables, p.inserts), outboxTable(p.tables)
}

func (p *Proposal) takeSchema(text string) error {
	p.m.Schema = targets.Schema{}
	p.found(Schema, asGiven)
	switch text {
	case "none":
		return nil
	case "by app":
		p.m.Schema.ByApp = true
		return nil
	}
	words, err := splitWords(text)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(words, func(w string) bool { return !strings.HasSuffix(strings.ToLower(w), ".sql") }) {
		p.m.Schema.Files = words
		p.readTables(words)
		return nil
	}
	p.m.Schema.Run = words
	return nil
}
