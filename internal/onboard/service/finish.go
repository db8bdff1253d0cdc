package service

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/targets"
)

// noteLeftOutMigrations names the files that init has found and not listed, so that the user can check that choice.
func (svc *Service) noteLeftOutMigrations() {
	if len(svc.leftOutMigrations) == 0 {
		return
	}
	note := "These files undo a migration, are not needed for an empty database, or are not SQL, so they are left out: " + strings.Join(svc.leftOutMigrations, ", ")
	if notes := svc.Draft.Notes[Schema.Key()]; !slices.Contains(notes, note) {
		svc.Draft.Notes[Schema.Key()] = append(notes, note)
	}
}

// listLeftOutServices adds to what [Service.ListNotStarted] writes.
func (svc *Service) listLeftOutServices() {
	m := &svc.Draft.Manifest
	for _, s := range svc.Folder.Schemas {
		isOfConsumer := func(c manifest.ConsumerProgram) bool {
			return c.Database != nil && slices.Equal(c.Database.Schema.Run, s.Schema.Run)
		}
		isRun := slices.Equal(m.Schema.Run, s.Schema.Run) || slices.ContainsFunc(manifest.ConsumersOf(*m), isOfConsumer)
		if run, isService := compose.ParseRun(s.Schema.Run); isService && len(run.Arguments) == 0 && !isRun {
			m.NotStarted[run.Service] = s.Source + ": it seems to be a migration, and the schema comes from elsewhere"
		}
	}
	for _, s := range svc.Folder.SideServices {
		if s.WhyLeftOut != "" && !svc.hasGivenServiceAt(s.Port) {
			m.NotStarted[s.Name] = s.Source + ": " + s.WhyLeftOut
		}
	}
}

// Finish completes the draft for writing, and marks what it lacks. It returns the keys without which no run can start.
func (svc *Service) Finish() (missing []draft.Key) {
	m, d := &svc.Draft.Manifest, &svc.Draft
	svc.ApplyEnv()
	svc.noteLeftOutMigrations()
	svc.ListNotStarted()
	svc.listLeftOutServices()
	d.Missing = map[draft.Key]string{}
	mark := func(key draft.Key, isMissing bool, what string) {
		if isMissing {
			missing, d.Missing[key] = append(missing, key), what
		}
	}
	mark(Start.Key(), len(m.App.Start)+len(m.App.SQL) == 0, "the command that starts the service, such as [./service]")
	hasRequests := m.Requests != nil || len(m.App.Place) > 0 || manifest.HasPipedApp(*m)
	mark(RequestsKey, !hasRequests, "the requests that lead to an event, such as {send: {http: POST /orders}}")
	return missing
}

// NoteLeftOut replaces the notes of a key by the sentences.
func (svc *Service) NoteLeftOut(key draft.Key, sentences []string) {
	delete(svc.Draft.Notes, key)
	for _, sentence := range sentences {
		svc.Draft.Notes[key] = append(svc.Draft.Notes[key], "Left out: "+sentence)
	}
}

const notStartedKey draft.Key = "not-started"

// ListNotStarted writes the processes that the manifest leaves out into it, so that each later report names them.
func (svc *Service) ListNotStarted() {
	m := &svc.Draft.Manifest
	m.NotStarted = map[string]string{}
	delete(svc.Draft.Notes, notStartedKey)
	for _, d := range svc.OtherProcesses() {
		why := cmp.Or(svc.WhyLeftOutByName[d.Name], svc.WhyNoConsumer(d), "init has not tried it")
		if slices.ContainsFunc(svc.Sweepers, d.Is) {
			why = "it has an image of its own, so it cannot run beside a role"
		}
		m.NotStarted[d.Name] = d.Source + ": " + why
		svc.Draft.Note(notStartedKey, "Each report names these processes. Remove one that you have added above, or that has no part in the events.")
	}
}

// RoutesKey is the key for what each recorded request owes. No flag gives it.
const RoutesKey draft.Key = "routes"

// RequestsKey is the key for the requests that become routes.
const RequestsKey draft.Key = "requests"

// TargetWith returns the draft as a target that has the key requests.
func (svc *Service) TargetWith(requests manifest.Requests) (targets.Target, error) {
	return svc.targetWith(svc.finishedSoFar(), requests)
}

func (svc *Service) targetWith(m manifest.Manifest, requests manifest.Requests) (targets.Target, error) {
	if !manifest.HasPipedApp(m) {
		m.Requests = &requests
	}
	t, err := manifest.Parse("the manifest", (&draft.Draft{Manifest: m}).Render(""), manifest.Folder(svc.Dir), nil)
	t.Dir = svc.Dir
	svc.shareSecrets(&t)
	return t, err
}

// TakeRoutes puts the keys requests and routes into the draft.
func (svc *Service) TakeRoutes(requests manifest.Requests, routes map[string]manifest.Route) {
	m := &svc.Draft.Manifest
	m.Routes = routes
	if !manifest.HasPipedApp(*m) {
		m.Requests = &requests
	}
	if len(routes) == 0 {
		return
	}
	svc.Draft.Note(RoutesKey, "Each route owes what followed from it without a fault, once the change that decides has committed. "+
		"Each run learns that change anew, unless you write the key decides. Move a line that may get lost by design to the key waives. Each run also tests the routes and the outputs that are not listed.")
}

// NoteRoute tells the reader of the manifest what each run learns about a route, and how to correct that. Both guesses may be empty.
func (svc *Service) NoteRoute(name string, decides []string, guessedKey string) {
	var sentences []string
	if len(decides) > 0 {
		sentences = append(sentences, fmt.Sprintf("Seen: decides: [%s].", strings.Join(decides, ", ")))
	}
	if guessedKey != "" {
		sentences = append(sentences, fmt.Sprintf("Its key seems to be %s, so a repeated effect is only a warning. "+
			"Write key: %[1]s to make that a failure, or key: %s if each request is a new one.", guessedKey, manifest.NoKey))
	}
	if len(sentences) > 0 {
		svc.Draft.Note(draft.Key(yamlfile.JoinKey(string(RoutesKey), name)), "%s", strings.Join(sentences, " "))
	}
}
