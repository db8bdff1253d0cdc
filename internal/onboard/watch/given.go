package watch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// Part is something that the user can tell init. Its value is the name of its flag.
type Part string

// These constants are the parts. Order is the older form of Request, which also takes SQL and stdio.
const (
	Start      Part = "start"
	Request    Part = "request"
	Requests   Part = "requests"
	Setup      Part = "setup"
	Order      Part = "order"
	Service    Part = "service"
	EnvFile    Part = "env-file"
	Ready      Part = "ready"
	Schema     Part = "schema"
	Relay      Part = "relay"
	Consumer   Part = "consumer"
	Broker     Part = "broker-kind"
	Topic      Part = "topic"
	Committed  Part = "committed"
	Pending    Part = "pending"
	EventOrder Part = "event-order"
	EventID    Part = "event-id"
)

// Key returns the manifest's key for the part.
func (p Part) Key() draft.Key {
	if key, ok := map[Part]draft.Key{
		Start: "app.start", Request: "app.place", Requests: "app.place", Order: "app.place", Ready: "app.ready", Broker: "broker.kind", Topic: "broker.topics",
		Service: "services", EventOrder: "event.order", EventID: "event.id",
	}[p]; ok {
		return key
	}
	return draft.Key(p)
}

// Set takes the user's text for a part. Watching never changes such a part. An empty text leaves out Pending, Ready or Topic.
func (in *Init) Set(part Part, text string) error {
	switch text = strings.TrimSpace(text); {
	case text == "" && part != Pending && part != Ready && part != Topic:
		return errors.New("it is empty")
	case !utf8.ValidString(text):
		return errors.New("it is not valid UTF-8")
	}
	if c, rest, ok := in.cutConsumer(text); ok && part == Schema {
		return in.setConsumerSchema(c, rest)
	}
	if name, rest, ok := in.cutProcess(text); ok && part == Schema {
		return in.keepSchemaFor(name, rest)
	}
	if err := in.parse(part, text); err != nil {
		return err
	}
	in.isGiven[part.Key()] = true
	if part != Consumer || in.Draft.Manifest.Consumer != nil { // the note of a key that is not set would stand alone
		in.Draft.Note(part.Key(), "You gave this.")
	}
	return nil
}

// IsGiven reports whether the user has given the key.
func (in *Init) IsGiven(key draft.Key) bool { return in.isGiven[key] }

func (in *Init) parse(part Part, text string) (err error) {
	m := &in.Draft.Manifest
	switch part {
	case Start:
		return in.parseCommand(manifest.RoleApp, &m.App.Process, text)
	case Request, Order:
		return in.parseOrder(text, part == Request)
	case Requests:
		return in.parseRecording(text)
	case Setup:
		steps, err := in.parseSetup(text)
		if err != nil {
			return err
		}
		m.Setup = append(m.Setup, steps...)
	case Service:
		return in.parseService(text)
	case EnvFile:
		return in.addEnvFile(text)
	case Ready:
		m.App.Ready, err = parseReady(text)
	case Schema:
		return in.parseSchema(text)
	case Relay:
		return in.parseRelay(text)
	case Consumer:
		return in.parseConsumer(text)
	case Broker:
		if !slices.Contains(manifest.BrokerKinds(), text) {
			return fmt.Errorf("%q is not a supported broker: give one of %s", text, strings.Join(manifest.BrokerKinds(), ", "))
		}
		m.Broker.Kind = text
	case Topic:
		m.Broker.Topics = strings.Fields(text)
	default:
		*map[Part]*string{Committed: &m.Committed, Pending: &m.Pending, EventOrder: &m.Event.Order, EventID: &m.Event.ID}[part] = text
	}
	return err
}

func (in *Init) parseCommand(role string, p *manifest.Process, text string) (err error) {
	p.Start, in.ownEnvByRole[role], err = request.SplitCommand(text)
	return err
}

// parseService reads a side service as PORT=COMMAND. The port is the one at which the roles expect it.
func (in *Init) parseService(text string) (err error) {
	number, command, _ := strings.Cut(text, "=")
	port, err := strconv.Atoi(number)
	if err != nil {
		return errors.New("give the port at which your service expects it, an equals sign, and a command that listens on {{.Port}}")
	}
	service := manifest.Service{Replaces: []int{port}}
	if service.Start, service.Env, err = request.SplitCommand(command); err != nil {
		return err
	}
	if in.Draft.Manifest.Services == nil {
		in.Draft.Manifest.Services = map[string]manifest.Service{}
	}
	in.Draft.Manifest.Services["port"+number] = service
	return nil
}

// parseOrder reads a way to place an order. It replaces the earlier ones, unless it is a request that may follow them.
func (in *Init) parseOrder(text string, mayFollow bool) error {
	app := &in.Draft.Manifest.App
	if !mayFollow || text == "stdio" || strings.HasPrefix(text, "sql ") {
		in.requests = nil
		delete(in.Draft.Notes, operationsKey)
	}
	app.Place, app.SQL, app.Stdio = nil, nil, text == "stdio"
	if statements, isSQL := strings.CutPrefix(text, "sql "); isSQL {
		app.SQL = sqlfile.Statements(statements)
	} else if !app.Stdio {
		parsed, err := in.parseRequest(text)
		if err != nil {
			return err
		}
		in.addRequest(parsed)
	}
	return nil
}

// parseRequest reads a request that comes after the setup steps and the requests which were given so far.
func (in *Init) parseRequest(text string) (request.Parsed, error) {
	parsed, err := request.Parse(text, request.Options{Folder: manifest.Folder(in.dir), HasEarlierAnswers: len(in.Draft.Manifest.Setup)+len(in.requests) > 0})
	in.quotedNames = append(in.quotedNames, parsed.QuotedNames...)
	return parsed, err
}

func parseReady(text string) (manifest.Ready, error) {
	if pattern, ok := strings.CutPrefix(text, "log "); ok {
		return manifest.Ready{Log: pattern}, nil
	}
	if path, ok := strings.CutPrefix(text, "GET /"); ok {
		return manifest.Ready{Get: "/" + path}, nil
	}
	if text != "" && text != "port" {
		return manifest.Ready{}, fmt.Errorf("%q does not say when the service is ready: write GET /path, port, or log and a regular expression", text)
	}
	return manifest.Ready{Port: text == "port"}, nil
}

var variableNamePattern = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// SetEnv sets a variable for every process of the service, or for one if the name has the form ROLE:NAME.
func (in *Init) SetEnv(name, value string) error {
	key, name, err := in.cutEnvRole(name)
	if err != nil {
		return err
	}
	if !variableNamePattern.MatchString(name) {
		return fmt.Errorf("%q cannot be a variable's name", name)
	}
	if in.givenEnvByKey[key] == nil {
		in.givenEnvByKey[key] = map[string]variable{}
	}
	in.givenEnvByKey[key][name] = variable{value: value, why: "You gave this."}
	return nil
}

// brokerPattern matches the templates that a manifest without a broker cannot use.
var brokerPattern = lazyregexp.New(`\{\{\s*\.(Broker|Topic|Stream)\b`)

// env returns the variables of all processes. Those that the user gave replace those that init found.
func (in *Init) env() map[string]variable {
	env := maps.Clone(in.foundEnv)
	maps.DeleteFunc(env, func(_ string, v variable) bool {
		return in.destination().IsAbsent && brokerPattern.MatchString(v.value)
	})
	maps.Copy(env, in.givenEnvByKey[""])
	return env
}
