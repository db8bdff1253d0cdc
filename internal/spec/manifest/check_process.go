package manifest

import (
	"fmt"
	"io/fs"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/startscript"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// maxReadyWithinSeconds is the largest allowed value of the manifest key `ready-within`, which is the time that a
// service may take to start.
const maxReadyWithinSeconds = 600

// checkProcess checks that a role has a start command, a Go function or a container. A role may have both a
// command and a container. A role that is a Go function must not have a command or a container.
func checkProcess(t Target, role string, p Process, f *problemList) {
	known := processTemplateScope(p)
	if isConsumer(role) {
		known = consumerTemplateScope(p)
	}
	checkProcessInScope(t, role, p, known, f)
	checkBeside(t, role, p, known, f)
	if len(t.App.SQL) > 0 && isConsumer(role) && UsesAppAddress(p) {
		f.add(role, "{{.App}} leads nowhere, because app.sql starts no app; give the app start and place, or call a side service")
	}
	if p.InContainer() && p.anyTemplateDependsOn(func(a *Addresses, word string) { a.Data = word }) {
		f.add(role, "{{.Data}} is a folder of this machine, which a container cannot see; use a path in the container, or run the role without one")
	}
}

func checkBeside(t Target, role string, p Process, known templateScope, f *problemList) {
	isScheduled := role == RoleRelay && t.Relay.Every > 0
	if len(p.Beside) > 0 && (RunsInEngine(t.Manifest, p) || isScheduled) {
		f.add(role+".beside", "only a role that keeps running outside a container can have this key; move it to such a role")
	}
	for i, c := range p.Beside {
		at := f.listElementKey(role+".beside", i)
		checkCommandWords(at, c.Run, &known, f)
		checkEnv(at, c.Env, &known, f)
	}
}

// anyTemplateDependsOn is [templateDependsOn] for the command, the variables and the files of the process.
func (p Process) anyTemplateDependsOn(vary func(a *Addresses, word string)) bool {
	return slices.ContainsFunc(slices.Concat(p.Start, slices.Collect(maps.Values(p.Env)), slices.Collect(maps.Values(p.Files))), func(text string) bool {
		return templateDependsOn(text, nil, vary)
	})
}

// checkProcessInScope checks a role or a side service, whose templates may use the known names.
func checkProcessInScope(t Target, role string, p Process, known templateScope, f *problemList) {
	isFunction := t.Go[role] != nil
	start := role + ".start"
	switch {
	case isFunction && len(p.Start) > 0:
		f.add(start, "the role is a Go function, which has no command; leave it out")
	case !isFunction && len(p.Start) == 0 && !p.InContainer() && !f.hasProblem(role):
		hint := "write the command and its arguments, such as [./service, --verbose]"
		if role == RoleRelay {
			hint += `, or "relay: app" if the app's process publishes too`
		}
		f.add(start, "the key is missing; %s", hint)
	case len(p.Start) > 0 && strings.TrimSpace(p.Start[0]) == "" && !f.hasProblem(start):
		f.add(start, "the command is empty; write the program first and then its arguments")
	}
	checkContainer(t, role, p, f)
	for i, word := range p.Start {
		checkTemplate(f, fmt.Sprintf("%s[%d]", start, i), word, known)
	}
	checkEnv(role, p.Env, &known, f)
	checkInstanceFiles(role+".files", p.Files, known, f)
	checkReadinessProbe(role, p, f)
	checkPooler(role, p, f)
	if p.Replicas < 0 || p.Replicas > MaxReplicas {
		f.add(role+".replicas", "%d is out of range; write 1 to %d", p.Replicas, MaxReplicas)
	}
}

func checkPooler(role string, p Process, f *problemList) {
	if p.Pooler != "" && p.Pooler != PoolerTransaction {
		f.add(role+".pooler", "%q is not a mode that outboxtest tests; write %s, or leave the key out for a pooler in session mode", p.Pooler, PoolerTransaction)
	}
}

// checkEnv validates the names of environment variables, and the templates in their values. If the argument known
// is nil, the values are plain text and are not checked.
func checkEnv(at string, env map[string]string, known *templateScope, f *problemList) {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		key := yamlfile.JoinKey(yamlfile.JoinKey(at, "env"), name)
		if name == "" || strings.ContainsAny(name, "=\x00") {
			f.add(key, "%q cannot be a variable's name", name)
		}
		if known != nil {
			checkTemplate(f, key, env[name], *known)
		}
	}
}

func checkInstanceFiles(at string, files map[string]string, known templateScope, f *problemList) {
	paths := slices.Sorted(maps.Keys(files))
	for _, path := range paths {
		key := yamlfile.JoinKey(at, path)
		if path == "." || !fs.ValidPath(path) || strings.ContainsAny(path, "\\:\x00") {
			f.add(key, `%q is not a path inside the instance's folder; write a path such as config/application.properties, without "..", and name the folder as {{.Files}}`, path)
			continue
		}
		for _, other := range paths {
			if strings.HasPrefix(other, path+"/") {
				f.add(key, "%s is below this path, so this path cannot be a file", other)
				break
			}
		}
		checkTemplate(f, key, files[path], known)
	}
}

