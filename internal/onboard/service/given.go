package service

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// Part is something that the user can tell init. Its value is the name of its flag.
type Part string

// These constants are the parts. Order is the older form of Request, which also takes SQL and stdio.
const (
	Start       Part = "start"
	Request     Part = "request"
	Requests    Part = "requests"
	Setup       Part = "setup"
	Order       Part = "order"
	SideService Part = "service"
	EnvFile     Part = "env-file"
	Ready       Part = "ready"
	Schema      Part = "schema"
	Relay       Part = "relay"
	Consumer    Part = "consumer"
	Broker      Part = "broker-kind"
	Topic       Part = "topic"
	Committed   Part = "committed"
	Pending     Part = "pending"
	EventOrder  Part = "event-order"
	EventID     Part = "event-id"
)

// Key returns the manifest's key for the part.
func (p Part) Key() draft.Key {
	if key, ok := map[Part]draft.Key{
		Start: "app.start", Request: RequestsKey, Order: RequestsKey, Ready: "app.ready", Broker: "broker.kind", Topic: "broker.topics",
		SideService: "services", EventOrder: "event.order", EventID: "event.id",
	}[p]; ok {
		return key
	}
	return draft.Key(p)
}

// Set takes the user's text for a part. Watching never changes such a part. An empty text leaves out Pending, Ready or Topic.
func (svc *Service) Set(part Part, text string) error {
	switch text = strings.TrimSpace(text); {
	case text == "" && part != Pending && part != Ready && part != Topic:
		return errors.New("it is empty")
	case !utf8.ValidString(text):
		return errors.New("it is not valid UTF-8")
	}
	if c, rest, ok := svc.cutConsumer(text); ok && part == Schema {
		return svc.setConsumerSchema(c, rest)
	}
	if name, rest, ok := svc.cutProcess(text); ok && part == Schema {
		return svc.keepSchemaFor(name, rest)
	}
	if err := svc.Parse(part, text); err != nil {
		return err
	}
	svc.isGiven[part.Key()] = true
	if isSet := part != Consumer || svc.Draft.Manifest.Consumer != nil; isSet && part.Key() != RequestsKey { // the note of a key that is not set would stand alone
		svc.Draft.Note(part.Key(), "You gave this.")
	}
	return nil
}

// IsGiven reports whether the user has given the key.
func (svc *Service) IsGiven(key draft.Key) bool { return svc.isGiven[key] }

// Parse is [Service.Set] for a text that init has found, which a later start may still change.
func (svc *Service) Parse(part Part, text string) (err error) {
	m := &svc.Draft.Manifest
	switch part {
	case Start:
		return svc.parseCommand(manifest.RoleApp, &m.App.Process, text)
	case Request, Order:
		return svc.parseOrder(text, part == Request)
	case Requests:
		return svc.ParseRecording(text)
	case Setup:
		steps, err := svc.parseSetup(text)
		if err != nil {
			return err
		}
		m.Setup = append(m.Setup, steps...)
	case SideService:
		return svc.parseService(text)
	case EnvFile:
		return svc.addEnvFile(text)
	case Ready:
		m.App.Ready, err = parseReady(text)
	case Schema:
		return svc.parseSchema(text)
	case Relay:
		return svc.parseRelay(text)
	case Consumer:
		return svc.parseConsumer(text)
	case Broker:
		if !slices.Contains(manifest.BrokerKinds(), text) {
			return fmt.Errorf("%q is not a supported broker: give one of %s", text, strings.Join(manifest.BrokerKinds(), ", "))
		}
		m.Broker.Kind = text
	case Topic:
		m.Broker.Topics = strings.Fields(text)
	case Committed:
		m.Committed = text
	case Pending:
		m.Pending = text
	case EventOrder:
		m.Event.Order = text
		_, err = fieldrule.CompileFirstOf(text)
	case EventID:
		m.Event.ID = text
		_, err = fieldrule.CompileJoined(text)
	}
	return err
}

func (svc *Service) parseCommand(role string, p *manifest.Process, text string) (err error) {
	p.Start, svc.ownEnvByRole[role], err = request.SplitCommand(text)
	return err
}

// parseService reads a side service as PORT=COMMAND. The port is the one at which the roles expect it.
func (svc *Service) parseService(text string) (err error) {
	number, command, _ := strings.Cut(text, "=")
	port, err := strconv.Atoi(number)
	if err != nil {
		return errors.New("give the port at which your service expects it, an equals sign, and a command that listens on {{.Port}}")
	}
	service := manifest.Service{Replaces: []int{port}}
	if service.Start, service.Env, err = request.SplitCommand(command); err != nil {
		return err
	}
	if svc.Draft.Manifest.Services == nil {
		svc.Draft.Manifest.Services = map[string]manifest.Service{}
	}
	svc.Draft.Manifest.Services["port"+number] = service
	return nil
}

// parseOrder reads a request, or a way to place an order. It replaces the earlier ones, unless it is a request that may follow them.
func (svc *Service) parseOrder(text string, mayFollow bool) error {
	app := &svc.Draft.Manifest.App
	statements, isSQL := strings.CutPrefix(text, "sql ")
	app.SQL, app.Stdio = nil, text == "stdio"
	if !mayFollow || app.Stdio || isSQL {
		svc.typed = nil
	}
	if isSQL {
		app.SQL = sqlfile.Statements(statements)
	}
	if app.Stdio || isSQL {
		svc.List = []manifest.Request{manifest.PipedOrder()}
		return nil
	}
	parsed, err := svc.parseRequest(text)
	if err == nil {
		svc.addRequest(parsed)
	}
	return err
}

// parseRequest reads a request that comes after the setup steps and the requests which were given so far.
func (svc *Service) parseRequest(text string) (request.Parsed, error) {
	parsed, err := request.Parse(text, request.Options{Folder: manifest.Folder(svc.Dir), HasEarlierAnswers: len(svc.Draft.Manifest.Setup)+len(svc.typed) > 0})
	svc.QuotedNames = append(svc.QuotedNames, parsed.QuotedNames...)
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
func (svc *Service) SetEnv(name, value string) error {
	key, name, err := svc.cutEnvRole(name)
	if err != nil {
		return err
	}
	if !variableNamePattern.MatchString(name) {
		return fmt.Errorf("%q cannot be a variable's name", name)
	}
	if svc.GivenEnvByKey[key] == nil {
		svc.GivenEnvByKey[key] = map[string]variable{}
	}
	svc.GivenEnvByKey[key][name] = variable{Value: value, why: "You gave this."}
	return nil
}

// BrokerPattern matches the templates that a manifest without a broker cannot use.
var BrokerPattern = lazyregexp.New(`\{\{\s*\.(Broker|Topic|Stream)\b`)

// env returns the variables of all processes. Those that the user gave replace those that init found.
func (svc *Service) env() map[string]variable {
	env := maps.Clone(svc.FoundEnv)
	maps.DeleteFunc(env, func(_ string, v variable) bool {
		return svc.Destination().IsAbsent && BrokerPattern.MatchString(v.Value)
	})
	maps.Copy(env, svc.GivenEnvByKey[""])
	return env
}
