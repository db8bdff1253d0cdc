package service

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

// Proposed is a line that the user confirms. Its Source may be empty.
type Proposed struct{ Label, Text, Source string }

// Propose puts the likeliest processes of the folder into the draft, unless the user has given them, and returns what to
// confirm. Call it before [Service.Prepare]. A later [Service.Set] replaces a process with all that came with it.
func (svc *Service) Propose() (lines []Proposed) {
	if m := &svc.Draft.Manifest; len(m.App.Start)+len(m.App.SQL) == 0 && len(svc.Folder.Starts) > 0 {
		p := svc.Folder.Starts[0]
		svc.UseProposal(Start, p)
		lines = append(lines, Proposed{string(Start), describeProcess(p), p.Source})
	}
	if svc.chooseRelay(true); svc.ProposedRelay.Text != "" {
		lines = append(lines, Proposed{string(Relay), describeProcess(svc.ProposedRelay), svc.ProposedRelay.Source})
	}
	var names, files []string
	for _, s := range slices.Concat(svc.settingsOf(manifest.RoleApp), svc.settingsOf(manifest.RoleRelay)) {
		names, files = append(names, s.Name), append(files, strings.Split(s.Source, ":")[0])
	}
	if list := func(words []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(words))), ", ")
	}; len(names) > 0 {
		lines = append(lines, Proposed{"settings", list(names), list(files)})
	}
	if schemas := svc.Folder.SchemasOf(svc.App()); len(schemas) > 0 && !svc.IsGiven(Schema.Key()) {
		lines = append(lines, Proposed{string(Schema), svc.describeSchema(schemas[0]), schemas[0].Source})
	}
	for _, d := range svc.OtherProcesses() {
		if d.Text != "" && !d.IsTool {
			lines = append(lines, Proposed{"may try", d.Name + ": " + describeProcess(d.Proposal), d.Source})
		}
	}
	for _, p := range svc.Folder.Consumers {
		isDeployed := slices.ContainsFunc(svc.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(p) })
		if !isDeployed && !manifest.HasOwnConsumer(svc.Draft.Manifest) {
			lines = append(lines, Proposed{"not tested", fmt.Sprintf("a consumer, which --consumer %q adds", p.Text), p.Source})
		}
	}
	svc.ApplyEnv()
	return append(lines, svc.proposeRebuilds()...)
}

func describeProcess(p hints.Proposal) string {
	if len(p.Build) == 0 {
		return p.Text
	}
	return fmt.Sprintf("%s (after %s)", p.Text, strings.Join(p.Build[0].Run, " "))
}

// UseProposal makes a process the app or the relay. The zero process leaves the relay's work to the app.
func (svc *Service) UseProposal(part Part, p hints.Proposal) {
	if m := &svc.Draft.Manifest; part == Start {
		m.App.Start, svc.proposedStart = slices.Clone(p.Command), p
	} else {
		m.Relay, svc.ProposedRelay = manifest.Relay{InApp: p.Text == "", Process: manifest.Process{Start: slices.Clone(p.Command)}}, p
	}
	if delete(svc.Draft.Notes, part.Key()); p.Text != "" {
		svc.Draft.Note(part.Key(), "This comes from %s.", p.Source)
	}
}

// chooseRelay takes the relay that the files clearly show beside the app, and keeps the others for later.
func (svc *Service) chooseRelay(mayStart bool) {
	if svc.IsGiven(Relay.Key()) {
		return
	}
	relays, isClear := svc.Folder.RelaysOf(svc.App())
	var chosen hints.Proposal
	if isClear && mayStart {
		chosen, relays = relays[0], relays[1:]
	}
	if svc.UseProposal(Relay, chosen); svc.Draft.Manifest.Isolate {
		svc.UntriedRelays = relays
	}
}

// FitToApp chooses all that depends on the app's command.
func (svc *Service) FitToApp() {
	m := &svc.Draft.Manifest
	// Without isolation, a user who gives the commands gets no other.
	svc.chooseRelay(m.Isolate || !svc.IsGiven(Start.Key()))
	svc.ChooseSchema()
	if m.App.ReadyWithin = 0; isJava(m.App.Start) {
		m.App.ReadyWithin = 120
		svc.Draft.Note("app.ready-within", "A JVM may need more than the default of 30 seconds, above all while other trials start.")
	}
	if !m.Isolate {
		return
	}
	if m.App.Port = svc.AppPort(); svc.Port != 0 && svc.Port == m.App.Port {
		svc.Draft.Note("app.port", "Your request has this port.")
	} else {
		svc.Draft.Note("app.port", "The service of %s has this port.", svc.App().Source)
	}
}

// AppPort returns the port on which the app is expected to listen, or 0.
func (svc *Service) AppPort() int {
	app := svc.App()
	if app.InImage != nil && svc.Port == app.PublishedPort { // the image listens behind that port
		return app.Port
	}
	return cmp.Or(svc.Port, app.Port)
}

