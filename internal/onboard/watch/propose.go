package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// maxProposedStarts limits how many of the folder's commands are tried as the app.
const maxProposedStarts = 3

// Proposed is a line that the user confirms. Its Source may be empty.
type Proposed struct{ Label, Text, Source string }

// Propose puts the likeliest processes of the folder into the draft, unless the user has given them, and returns what to
// confirm. Call it before [Init.Prepare]. A later [Init.Set] replaces a process with all that came with it.
func (in *Init) Propose() (lines []Proposed) {
	if m := &in.Draft.Manifest; len(m.App.Start)+len(m.App.SQL) == 0 && len(in.Folder.Starts) > 0 {
		p := in.Folder.Starts[0]
		in.useProposal(Start, p)
		lines = append(lines, Proposed{string(Start), describeProcess(p), p.Source})
	}
	if in.chooseRelay(true); in.proposedRelay.Text != "" {
		lines = append(lines, Proposed{string(Relay), describeProcess(in.proposedRelay), in.proposedRelay.Source})
	}
	var names, files []string
	for _, s := range slices.Concat(in.settingsOf(manifest.RoleApp), in.settingsOf(manifest.RoleRelay)) {
		names, files = append(names, s.Name), append(files, strings.Split(s.Source, ":")[0])
	}
	if list := func(words []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(words))), ", ")
	}; len(names) > 0 {
		lines = append(lines, Proposed{"settings", list(names), list(files)})
	}
	if schemas := in.Folder.SchemasOf(in.app()); len(schemas) > 0 && !in.isGiven[Schema.Key()] {
		lines = append(lines, Proposed{string(Schema), in.describeSchema(schemas[0]), schemas[0].Source})
	}
	for _, d := range in.otherProcesses() {
		if d.Text != "" && !d.IsTool {
			lines = append(lines, Proposed{"may try", d.Name + ": " + describeProcess(d.Proposal), d.Source})
		}
	}
	for _, p := range in.Folder.Consumers {
		isDeployed := slices.ContainsFunc(in.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(p) })
		if !isDeployed && !manifest.HasOwnConsumer(in.Draft.Manifest) {
			lines = append(lines, Proposed{"not tested", fmt.Sprintf("a consumer, which --consumer %q adds", p.Text), p.Source})
		}
	}
	in.applyEnv()
	return append(lines, in.proposeRebuilds()...)
}

func describeProcess(p hints.Proposal) string {
	if len(p.Build) == 0 {
		return p.Text
	}
	return fmt.Sprintf("%s (after %s)", p.Text, strings.Join(p.Build[0].Run, " "))
}

func (in *Init) describeSchema(s hints.Schema) string {
	switch {
	case s.Schema.ByApp:
		return "by app"
	case in.migratesFirst():
		return describeCreator(s)
	}
	return describeCreator(s) + ", unless the service creates its tables"
}

// migratesFirst is false for the user's own command, which may run the migration by itself.
func (in *Init) migratesFirst() bool {
	app, isWhole := in.processOf(manifest.RoleApp)
	return isWhole && app.Migration != nil && !in.isGiven[Schema.Key()]
}

func (in *Init) useProposal(part Part, p hints.Proposal) {
	if m := &in.Draft.Manifest; part == Start {
		m.App.Start, in.proposedStart = slices.Clone(p.Command), p
	} else {
		m.Relay, in.proposedRelay = manifest.Relay{InApp: p.Text == "", Process: manifest.Process{Start: slices.Clone(p.Command)}}, p
	}
	if delete(in.Draft.Notes, part.Key()); p.Text != "" {
		in.Draft.Note(part.Key(), "This comes from %s.", p.Source)
	}
}

// chooseRelay takes the relay that the files clearly show beside the app, and keeps the others for later.
func (in *Init) chooseRelay(mayStart bool) {
	if in.isGiven[Relay.Key()] {
		return
	}
	relays, isClear := in.Folder.RelaysOf(in.app())
	var chosen hints.Proposal
	if isClear && mayStart {
		chosen, relays = relays[0], relays[1:]
	}
	if in.useProposal(Relay, chosen); in.Draft.Manifest.Isolate {
		in.untriedRelays = relays
	}
}

// chooseSchema begins again with the ways to create the app's tables.
func (in *Init) chooseSchema() {
	if in.untriedSchemas = in.Folder.SchemasOf(in.app()); in.isGiven[Schema.Key()] {
		return
	}
	in.useSchema(hints.Schema{})
	if delete(in.Draft.Notes, Schema.Key()); in.Draft.Manifest.Isolate && in.migratesFirst() {
		in.useSchema(in.untriedSchemas[0])
		in.untriedSchemas = in.untriedSchemas[1:]
		in.Draft.Note(Schema.Key(), "%s runs this before the service.", in.proposedSchema.Source)
	}
}

