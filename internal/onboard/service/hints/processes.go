package hints

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Proposal is a process of the service, as it can run in the folder.
type Proposal struct {
	// Text is the command as a user would type it in the folder.
	Text, Source string
	// Command holds templates. It runs in Dir, after Build.
	Command  []string
	Dir      string
	Build    []manifest.Command
	Settings []Setting
	// Origins are the process's own files, also those that give it no variable yet.
	Origins []Origin
	Port    int // 0 if the files do not show it
	// PublishedPort is the port of this machine at which a compose file offers Port, or 0.
	PublishedPort int
	// InactiveProfiles is explained at [compose.Declared]. A variant of a whole project has the name of its file there.
	InactiveProfiles []string
	// Migration is what the files run before the process, or nil.
	Migration *Schema
	// IsDeployed means that a compose file, a Procfile or a Dockerfile runs the process.
	IsDeployed bool
	// InImage is nil unless the process runs [FromImages]. It has the command and the directory in the image.
	InImage *manifest.Command
	// Image is the same for two processes that run from one image. It is empty without InImage.
	Image string
	// UsesBroker means that the compose file leads a process from an image to a broker.
	UsesBroker bool
	// Supervisor is the program whose file names the process, such as uwsgi, or "".
	Supervisor string

	name, home string
	written    []string // the command as its file has it
}

// These patterns match the name or the command of a process.
const (
	consumerName   = `(?i)consum|subscriber|listener|projector|inbox`
	clearRelayName = `(?i)relay|publisher|publish.(outbox|events)|outbox.?(worker|dispatch|poll|process)|(^|[ ./:_])outbox(\.\w+)?$`
	relayName      = clearRelayName + `|publish|dispatch|worker|poller|scheduler|outbox$`
	toolName       = `(?i)seed|release|(^|[^a-z])test|lint|build|debug|admin|cron|frontend|flower|mock|bench|loadgen|(^|[/_-])(ui|tools?|scripts?)($|/)`
	testRunner     = `(^|[ /])(jest|vitest|mocha|pytest|go test|manage\.py test)( |$)`
	webServer      = `uvicorn|gunicorn|hypercorn|granian|daphne|runserver|fastapi run`
)

// propose files the process that a command leads to as a start, a relay, a consumer or a migration.
func (l *launch) propose(words []string, isDeployed bool) {
	if l.follow(words); len(l.steps) == 0 {
		return
	}
	last := l.steps[len(l.steps)-1]
	if last.isMigration || last.isSeed || l.matches(`(?i)migrat`, path.Base(l.name)) {
		l.proposeMigration(isDeployed)
		return
	}
	servers := append(slices.DeleteFunc(slices.Clone(l.steps[:len(l.steps)-1]), func(s step) bool { return !s.isInBackground }), last)
	if len(servers) > 1 {
		l.name, words = "", nil // only its own command tells what each of them is
	}
	for _, s := range servers {
		l.proposeStep(s, words, isDeployed)
	}
}

func (l *launch) proposeStep(s step, words []string, isDeployed bool) {
	line := l.shellLine(s.words)
	if line == "" {
		l.noteDeployed(Proposal{Source: l.source, name: l.name})
		return
	}
	p := Proposal{
		Text: line, Source: l.source, Command: s.words, Dir: manifestDir(s.dir), Build: s.build, Settings: l.localSettings(s.dir),
		Port: l.port(line, s.home), Migration: l.migration(), IsDeployed: isDeployed, name: l.name, home: s.home, written: words, Supervisor: l.supervisor,
	}
	p.Origins, p.PublishedPort, p.InactiveProfiles = l.origins, l.service.PublishedByPort[p.Port], l.service.InactiveProfiles
	if p.Dir != "" {
		p.Text = "cd " + l.shellLine([]string{p.Dir}) + " && " + line
	}
	if l.noteDeployed(p); l.matches(toolName, l.name) || l.matches(testRunner, line) {
		return
	}
	// Services of a compose file may differ only in their variables.
	isSame := func(other Proposal) bool { return other.Text == p.Text && (other.name == p.name || l.image == nil) }
	if list := l.listFor(p); !slices.ContainsFunc(slices.Concat(l.Starts, l.Relays, l.Consumers), isSame) {
		*list = append(*list, p)
	}
}

// subject returns the words of the command that tell what it does. A project's own name often has "outbox" in it.
func (p patterns) subject(command []string) string {
	return p.compiled(` -\S+|\S+\.jar|\S*\.outboxtest/|\S*\{\{.*`).ReplaceAllString(strings.Join(command, " "), "")
}

func (r *reader) listFor(p Proposal) *[]Proposal {
	for _, text := range []string{p.name, r.subject(p.ownCommand())} {
		switch {
		case r.matches(webServer+`|(^|[/_-])(api|web|server|app)$`, text):
			return &r.Starts
		case r.matches(consumerName, text):
			return &r.Consumers
		case r.matches(relayName, text):
			return &r.Relays
		}
	}
	if p.Supervisor != "" {
		return &r.Relays
	}
	return &r.Starts
}