func checkReadinessProbe(role string, p Process, f *problemList) {
	key := role + ".ready"
	forms := len(keysThatAreSet([]manifestKeyPresence{{"get", p.Ready.Get != ""}, {"port", p.Ready.Port}, {"subscribed", p.Ready.Subscribed}, {"log", p.Ready.Log != ""}}))
	switch {
	case forms > 1:
		f.add(key, "more than one kind of check is set; %s", readyKeySyntaxHint)
	case forms == 0 && f.isKeyInFile(key) && !f.hasProblem(key):
		f.add(key, "nothing is written here; %s", readyKeySyntaxHint)
	case p.Ready.Subscribed && !isConsumer(role):
		f.add(key, `only a consumer subscribes; write "GET /path", "port" or {log: REGEXP}`)
	case p.Ready.Log != "":
		if _, err := regexp.Compile(p.Ready.Log); err != nil {
			f.add(key+".log", "%s", fieldrule.ExplainPatternError(err))
		}
	}
	timeoutKey := role + ".ready-within"
	if s := p.ReadyWithin; s < 0 || s > maxReadyWithinSeconds || math.IsNaN(s) {
		f.add(timeoutKey, "%v is out of range; write more than 0 and at most %d seconds", s, maxReadyWithinSeconds)
	}
}

// checkBuild validates the build commands. These commands run before the servers start, so they cannot use a
// server's address.
func checkBuild(commands []Command, f *problemList) {
	for i, c := range commands {
		at := f.listElementKey("build", i)
		checkCommandWords(at, c.Run, nil, f)
		checkEnv(at, c.Env, nil, f)
		for _, name := range slices.Sorted(maps.Keys(c.Env)) {
			rejectAddressTemplate(yamlfile.JoinKey(yamlfile.JoinKey(at, "env"), name), c.Env[name], f)
		}
		for j, word := range c.Run {
			rejectAddressTemplate(f.keyOfListElementInStruct(at, "run", j), word, f)
		}
	}
}

// rejectAddressTemplate records a problem if the text uses an address template such as {{.Postgres.URL}}. Other
// templates are allowed, because a build tool may have its own template syntax.
func rejectAddressTemplate(key, text string, f *problemList) {
	usesAddress := templateDependsOn(text, nil, func(a *Addresses, w string) {
		a.Database = DatabaseAddress{w, w, w, w, w, w, w}
		a.Broker = BrokerAddress{w, w, w, w, w, w, w}
		a.App = AppAddress{w, w, w, w}
		a.Topic, a.Stream, a.Instance, a.Port, a.Files, a.Data = w, w, w, w, w, w
		a.Services = map[string]ServiceAddress{}
		for _, name := range f.serviceNames {
			a.Services[name] = ServiceAddress{w, w, w}
		}
	})
	if usesAddress {
		f.add(key, "a build runs before any server has an address; leave the template out, or move the command to schema or to a role")
	}
}

func checkCommandWords(at string, words []string, known *templateScope, f *problemList) {
	key := at + ".run"
	switch {
	case len(words) == 0:
		if !f.hasProblem(at) {
			f.add(key, "the key is missing; write the program and its arguments: [npm, ci]")
		}
	case strings.TrimSpace(words[0]) == "" && !f.hasProblem(f.keyOfListElementInStruct(at, "run", 0)):
		f.add(f.keyOfListElementInStruct(at, "run", 0), "the command is empty; write the program first and then its arguments")
	}
	if known == nil {
		return
	}
	for i, word := range words {
		checkTemplate(f, f.keyOfListElementInStruct(at, "run", i), word, *known)
	}
}

func checkSchema(t Target, f *problemList) {
	s := t.Schema
	if s.ByConsumer {
		f.add("schema", "a consumer creates only the tables of its own database; write this under consumer.database.schema")
	}
	if s.ByApp {
		checkAppCanCreateSchema(t, f)
		s = Schema{Files: s.Files}
	}
	checkSchemaFilesAndCommand(t, "schema", s, f)
}

func checkSchemaFilesAndCommand(t Target, at string, s Schema, f *problemList) {
	for i, name := range s.Files {
		requireNonBlank(f, f.keyOfListElementInStruct(at, "files", i), name, "a SQL file's path")
	}
	known := migrationTemplateScope()
	if checkMigrationImage(t, at, s, f); len(s.Run) > 0 {
		checkCommandWords(at, s.Run, &known, f)
	}
	if HasMigration(s) {
		checkEnv(at, s.Env, &known, f)
		return
	}
	if s.hasKeysOfCommand() && !f.hasProblem(at) {
		f.add(at, "dir and env belong to run, which is missing; write the migration command, or leave them out")
	}
}

// hasKeysOfCommand does not count the variables beside a start script, which reads them too.
func (s Schema) hasKeysOfCommand() bool {
	return s.Dir != "" || len(s.Env) > 0 && !slices.ContainsFunc(s.Files, startscript.Is)
}

// checkAppCanCreateSchema checks "schema: by app". The harness must be able to start the app, and to see when the app is
// ready.
func checkAppCanCreateSchema(t Target, f *problemList) {
	a := t.App
	if HasMigration(t.Schema) || t.Schema.hasKeysOfCommand() {
		f.add("schema", "the app creates the schema, but a migration command is set too; keep one of them")
	}
	switch {
	case len(a.SQL) > 0:
		f.add("schema", "sql is run by the harness's own process, which makes no tables; write a list of SQL files or a migration command")
	case !t.takesRequests() && a.Ready == (Ready{}) && !f.hasProblem("app"):
		f.add("app.ready", `the key is missing, and "schema: by app" needs it to know when the tables exist; %s`, readyKeySyntaxHint)
	}
}
