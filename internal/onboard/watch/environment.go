package watch

import (
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// variable is an environment variable of the service's processes.
type variable struct{ value, why string }

// roleOnlyPattern matches the templates that a migration command cannot use.
var roleOnlyPattern = regexp.MustCompile(`\{\{\s*\.(Broker|Port|Topic|Stream|Instance|Index|Files)\b`)

// applyEnv writes the variables into each process of the manifest.
func (in *Init) applyEnv() {
	m := &in.Draft.Manifest
	in.applyEnvTo(manifest.RoleApp, m.App.Start, &m.App.Env)
	in.applyEnvTo(manifest.RoleRelay, m.Relay.Start, &m.Relay.Env)
	in.applyEnvTo(string(Schema), m.Schema.Run, &m.Schema.Env)
	if m.Consumer != nil {
		in.applyEnvTo(manifest.RoleConsumer, m.Consumer.Start, &m.Consumer.Env)
	}
}

func (in *Init) applyEnvTo(key string, command []string, target *map[string]string) {
	if len(command) == 0 {
		return
	}
	env := map[string]string{}
	set := func(name string, v variable) {
		env[name] = v.value
		in.Draft.Note(draft.Key(key+".env."+name), "%s", v.why)
	}
	for name, v := range in.env() {
		if key != string(Schema) || !roleOnlyPattern.MatchString(v.value) {
			set(name, v)
		}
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
	in.foundEnv[name] = v
	_, isUsed := in.env()[name]
	return isUsed
}

// addAddressVariables leads the addresses in the folder's settings to the trial's servers. It returns the new names.
func (in *Init) addAddressVariables() (names []string) {
	for _, s := range slices.Concat(in.Folder.PortVariables(in.port), in.Folder.Settings) {
		v := variable{value: s.Template, why: s.Source + " has this variable."}
		// In a network of its own, the address in the file leads to the trial's server, and has the form that the service expects.
		if m := in.Draft.Manifest; m.Isolate && s.Value != "" && !strings.Contains(s.Value, "$") && !strings.Contains(s.Template, "{{.Port}}") && m.Broker.Kind != string(brokers.SQS) {
			v.value = exampleValue(s)
		}
		if s.Template != "" && in.addVariable(s.Name, v) {
			names = append(names, s.Name)
		}
	}
	return names
}

var (
	wordPattern         = regexp.MustCompile(`[A-Za-z][A-Za-z0-9_]+`)
	secretNamePattern   = regexp.MustCompile(`(?i)secret|pass|token|key|credential`)
	loginInURLPattern   = regexp.MustCompile(`://[^/]*@`)
	postgresUserPattern = regexp.MustCompile(`^[\w:]*postgres[\w+]*://([^:/@]+)(?::[^/]*)?@`)
	passwordPattern     = regexp.MustCompile(`(?i)\b(password|pwd)=[^&; ]*`)
)

// exampleValue returns a setting's value for the manifest. A secret is replaced, because the manifest will be committed.
func exampleValue(s hints.Setting) string {
	if secretNamePattern.MatchString(s.Name) {
		return "not-a-secret-only-for-outboxtest"
	}
	login := "://outboxtest:outboxtest@" // a broker's user may be a token
	if role := postgresUserPattern.FindStringSubmatch(s.Value); role != nil {
		login = "://" + role[1] + ":outboxtest@" // the role may have settings
	}
	return manifest.Escape(passwordPattern.ReplaceAllString(loginInURLPattern.ReplaceAllLiteralString(s.Value, login), "$1=outboxtest"))
}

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
			v.value, v.why = exampleValue(in.Folder.Settings[i]), fmt.Sprintf("%s It is in %s.", v.why, in.Folder.Settings[i].Source)
		} else if mayGuess && strings.Contains(name, "_") {
			v.value = hints.TemplateFor(name, brokers.Of(m.Broker.Kind).Kind)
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
	texts := slices.Concat(m.App.Start, m.Relay.Start, slices.Collect(maps.Values(m.App.Env)), slices.Collect(maps.Values(m.Relay.Env)))
	for _, server := range []string{"Postgres", "Broker"} {
		if !strings.Contains(strings.Join(texts, " "), "."+server+".") && (server == "Postgres" || !in.destination().IsAbsent) {
			risks = append(risks, fmt.Sprintf("no variable gives the service {{.%s.URL}}, so it may use an address of its own: add --env 'NAME={{.%[1]s.URL}}'", server))
		}
	}
	for _, s := range in.Folder.Settings {
		if _, isSet := in.env()[s.Name]; s.IsLoaded && s.PointsOutside && !isSet {
			risks = append(risks, fmt.Sprintf("%s in %s points to a server that outboxtest does not start: replace it with --env %[1]s=VALUE", s.Name, s.Source))
		}
	}
	return risks
}