func (l *launch) proposeMigration(isDeployed bool) {
	if l.matches(`(?i)migrat`, l.name) {
		l.steps[len(l.steps)-1].isMigration = true
	}
	if m := l.migration(); m != nil {
		m.isDeployed = isDeployed
		l.migrations = append(l.migrations, *m)
	}
}

// migration joins the steps that create and fill the tables. It returns nil if none creates them.
func (l *launch) migration() *Schema {
	steps := slices.DeleteFunc(slices.Clone(l.steps), func(s step) bool { return len(s.words) == 0 || !s.isMigration && !s.isSeed })
	steps = slices.DeleteFunc(steps, func(s step) bool { return slices.Contains(s.words, "makemigrations") }) // it would write into the source
	if !slices.ContainsFunc(steps, func(s step) bool { return s.isMigration }) {
		return nil
	}
	first := steps[0]
	m := &Schema{Schema: manifest.Schema{Run: first.words, Dir: manifestDir(first.dir)}, Source: l.source, Settings: l.localSettings(first.dir), home: first.home}
	var lines []string
	for _, s := range steps {
		if s.dir == first.dir {
			lines, m.Build = append(lines, l.shellLine(s.words)), append(m.Build, s.build...)
		}
	}
	if len(lines) > 1 {
		m.Schema.Run = []string{"sh", "-c", strings.Join(lines, " && ")}
	}
	m.Schema.Files = l.serverFiles
	return m
}

// localSettings leaves out the variables that describe the image, or that the harness sets.
func (l *launch) localSettings(dir string) (settings []Setting) {
	// Without its bytecode, Python would compile all libraries again in each trial.
	const ofImage = `^(PYTHONDONTWRITEBYTECODE|PATH|HOME|USER|LANG|VIRTUAL_ENV|DEBIAN_FRONTEND|JAVA_TOOL_OPTIONS|GO(OS|ARCH|PATH|PROXY|FLAGS|CACHE)|\w+_HOME|(LC|LD|PIP|UV|POETRY|NPM|CGO|COMPOSE|OUTBOXTEST)_\w+)$`
	for _, name := range slices.Sorted(maps.Keys(l.settings)) {
		s := l.completed(l.settings[name])
		if l.matches(`(?i)path|dir|file|config`, name) {
			parts := strings.Split(s.Value, ":")
			for i := range parts {
				parts[i] = l.localPath(parts[i], dir)
			}
			if local := strings.Join(parts, ":"); local != s.Value {
				s.Value, s.Origin, s.isPrivate = local, Origin{}, false
			}
		}
		if l.matches(`^[A-Za-z_][\w.-]*$`, name) && !l.matches(ofImage, name) {
			settings = append(settings, s)
		}
	}
	return settings
}

// port returns the port on which the process listens, or 0.
func (l *launch) port(line, home string) int {
	texts := []string{l.compiled(`(-port[ =]|server\.port=|runserver |(0\.0\.0\.0|[ =]):)\d+\b( |$)`).FindString(line)}
	if l.image != nil && len(l.image.ports) == 1 {
		texts = append(texts, strconv.Itoa(l.image.ports[0]))
	}
	for name := range strings.FieldsSeq("HTTP_PORT HTTP_ADDR API_PORT SERVER_PORT APP_PORT PORT LISTEN_ADDR") {
		texts = append(texts, l.settings[name].Value)
	}
	for _, file := range []string{"application.properties", "application.yml", "application.yaml"} {
		settings := l.propertySettings(path.Join(home, "src/main/resources", file))
		if i := slices.IndexFunc(settings, func(s Setting) bool { return s.Name == "SERVER_PORT" }); i >= 0 {
			texts = append(texts, settings[i].Value)
		}
	}
	port, _ := strconv.ParseUint(l.compiled(`\d{0,5}$`).FindString(strings.TrimSpace(cmp.Or(texts...))), 10, 16)
	return int(port)
}