func (in *Init) useSchema(s hints.Schema) {
	in.proposedSchema, in.presumed.schema = s, false
	env, known := maps.Clone(s.Schema.Env), in.envOf(string(Schema))
	maps.DeleteFunc(env, func(name, _ string) bool { return known[name].value != "" }) // the service's own value has worked
	in.Draft.Manifest.Schema, in.ownEnvByRole[string(Schema)], in.leftOutMigrations = s.Schema, env, s.LeftOut
}

// fitToApp chooses all that depends on the app's command.
func (in *Init) fitToApp() {
	m := &in.Draft.Manifest
	// Without isolation, a user who gives the commands gets no other.
	in.chooseRelay(m.Isolate || !in.isGiven[Start.Key()])
	in.chooseSchema()
	if m.App.ReadyWithin = 0; isJava(m.App.Start) {
		m.App.ReadyWithin = 120
		in.Draft.Note("app.ready-within", "A JVM may need more than the default of 30 seconds, above all while other trials start.")
	}
	if !m.Isolate {
		return
	}
	if m.App.Port = in.appPort(); in.port != 0 && in.port == m.App.Port {
		in.Draft.Note("app.port", "Your request has this port.")
	} else {
		in.Draft.Note("app.port", "The service of %s has this port.", in.app().Source)
	}
}

func (in *Init) appPort() int {
	app := in.app()
	if app.InImage != nil && in.port == app.PublishedPort { // the image listens behind that port
		return app.Port
	}
	return cmp.Or(in.port, app.Port)
}

func (in *Init) app() hints.Proposal {
	p, _ := in.processOf(manifest.RoleApp)
	return p
}

// processOf returns the folder's process that the program with this key runs, or the zero value. If isWhole is false, the
// user has written the command in another way, so the proposal's build does not hold for it.
func (in *Init) processOf(key string) (_ hints.Proposal, isWhole bool) {
	m, f := &in.Draft.Manifest, in.Folder
	command, candidates := m.App.Start, f.Starts
	switch {
	case key == manifest.RoleApp && !in.isGiven[Start.Key()]:
		return in.proposedStart, true
	case key == manifest.RoleRelay && !in.isGiven[Relay.Key()]:
		return in.proposedRelay, true
	case in.proposedConsumers[key].Text != "":
		return in.proposedConsumers[key], true
	case key == manifest.RoleRelay:
		command, candidates = m.Relay.Start, slices.Concat(f.Relays, f.Consumers, f.Starts)
	case key != manifest.RoleApp:
		command, candidates = nil, slices.Concat(f.Consumers, f.Relays, f.Starts)
		for _, c := range manifest.StartedConsumers(*m) {
			if c.Key == key {
				command = c.Start
			}
		}
	}
	for _, d := range f.Deployed {
		if key != manifest.RoleApp && d.Text != "" {
			candidates = append(candidates, d.Proposal)
		}
	}
	return matchCommand(candidates, command)
}

// matchCommand is [Init.processOf] for a command that the user has given.
func matchCommand(candidates []hints.Proposal, command []string) (_ hints.Proposal, isWhole bool) {
	for _, p := range candidates {
		if words, _, _ := request.SplitCommand(p.Text); len(words) > 0 && slices.Equal(words, command) {
			return p, true
		}
	}
	if i := slices.IndexFunc(candidates, func(p hints.Proposal) bool { return p.IsRunBy(command) }); i >= 0 {
		return candidates[i], len(candidates[i].Build) > 0 && command[0] == candidates[i].Command[0]
	}
	return hints.Proposal{}, false
}

// settingsOf returns what the files set for the program with this key. A later setting replaces an earlier one.
func (in *Init) settingsOf(key string) []hints.Setting {
	return in.withGivenSettings(in.proposedSettingsOf(key))
}

func (in *Init) proposedSettingsOf(key string) []hints.Setting {
	if key == string(Schema) {
		return slices.Concat(in.settingsOf(manifest.RoleApp), in.proposedSchema.Settings)
	}
	switch p, isWhole := in.processOf(key); {
	case p.IsDeployed:
		return p.Settings
	case key == manifest.RoleRelay, in.runsAppCommand(key): // it needs the app's database and broker
		return slices.Concat(p.Settings, in.settingsOf(manifest.RoleApp))
	case in.usesExample:
		return slices.Concat(in.Folder.Example, in.Folder.Dotenv.Settings, p.Settings)
	case isWhole:
		return p.Settings
	}
	// Without isolation a secret would get a stand-in, and that would hide the value which the service loads by itself.
	return slices.DeleteFunc(slices.Clone(in.Folder.Dotenv.Settings), func(s hints.Setting) bool { return !in.Draft.Manifest.Isolate && !s.IsPlain() })
}

// runsAppCommand reports whether the consumer with this key is the app's own command with further arguments.
func (in *Init) runsAppCommand(key string) bool {
	app := in.Draft.Manifest.App.Start
	return slices.ContainsFunc(manifest.StartedConsumers(in.Draft.Manifest), func(c manifest.ConsumerProgram) bool {
		return c.Key == key && len(c.Start) > len(app) && slices.Equal(c.Start[:len(app)], app)
	})
}