// App returns the folder's process that the app runs, or the zero value.
func (svc *Service) App() hints.Proposal {
	p, _ := svc.ProcessOf(manifest.RoleApp)
	return p
}

// ProcessOf returns the folder's process that the program with this key runs, or the zero value. If isWhole is false, the
// user has written the command in another way, so the proposal's build does not hold for it.
func (svc *Service) ProcessOf(key string) (_ hints.Proposal, isWhole bool) {
	m, f := &svc.Draft.Manifest, svc.Folder
	command, candidates := m.App.Start, f.Starts
	switch {
	case key == manifest.RoleApp && !svc.IsGiven(Start.Key()):
		return svc.proposedStart, true
	case key == manifest.RoleRelay && !svc.IsGiven(Relay.Key()):
		return svc.ProposedRelay, true
	case svc.ProposedConsumers[key].Text != "":
		return svc.ProposedConsumers[key], true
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

// matchCommand is [Service.ProcessOf] for a command that the user has given.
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
func (svc *Service) settingsOf(key string) []hints.Setting {
	return svc.withGivenSettings(svc.proposedSettingsOf(key))
}

func (svc *Service) proposedSettingsOf(key string) []hints.Setting {
	if key == string(Schema) {
		return slices.Concat(svc.settingsOf(manifest.RoleApp), svc.ProposedSchema.Settings)
	}
	switch p, isWhole := svc.ProcessOf(key); {
	case p.IsDeployed:
		return p.Settings
	case key == manifest.RoleRelay, svc.runsAppCommand(key): // it needs the app's database and broker
		return slices.Concat(p.Settings, svc.settingsOf(manifest.RoleApp))
	case svc.usesExample:
		return slices.Concat(svc.Folder.Example, svc.Folder.Dotenv.Settings, p.Settings)
	case isWhole:
		return p.Settings
	}
	// Without isolation a secret would get a stand-in, and that would hide the value which the service loads by itself.
	return slices.DeleteFunc(slices.Clone(svc.Folder.Dotenv.Settings), func(s hints.Setting) bool { return !svc.Draft.Manifest.Isolate && !s.IsPlain() })
}

// runsAppCommand reports whether the consumer with this key is the app's own command with further arguments.
func (svc *Service) runsAppCommand(key string) bool {
	app := svc.Draft.Manifest.App.Start
	return slices.ContainsFunc(manifest.StartedConsumers(svc.Draft.Manifest), func(c manifest.ConsumerProgram) bool {
		return c.Key == key && len(c.Start) > len(app) && slices.Equal(c.Start[:len(app)], app)
	})
}

// applyProposals writes the builds and the working directories of the commands that the draft has now.
func (svc *Service) applyProposals() {
	m := &svc.Draft.Manifest
	if len(m.App.SQL) > 0 && !svc.IsGiven(Start.Key()) {
		svc.UseProposal(Start, hints.Proposal{})
	}
	for part, p := range map[Part]*hints.Proposal{Start: &svc.proposedStart, Relay: &svc.ProposedRelay} {
		if svc.IsGiven(part.Key()) {
			*p = hints.Proposal{}
		}
	}
	if svc.IsGiven(Schema.Key()) {
		svc.ProposedSchema = hints.Schema{}
	}
	m.App.Dir, m.Relay.Dir, m.Build = svc.proposedStart.Dir, svc.ProposedRelay.Dir, nil
	keys := []string{manifest.RoleApp, manifest.RoleRelay}
	for _, c := range manifest.StartedConsumers(*m) {
		keys = append(keys, c.Key)
		svc.addBuilds(svc.schemaBuildsByConsumer[c.Key])
	}
	for _, key := range keys {
		if p, isWhole := svc.ProcessOf(key); isWhole {
			svc.addBuilds(p.Build)
		}
	}
	svc.addBuilds(svc.ProposedSchema.Build)
}

func (svc *Service) addBuilds(commands []manifest.Command) {
	m := &svc.Draft.Manifest
	for _, c := range commands {
		if !slices.ContainsFunc(m.Build, func(other manifest.Command) bool { return reflect.DeepEqual(c, other) }) {
			m.Build = append(m.Build, c)
		}
	}
}

// renewProposals takes the processes from a folder that was read again, because their addresses depend on the database.
func (svc *Service) renewProposals() {
	for part, old := range map[Part]hints.Proposal{Start: svc.proposedStart, Relay: svc.ProposedRelay} {
		all := slices.Concat(svc.Folder.Starts, svc.Folder.Relays)
		if i := slices.IndexFunc(all, func(p hints.Proposal) bool { return p.Source == old.Source && p.Text == old.Text }); i >= 0 && !svc.IsGiven(part.Key()) {
			svc.UseProposal(part, all[i])
		}
	}
	svc.ChooseSchema()
}