// rankStarts puts first the process that most likely takes the orders. Among equals, the order of the sources holds.
func (r *reader) rankStarts() {
	if len(r.Starts) == 0 && len(r.Relays) == 1 && r.Relays[0].Supervisor == "" { // a lone program may be named after its outbox
		r.Starts, r.Relays = r.Relays, nil
	}
	hasOutbox := map[string]bool{}
	for _, file := range r.files(`(?i)outbox[^/]*(/[^/]+)?\.(go|py|[jt]s|java|kt|rs)$`) {
		hasOutbox[r.projectOf(file, dependencyFile)] = true
	}
	score := func(p Proposal) (n int) {
		// All services of one image have its port, so that says least.
		takesRequests := p.PublishedPort != 0 || r.matches(webServer, r.subject(p.ownCommand()))
		for _, isMet := range []bool{
			hasOutbox[p.home], !r.matches(`report|notif|analytic|query`, p.name), p.IsDeployed, p.InactiveProfiles == nil, takesRequests,
			r.matches(`(^|[/_-])(order|producer)`, p.name), r.matches(`(^|[_-])(api|app|web|server|backend)($|[_-])`, path.Base(p.name)), p.Port != 0,
		} {
			if n *= 2; isMet {
				n++
			}
		}
		return n
	}
	slices.SortStableFunc(r.Starts, func(a, b Proposal) int { return score(b) - score(a) })
	for i, p := range r.Starts {
		isOwn := func(m Schema) bool {
			return m.isDeployed && m.home == p.home && mayShareDatabase(m.Settings, p.Settings)
		}
		if j := slices.IndexFunc(r.migrations, isOwn); j >= 0 && p.Migration == nil {
			r.Starts[i].Migration = &r.migrations[j]
		}
	}
}

// mayShareDatabase is false if one variable names another database for each of two processes.
func mayShareDatabase(a, b []Setting) bool {
	nameIn := func(s Setting) string { return path.Base(strings.Split(s.Value, "?")[0]) }
	return !slices.ContainsFunc(a, func(s Setting) bool {
		namesDatabase := strings.Contains(s.Template, ".Database.URL") || strings.Contains(s.Template, ".Database.Name")
		return namesDatabase && slices.ContainsFunc(b, func(other Setting) bool { return other.Name == s.Name && nameIn(other) != nameIn(s) })
	})
}

// RelaysOf returns the processes that may publish the app's events, and whether the files clearly show the first to do so.
func (f Folder) RelaysOf(app Proposal) (relays []Proposal, isClear bool) {
	p := patterns{}
	var certain, inactive, near, others []Proposal
	for _, relay := range f.Relays {
		isNamed := p.matches(clearRelayName, relay.name) || p.matches(clearRelayName, p.subject(relay.ownCommand()))
		switch isNear := relay.home == app.home; {
		case !mayShareDatabase(app.Settings, relay.Settings):
		case isNamed && isNear && relay.RunsWith(app):
			certain = append(certain, relay)
		case isNamed && isNear:
			inactive = append(inactive, relay)
		case isNamed || isNear:
			near = append(near, relay)
		default:
			others = append(others, relay)
		}
	}
	// A relay that nothing deploys may be only another way to run what the app runs by itself.
	return slices.Concat(certain, inactive, near, others), len(certain) > 0 && certain[0].IsDeployed
}

// RunsWith is false for a service whose profiles are neither active nor the app's.
func (p Proposal) RunsWith(app Proposal) bool {
	return p.InactiveProfiles == nil || slices.ContainsFunc(p.InactiveProfiles, func(name string) bool { return slices.Contains(app.InactiveProfiles, name) })
}

// WhyInactive is for a service with [Proposal.InactiveProfiles].
func (p Proposal) WhyInactive() string {
	if strings.HasPrefix(p.Source, p.InactiveProfiles[0]+":") {
		return "docker compose up does not read that file"
	}
	return "COMPOSE_PROFILES does not have its profile " + p.InactiveProfiles[0]
}

// SchemasOf returns the ways to create the app's tables. Those of its own project come first.
func (f Folder) SchemasOf(app Proposal) []Schema {
	var own, near, others []Schema
	if app.Migration != nil {
		own = []Schema{*app.Migration}
	}
	for _, s := range f.Schemas {
		switch {
		case own != nil && slices.Equal(s.Schema.Run, own[0].Schema.Run) && s.Schema.Dir == own[0].Schema.Dir:
		case isInside(s.Source, app.home) || isInside(s.home, app.home):
			near = append(near, s)
		default:
			others = append(others, s)
		}
	}
	return slices.Concat(own, near, others)
}

// IsRunBy reports whether a user's command starts this process, whichever interpreter, path and port it names.
func (p Proposal) IsRunBy(command []string) bool {
	const incidental = `^(python[\d.]*|node|java|go|uv|poetry|npm|npx|run|exec|sh|-[cmub]|-jar|--(host|port|bind|reload|noreload)(=.*)?|(localhost|[\d.]*):?(\d*|\{\{\.Port\}\}|\$PORT))$`
	all := patterns{}
	essence := func(words []string) (kept []string) {
		for word := range strings.FieldsSeq(all.compiled(`cd \S+ &&`).ReplaceAllString(strings.Join(words, " "), "")) {
			if word = strings.TrimSuffix(path.Base(packageOf(word)), ".js"); !all.matches(incidental, word) {
				kept = append(kept, word)
			}
		}
		return kept
	}
	given := essence(command)
	if len(given) == 0 || !strings.Contains(strings.Join(command, " "), manifestDir(p.home)) {
		return false
	}
	return slices.Equal(given, essence(p.Command)) || slices.Equal(given, essence(p.written))
}