// applyProposals writes the builds and the working directories of the commands that the draft has now.
func (in *Init) applyProposals() {
	m := &in.Draft.Manifest
	if len(m.App.SQL) > 0 && !in.isGiven[Start.Key()] {
		in.useProposal(Start, hints.Proposal{})
	}
	for part, p := range map[Part]*hints.Proposal{Start: &in.proposedStart, Relay: &in.proposedRelay} {
		if in.isGiven[part.Key()] {
			*p = hints.Proposal{}
		}
	}
	if in.isGiven[Schema.Key()] {
		in.proposedSchema = hints.Schema{}
	}
	m.App.Dir, m.Relay.Dir, m.Build = in.proposedStart.Dir, in.proposedRelay.Dir, nil
	keys := []string{manifest.RoleApp, manifest.RoleRelay}
	for _, c := range manifest.StartedConsumers(*m) {
		keys = append(keys, c.Key)
		in.addBuilds(in.schemaBuildsByConsumer[c.Key])
	}
	for _, key := range keys {
		if p, isWhole := in.processOf(key); isWhole {
			in.addBuilds(p.Build)
		}
	}
	in.addBuilds(in.proposedSchema.Build)
}

func (in *Init) addBuilds(commands []manifest.Command) {
	m := &in.Draft.Manifest
	for _, c := range commands {
		if !slices.ContainsFunc(m.Build, func(other manifest.Command) bool { return reflect.DeepEqual(c, other) }) {
			m.Build = append(m.Build, c)
		}
	}
}

// renewProposals takes the processes from a folder that was read again, because their addresses depend on the database.
func (in *Init) renewProposals() {
	for part, old := range map[Part]hints.Proposal{Start: in.proposedStart, Relay: in.proposedRelay} {
		all := slices.Concat(in.Folder.Starts, in.Folder.Relays)
		if i := slices.IndexFunc(all, func(p hints.Proposal) bool { return p.Source == old.Source && p.Text == old.Text }); i >= 0 && !in.isGiven[part.Key()] {
			in.useProposal(part, all[i])
		}
	}
	in.chooseSchema()
}

// buildAndObserve reports a failed build as a failed start.
func buildAndObserve(ctx context.Context, s *session.Session, o Options) (*Findings, error) {
	hasBuilt := false
	err := s.Build(ctx, o.Target, func(p sweep.Progress) {
		hasBuilt = true
		o.OnProgress("building the service: " + strings.Join(o.Target.Build[p.Done].Run, " "))
	})
	if failure, ok := errors.AsType[*trial.TargetError](err); ok && ctx.Err() == nil {
		return &Findings{Failure: new(symptom.Failure(failure, nil))}, nil
	} else if err != nil {
		return nil, err
	}
	if hasBuilt {
		o.OnProgress("starting what was built")
	}
	return Observe(ctx, s, o)
}

// failedStart is what the likeliest command has led to.
type failedStart struct {
	found  Findings
	broker manifest.Broker
	schema hints.Schema
}

// tryNextStart replaces a proposed command that does not start. If none starts, it returns to the first and to its
// failure, which is the one that the user can fix.
func (in *Init) tryNextStart(f *Findings) (why string) {
	m, starts := &in.Draft.Manifest, in.Folder.Starts
	if isSettled := in.isGiven[Start.Key()] || in.isFork; isSettled || !m.Isolate || len(starts) < 2 {
		return ""
	}
	if in.failedStartCount++; in.failedStartCount == 1 {
		in.firstFailure = failedStart{*f, m.Broker, in.proposedSchema}
	}
	if in.failedStartCount < min(len(starts), maxProposedStarts) {
		next := starts[in.failedStartCount]
		clear(in.foundEnv)
		in.useProposal(Start, next)
		in.fitToApp()
		return fmt.Sprintf("%s has another command: %s", next.Source, next.Text)
	}
	in.useProposal(Start, starts[0])
	if in.fitToApp(); !in.isGiven[Schema.Key()] {
		in.useSchema(in.firstFailure.schema)
	}
	*f, m.Broker = in.firstFailure.found, in.firstFailure.broker
	f.LogsDir = "" // the later starts have replaced those logs
	return ""
}

// tryOtherProcess replaces the proposed process that has failed.
func (in *Init) tryOtherProcess(f *Findings) (why string) {
	hasRelayFailed := f.Failure.Step == diagnosis.Relay || f.FailedProgram == manifest.RoleRelay
	switch {
	case hasRelayFailed && f.hasRelayPublished: // it is the relay, and its end is the finding
	case hasRelayFailed && !in.isGiven[Relay.Key()] && len(in.untriedRelays) > 0:
		return in.tryNextRelay()
	case f.Failure.Step == diagnosis.App:
		return in.tryNextStart(f)
	}
	return ""
}
