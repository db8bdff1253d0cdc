package watch

import (
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// variable is an environment variable of the service's processes.
type variable struct{ value, why string }

// roleOnlyPattern matches the templates that a migration command cannot use.
var roleOnlyPattern = regexp.MustCompile(`\{\{\s*\.(App|Broker|Port|Topic|Stream|Instance|Index|Files)\b`)

// applyEnv writes the variables into each process of the manifest.
func (in *Init) applyEnv() {
	m := &in.Draft.Manifest
	in.useGivenBinaries()
	defer in.useRebuiltBinaries()
	in.applyProposals()
	in.applyEnvTo(manifest.RoleApp, in.envOf(manifest.RoleApp), m.App.Start, &m.App.Env)
	in.applyEnvTo(manifest.RoleRelay, in.envOf(manifest.RoleRelay), m.Relay.Start, &m.Relay.Env)
	in.applyEnvTo(string(Schema), forMigration(in.envOf(string(Schema))), m.Schema.Run, &m.Schema.Env)
	manifest.ChangeConsumers(m, func(key string, c *manifest.Consumer) {
		if in.applyEnvTo(key, in.envOf(key), c.Start, &c.Env); c.Database != nil {
			in.applyEnvTo(manifest.ConsumerProgram{Key: key}.SchemaKey(), forMigration(in.envOf(key)), c.Database.Schema.Run, &c.Database.Schema.Env)
		}
	})
	in.applySweepers()
}

// envOf returns the variables of the program with this key. What is set for it alone replaces what is set for all.
func (in *Init) envOf(key string) map[string]variable {
	env := in.env()
	maps.Copy(env, in.variablesFromFiles(key))
	maps.Copy(env, in.givenEnvByKey[""])
	if faults.Role(key).Base() == faults.Consumer {
		maps.Copy(env, in.appAddressEnv)
	}
	maps.Copy(env, in.givenEnvByKey[key])
	return env
}

func forMigration(env map[string]variable) map[string]variable {
	maps.DeleteFunc(env, func(_ string, v variable) bool { return roleOnlyPattern.MatchString(v.value) })
	return env
}

// leadConsumersToApp replaces the app's usual address in what the consumers get. Without isolation, that address would lead
// to the user's own app.
func (in *Init) leadConsumersToApp() {
	usual := regexp.MustCompile(fmt.Sprintf(`\b(localhost|127\.0\.0\.1):%d\b`, in.appPort()))
	lead := func(text string) string { return usual.ReplaceAllLiteralString(text, "{{.App.Addr}}") }
	for _, s := range in.Folder.Settings {
		if usual.MatchString(s.Value) && in.env()[s.Name].value == "" {
			in.appAddressEnv[s.Name] = variable{lead(s.PublicValue()), s.Source + " has the app's address in this variable."}
		}
	}
	for name, v := range in.givenEnvByKey[""] {
		if usual.MatchString(v.value) {
			in.appAddressEnv[name] = variable{lead(v.value), v.why}
		}
	}
	manifest.ChangeConsumers(&in.Draft.Manifest, func(key string, c *manifest.Consumer) {
		for i, word := range c.Start {
			c.Start[i] = lead(word)
		}
		for name, value := range in.ownEnvByRole[key] {
			in.ownEnvByRole[key][name] = lead(value)
		}
		for name, v := range in.givenEnvByKey[key] {
			in.givenEnvByKey[key][name] = variable{lead(v.value), v.why}
		}
	})
}

func (in *Init) applyEnvTo(key string, variables map[string]variable, command []string, target *map[string]string) {
	if len(command) == 0 {
		return
	}
	env := map[string]string{}
	set := func(name string, v variable) {
		env[name] = v.value
		in.Draft.Note(draft.Key(key+".env."+name), "%s", v.why)
	}
	for name, v := range variables {
		set(name, v)
	}
	maps.Copy(env, in.ownEnvByRole[key])
	if isJVMWithDefaultCompiler(command, env) {
		set("JAVA_TOOL_OPTIONS", variable{"-XX:TieredStopAtLevel=1", "Each trial starts the JVM again, and with this flag a start takes about half the processor time."})
	}
	*target = env
}

var jvmSettingPattern = regexp.MustCompile(`\bJAVA_TOOL_OPTIONS=|-XX:TieredStopAtLevel=|-XX:[+-]TieredCompilation|-Xint\b`)

func isJava(command []string) bool { return len(command) > 0 && path.Base(command[0]) == "java" }

// isJVMWithDefaultCompiler reports whether the command is java, and nobody has chosen its compiler or set JAVA_TOOL_OPTIONS.
func isJVMWithDefaultCompiler(command []string, env map[string]string) bool {
	settings := slices.Concat(command, os.Environ())
	for name, value := range env {
		settings = append(settings, name+"="+value)
	}
	return isJava(command) && !slices.ContainsFunc(settings, jvmSettingPattern.MatchString)
}

// addVariable sets a variable unless it is set already, and reports whether it did.
func (in *Init) addVariable(name string, v variable) bool {
	if _, isSet := in.env()[name]; isSet {
		return false
	}
	if in.isSetByFiles(name) {
		return false
	}
	in.foundEnv[name] = v
	_, isUsed := in.env()[name]
	return isUsed
}

// addAddressVariables leads the addresses in the folder's settings to the trial's servers. It returns the new names.
func (in *Init) addAddressVariables() (names []string) {
	for _, s := range slices.Concat(in.Folder.PortVariables(in.appPort()), in.Folder.Settings, in.Folder.SettingsFor(in.certainKind())) {
		if s.Template != "" && in.addVariable(s.Name, variable{in.addressOf(s), s.Source + " has this variable."}) {
			names = append(names, s.Name)
		}
	}
	return names
}

// addressOf returns the value for a setting that has a template. In a network of its own, the address in the file leads to
// the trial's server, and has the form that the service expects.
func (in *Init) addressOf(s hints.Setting) string {
	switch m := in.Draft.Manifest; {
	case !m.Isolate, in.destination().Hints.NeedsTemplates, in.hasUnknownMySQLPort(s):
	case unusableAddressPattern.MatchString(s.Value), strings.Contains(s.Template, "{{.Port}}"):
	default:
		return s.PublicValue()
	}
	return s.Template
}

// variablesFromFiles returns the variables that the folder's files give to the program with this key.
func (in *Init) variablesFromFiles(key string) map[string]variable {
	env, settings := map[string]variable{}, in.settingsOf(key)
	// The process then listens where the harness expects it, also if the user's request has the port of the host.
	if p, _ := in.processOf(key); p.Port != 0 && (key == manifest.RoleApp || !in.Draft.Manifest.Isolate) {
		settings = slices.Concat(settings, hints.Folder{Settings: settings}.PortVariables(p.Port))
	}
	for _, s := range settings {
		if value, ok := in.valueOf(s); ok {
			env[s.Name] = variable{value, s.Source + " has this variable."}
		}
	}
	return env
}

// valueOf returns false for a setting that the process must not get.
func (in *Init) valueOf(s hints.Setting) (value string, ok bool) {
	m := in.Draft.Manifest
	switch {
	case s.Template != "":
		value = in.addressOf(s)
		return value, !in.destination().IsAbsent || !brokerPattern.MatchString(value)
	case s.Value == "" && !strings.Contains(s.Name, "SECRET"):
		return "", false
	case !m.Isolate && (s.PointsOutside || outwardSettingPattern.MatchString(s.Name+"="+s.Value)):
		return "", false
	}
	value = s.PublicValue()
	// The manifest has the key of the user's requests anyway, and the service would refuse them with another.
	if own := manifest.Escape(s.Value); own != value && own != "" && slices.Contains(requestWordPattern.FindAllString(fmt.Sprint(m.App.Place, m.Setup), -1), own) {
		return own, true
	}
	return value, true
}

// isSetByFiles reports whether each process has the variable from the folder's files, so that setting it would change nothing.
func (in *Init) isSetByFiles(name string) bool {
	m := in.Draft.Manifest
	has := func(key string) bool {
		return slices.ContainsFunc(in.settingsOf(key), func(s hints.Setting) bool { return s.Name == name && s.Value != "" })
	}
	hasAll := has(manifest.RoleApp) && (m.Relay.InApp || has(manifest.RoleRelay))
	return m.Isolate && hasAll && len(manifest.StartedConsumers(m)) == 0
}

// addExampleVariables does what a README asks for first: it takes the example file as a whole. It reports whether that adds a variable.
func (in *Init) addExampleVariables() bool {
	before := len(in.envOf(manifest.RoleApp))
	in.usesExample = in.Draft.Manifest.Isolate
	return len(in.envOf(manifest.RoleApp)) > before
}

var portPattern = regexp.MustCompile(`(?i)(?:^|:|port=)(\d{4,5})(?:$|[/);])`)

// hasUnknownMySQLPort reports whether an isolated client would wait in vain for the server's greeting at the setting's port.
func (in *Init) hasUnknownMySQLPort(s hints.Setting) bool {
	match := portPattern.FindStringSubmatch(s.Value)
	if match == nil || in.Database().Dialect != databases.MySQLDialect || !strings.Contains(s.Template, ".Database.") {
		return false
	}
	port, _ := strconv.Atoi(match[1])
	return !isolate.IsMySQLPort(port)
}

var (
	wordPattern        = regexp.MustCompile(`[A-Za-z][A-Za-z0-9_]+`)
	requestWordPattern = regexp.MustCompile(`[^\s"':=&,{}\[\]]+`)
	// unusableAddressPattern matches a value that is still to fill in, or that needs TLS.
	unusableAddressPattern = regexp.MustCompile(`^$|[$<]|(^|sslmode=)(require|verify)|^amqps:`)
	// outwardSettingPattern matches a NAME=value that may turn on calls to another server, or choose its address.
	outwardSettingPattern = regexp.MustCompile(`(?i)=(true|yes|on)$|^\w*(ENABLE|PROFILE|CONFIG|SETTINGS|ENV|PORT|HOST|ADDR|SERVER)\w*=|://`)
)

// addVariablesThatLogNames sets the variables that a failed process has named in its log. It returns the new names.
// Without isolation it sets only addresses, because another setting may make the service call the outside.
// A variable that no file has is judged by its name alone, and only if mayGuess is true.
func (in *Init) addVariablesThatLogNames(log string, mayGuess bool) (names []string) {
	m := in.Draft.Manifest
	for _, word := range wordPattern.FindAllString(log, -1) {
		name := strings.ToUpper(word)
		if word != name && !strings.Contains(word, "_") {
			continue
		}
		v := variable{why: "The log of a failed start named this variable."}
		isNamed := func(s hints.Setting) bool {
			return s.Name == name || strings.Contains(name, "_") && strings.HasSuffix(s.Name, "_"+name)
		} // a log omits the prefix
		if i := slices.IndexFunc(in.Folder.Settings, isNamed); i >= 0 && m.Isolate {
			name = in.Folder.Settings[i].Name
			v.value, v.why = in.Folder.Settings[i].PublicValue(), fmt.Sprintf("%s It is in %s.", v.why, in.Folder.Settings[i].Source)
		} else if mayGuess && strings.Contains(name, "_") {
			v.value = hints.TemplateFor(name, in.Database().Dialect, in.certainKind())
		}
		if v.value != "" && in.addVariable(name, v) {
			names = append(names, name)
		}
	}
	return names
}

// RisksWithoutIsolation lists why the service might reach something that outboxtest has not started.
func (in *Init) RisksWithoutIsolation() (risks []string) {
	m := in.Draft.Manifest
	if m.Isolate {
		return nil
	}
	check := func(who, flagPrefix string, needsBroker bool, processes ...manifest.Process) {
		var texts []string
		for _, p := range processes {
			texts = slices.AppendSeq(append(texts, p.Start...), maps.Values(p.Env))
		}
		text := strings.ReplaceAll(strings.Join(texts, " "), ".Postgres.", ".Database.")
		for _, server := range []string{"Database", "Broker"} {
			if !strings.Contains(text, "."+server+".") && (server == "Database" || needsBroker) {
				risks = append(risks, fmt.Sprintf("no variable gives %s {{.%s.URL}}, so it may use an address of its own: add --env '%sNAME={{.%[2]s.URL}}'", who, server, flagPrefix))
			}
		}
	}
	if check("the service", "", !in.destination().IsAbsent, m.App.Process, m.Relay.Process); len(risks) == 0 {
		for _, c := range manifest.StartedConsumers(m) {
			check(c.Key, flagName(c.Key)+":", !in.destination().CallsConsumer, c.Process)
		}
	}
	for _, s := range in.Folder.Settings {
		if _, isSet := in.env()[s.Name]; s.IsLoaded && s.PointsOutside && !isSet && in.appAddressEnv[s.Name].value == "" {
			risks = append(risks, fmt.Sprintf("%s in %s points to a server that outboxtest does not start: replace it with --env %[1]s=VALUE", s.Name, s.Source))
		}
	}
	return risks
}
