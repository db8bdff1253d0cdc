// Package service is the first stage of init. It finds a service's processes, settings, schema and requests in the user's flags and
// in the folder, and starts nothing. The later stages change the [Service] by what they see, and [Service.Finish] completes its manifest.
package service

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/survey"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/targets"
)

// Service is what init knows so far about how one service runs.
type Service struct {
	// Draft is the manifest so far.
	Draft draft.Draft
	// Dir is the absolute path of the Folder.
	Dir    string
	Folder hints.Folder
	// Secrets grows by each secret that init comes across.
	Secrets *secret.Set
	// Tell shows a line of progress. Ask asks the user for a part and calls [Service.Set], or does nothing if nobody can answer.
	Tell func(label, text string)
	Ask  func(context.Context, Part) error

	isGiven map[draft.Key]bool
	processes
	schemas
	variables
	requests
}

// processes holds what the draft has from the folder. A proposal is zero if the user has given that part.
type processes struct {
	proposedStart, ProposedRelay hints.Proposal
	ProposedConsumers            map[string]hints.Proposal
	Sweepers, UntriedRelays      []hints.Proposal
	// WhyLeftOutByName says why a process of the folder is not started.
	WhyLeftOutByName map[string]string
	rebuilds         []rebuild
	hasRebuildFailed bool
}

// schemas says how the tables are created.
type schemas struct {
	ProposedSchema hints.Schema
	UntriedSchemas []hints.Schema
	// IsSchemaPresumed means that no start has shown the need for the ProposedSchema.
	IsSchemaPresumed bool
	// NeedsSchemaStep means that the app may work only if an earlier start has created its tables.
	NeedsSchemaStep        bool
	leftOutMigrations      []string
	schemaBuildsByConsumer map[string][]manifest.Command
	// givenSchemasByProcess holds the texts of --schema for the processes that may become consumers.
	givenSchemasByProcess map[string][]string
}

// variables holds the sources of the processes' environment.
type variables struct {
	FoundEnv map[string]variable
	// GivenEnvByKey holds the variables of --env by the key of their program. Those for all programs have the empty key.
	GivenEnvByKey  map[string]map[string]variable
	dotenvUseByKey map[string]dotenvUse
	// givenSettings are those of --env-file.
	givenSettings []hints.Setting
	// appAddressEnv holds the variables that lead the consumers to the app, if there is no isolation.
	appAddressEnv map[string]variable
	// ownEnvByRole holds the variables that stand before a role's command.
	ownEnvByRole map[string]map[string]string
	// usesExample means that the user's own commands get the variables of .env.example too.
	usesExample bool
}

// requests says what the service is sent.
type requests struct {
	// List has the requests that are to become routes, and Port is theirs, or 0. QuotedNames are their variables in single quotes.
	List        []manifest.Request
	Port        int
	QuotedNames []string
	// typed also has those that go to another port.
	typed  []request.Parsed
	survey SurveyOptions
	// Plan is what the routes of an OpenAPI document have shown. It is zero if the requests come from elsewhere.
	Plan survey.Plan
}

// New reads the hints in the service's folder. It starts nothing.
func New(ctx context.Context, dir, name string) (*Service, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	folder, err := hints.Read(ctx, dir)
	return &Service{
		Draft:  draft.Draft{Manifest: manifest.Manifest{Name: name, Relay: manifest.Relay{InApp: true}}, Notes: map[draft.Key][]string{}},
		Folder: folder, Secrets: &secret.Set{}, Dir: dir, isGiven: map[draft.Key]bool{},
		processes: processes{ProposedConsumers: map[string]hints.Proposal{}, WhyLeftOutByName: map[string]string{}},
		schemas:   schemas{UntriedSchemas: folder.Schemas, schemaBuildsByConsumer: map[string][]manifest.Command{}, givenSchemasByProcess: map[string][]string{}},
		variables: variables{
			FoundEnv: map[string]variable{}, GivenEnvByKey: map[string]map[string]variable{}, dotenvUseByKey: map[string]dotenvUse{},
			appAddressEnv: map[string]variable{}, ownEnvByRole: map[string]map[string]string{},
		},
	}, err
}

// Prepare decides how the service reaches its servers. Call it after the user's parts are set.
func (svc *Service) Prepare(isolates bool) {
	m := &svc.Draft.Manifest
	if m.Broker.Kind == "" && svc.Folder.Broker != "" {
		m.Broker.Kind = string(svc.Folder.Broker)
		svc.Draft.Note(Broker.Key(), "%s names this broker.", svc.Folder.BrokerSource)
	}
	svc.guessSetupRecipients(isolates)
	m.Isolate = isolates
	if svc.FitToApp(); isolates {
		svc.Draft.Note("isolate", "Each process has a network of its own, in which its usual addresses lead to the trial's servers and nothing else can be reached.")
	} else {
		svc.AddAddressVariables()
		if manifest.HasOwnConsumer(*m) {
			svc.leadConsumersToApp()
		}
		port := strconv.Itoa(svc.AppPort())
		for i, word := range m.App.Start {
			if word == port || strings.HasSuffix(word, ":"+port) || strings.HasSuffix(word, "="+port) {
				m.App.Start[i] = strings.TrimSuffix(word, port) + "{{.Port}}"
			}
		}
	}
	svc.ApplyEnv()
}

// Target returns the draft as a target that can be watched, as the trials of its routes will see it.
func (svc *Service) Target() (targets.Target, error) {
	m := svc.finishedSoFar()
	m.Setup = nil // its variables get their rules while it runs
	t, err := svc.targetWith(manifest.WithOnlyRoutes(m), manifest.Requests{Send: []manifest.Request{{HTTP: "POST /"}}})
	manifest.ChangeConsumers(&t.Manifest, func(_ string, c *manifest.Consumer) { // its first start is the one to watch
		c.Ready.Subscribed = false
		if c.Database != nil {
			c.Database.Schema.ByConsumer = false
		}
	})
	if svc.WatchesSchemaStep() {
		t.Schema.ByApp = false
	}
	t.Requests = &manifest.Requests{}
	return manifest.WithoutOrders(t), err
}

func (svc *Service) finishedSoFar() manifest.Manifest {
	svc.ApplyEnv()
	return svc.Draft.Manifest
}

// UsualPort is the one that most services have in development.
const UsualPort = 8080

// TakePortOfCommand saves the start that would show the port.
func (svc *Service) TakePortOfCommand() {
	m := &svc.Draft.Manifest
	if port := hints.ListeningPort(m.App.Start); port != 0 && m.Isolate && svc.IsGiven(Start.Key()) {
		m.App.Port = port
		svc.Draft.Note("app.port", "Your command has this port.")
	}
}

// OfferTLS puts the key tls into the draft, and returns the reason.
func (svc *Service) OfferTLS(why string) string {
	svc.Draft.Manifest.TLS = true
	svc.Draft.Note("tls", "%s", why)
	return why
}

// IsCacheOnTrial reports whether the destination is a server that may yet turn out to be only a cache.
func (svc *Service) IsCacheOnTrial() bool {
	return svc.Destination().MayBeCache && !svc.IsGiven(Broker.Key())
}

// certainKind is the kind of destination, or "" for a cache on trial. A variable with the address of that one would later lead
// to the real destination.
func (svc *Service) certainKind() brokers.Kind {
	if svc.IsCacheOnTrial() {
		return ""
	}
	return svc.Destination().Kind
}

// Destination describes the kind of the first destination.
func (svc *Service) Destination() brokers.Descriptor {
	return brokers.Of(svc.Draft.Manifest.Broker.Kind)
}
