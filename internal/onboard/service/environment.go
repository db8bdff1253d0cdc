package service

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// variable is an environment variable of the service's processes.
type variable struct {
	Value, why string
	// origin is the file that has this very value, or zero.
	origin hints.Origin
}

// roleOnlyPattern matches the templates that a migration command cannot use.
var roleOnlyPattern = lazyregexp.New(`\{\{\s*\.(App|Broker|Port|Topic|Stream|Instance|Index|Files)\b`)

// ApplyEnv writes the variables into each process of the manifest.
func (svc *Service) ApplyEnv() {
	m := &svc.Draft.Manifest
	svc.useGivenBinaries()
	defer svc.useRebuiltBinaries()
	svc.applyProposals()
	m.App.Settings, m.App.Env = svc.keysFor(manifest.RoleApp, manifest.RoleApp, svc.EnvOf(manifest.RoleApp), m.App.Start)
	m.Relay.Settings, m.Relay.Env = svc.keysFor(manifest.RoleRelay, manifest.RoleRelay, svc.EnvOf(manifest.RoleRelay), m.Relay.Start)
	m.Schema.Settings, m.Schema.Env = svc.keysFor(string(Schema), string(Schema), forMigration(svc.EnvOf(string(Schema))), m.Schema.Run)
	m.Schema.Settings = append(svc.Folder.SettingsOfScripts(m.Schema.Files), m.Schema.Settings...)
	manifest.ChangeConsumers(m, func(key string, c *manifest.Consumer) {
		if c.Settings, c.Env = svc.keysFor(key, key, svc.EnvOf(key), c.Start); c.Database != nil {
			schema := &c.Database.Schema
			schema.Settings, schema.Env = svc.keysFor(manifest.ConsumerProgram{Key: key}.SchemaKey(), key, forMigration(svc.EnvOf(key)), schema.Run)
			schema.Settings = append(svc.Folder.SettingsOfScripts(schema.Files), schema.Settings...)
		}
	})
	svc.applySweepers()
}

// EnvOf returns the variables of the program with this key. What is set for it alone replaces what is set for all.
func (svc *Service) EnvOf(key string) map[string]variable {
	env := svc.env()
	svc.addFromFiles(env, svc.settingsWithPort(key))
	maps.Copy(env, svc.GivenEnvByKey[""])
	if faults.Role(key).Base() == faults.Consumer {
		maps.Copy(env, svc.appAddressEnv)
	}
	maps.Copy(env, svc.GivenEnvByKey[key])
	return env
}

func forMigration(env map[string]variable) map[string]variable {
	maps.DeleteFunc(env, func(_ string, v variable) bool { return roleOnlyPattern.MatchString(v.Value) })
	return env
}

// leadConsumersToApp replaces the app's usual address in what the consumers get. Without isolation, that address would lead
// to the user's own app.
func (svc *Service) leadConsumersToApp() {
	usual := regexp.MustCompile(fmt.Sprintf(`\b(localhost|127\.0\.0\.1):%d\b`, svc.AppPort()))
	lead := func(text string) string { return usual.ReplaceAllLiteralString(text, "{{.App.Addr}}") }
	for _, s := range svc.Folder.Settings {
		if usual.MatchString(s.Value) && svc.env()[s.Name].Value == "" {
			svc.appAddressEnv[s.Name] = variable{Value: lead(s.PublicValue()), why: s.Source + " has the app's address in this variable."}
		}
	}
	for name, v := range svc.GivenEnvByKey[""] {
		if usual.MatchString(v.Value) {
			svc.appAddressEnv[name] = variable{Value: lead(v.Value), why: v.why}
		}
	}
	manifest.ChangeConsumers(&svc.Draft.Manifest, func(key string, c *manifest.Consumer) {
		for i, word := range c.Start {
			c.Start[i] = lead(word)
		}
		for name, value := range svc.ownEnvByRole[key] {
			svc.ownEnvByRole[key][name] = lead(value)
		}
		for name, v := range svc.GivenEnvByKey[key] {
			svc.GivenEnvByKey[key][name] = variable{Value: lead(v.Value), why: v.why}
		}
	})
}

// keysFor returns the keys settings and env for a command that has the files of a program.
func (svc *Service) keysFor(key, program string, variables map[string]variable, command []string) ([]manifest.Settings, map[string]string) {
	if len(command) == 0 {
		return nil, nil
	}
	for name, value := range svc.ownEnvByRole[key] {
		variables[name] = variable{Value: value, why: "This belongs to the command."}
	}
	if isJVMWithDefaultCompiler(command, variables) {
		variables["JAVA_TOOL_OPTIONS"] = variable{Value: "-XX:TieredStopAtLevel=1", why: "Each trial starts the JVM again, and with this flag a start takes about half the processor time."}
	}
	p, _ := svc.ProcessOf(program)
	if program == manifest.RoleApp && !p.IsDeployed {
		p = svc.Folder.Dotenv
	} else if !p.IsDeployed {
		p = hints.Proposal{}
	}
	return svc.referToFiles(key, variables, svc.withoutOwnDotenv(key, variables, svc.originsOf(p, svc.settingsOf(program))))
}

var jvmSettingPattern = lazyregexp.New(`\bJAVA_TOOL_OPTIONS=|-XX:TieredStopAtLevel=|-XX:[+-]TieredCompilation|-Xint\b`)

func isJava(command []string) bool { return len(command) > 0 && path.Base(command[0]) == "java" }

// isJVMWithDefaultCompiler reports whether the command is java, and nobody has chosen its compiler or set JAVA_TOOL_OPTIONS.
func isJVMWithDefaultCompiler(command []string, env map[string]variable) bool {
	settings := slices.Concat(command, os.Environ())
	for name, v := range env {
		settings = append(settings, name+"="+v.Value)
	}
	return isJava(command) && !slices.ContainsFunc(settings, jvmSettingPattern.MatchString)
}

// addVariable sets a variable unless it is set already, and reports whether it did.
func (svc *Service) addVariable(name string, v variable) bool {
	if _, isSet := svc.env()[name]; isSet {
		return false
	}
	isLeftEmpty := func(s hints.Setting) bool { return s.Name == name && s.Template != "" && svc.isEmptyByChoice(s) }
	if svc.isSetByFiles(name) || slices.ContainsFunc(svc.Folder.Settings, isLeftEmpty) {
		return false
	}
	svc.FoundEnv[name] = v
	_, isUsed := svc.env()[name]
	return isUsed
}

// AddAddressVariables leads the addresses in the folder's settings to the trial's servers. It returns the new names.
func (svc *Service) AddAddressVariables() (names []string) {
	for _, s := range slices.Concat(svc.Folder.PortVariables(svc.AppPort()), svc.Folder.Settings, svc.Folder.SettingsFor(svc.certainKind())) {
		if s.Template != "" && svc.addVariable(s.Name, fromFile(s, svc.addressOf(s))) {
			names = append(names, s.Name)
		}
	}
	return names
}

// isEmptyByChoice reports whether the owner has left an address empty, and gives that server's in another variable. The empty one may
// choose another server, as CELERY_BROKER_URL does, and filling it would test a service that the owner does not run.
func (svc *Service) isEmptyByChoice(s hints.Setting) bool {
	isForSameServer := func(other hints.Setting) bool {
		isAddress := other.Template != "" && !strings.Contains(other.Template, "{{.Port}}")
		return isAddress && BrokerPattern.MatchString(other.Template) == BrokerPattern.MatchString(s.Template)
	}
	isEmpty := svc.Draft.Manifest.Isolate && s.Origin.IsOwn() && s.Value == ""
	return isEmpty && slices.ContainsFunc(svc.Folder.Settings, func(other hints.Setting) bool {
		return other.Origin.IsOwn() && other.Value != "" && isForSameServer(other)
	})
}

// addressOf returns the value for a setting that has a template. In a network of its own, the address in the file leads to
// the trial's server, and has the form that the service expects.
func (svc *Service) addressOf(s hints.Setting) string {
	switch m := svc.Draft.Manifest; {
	case !m.Isolate, svc.Destination().Hints.NeedsTemplates:
	case unusableAddressPattern.MatchString(s.Value), strings.Contains(s.Template, "{{.Port}}"):
	default:
		return svc.trialValueOf(s)
	}
	return s.Template
}

// settingsWithPort is [Service.settingsOf] with a template in the variables that hold the process's own port.
func (svc *Service) settingsWithPort(key string) []hints.Setting {
	settings := svc.settingsOf(key)
	// The process then listens where the harness expects it, also if the user's request has the port of the host.
	if p, _ := svc.ProcessOf(key); p.Port != 0 && (key == manifest.RoleApp || !svc.Draft.Manifest.Isolate) {
		settings = slices.Concat(settings, hints.Folder{Settings: settings}.PortVariables(p.Port))
	}
	return settings
}

// addFromFiles keeps what init has found where a file has no value, and where only that leads the process to the trial's addresses.
func (svc *Service) addFromFiles(env map[string]variable, settings []hints.Setting) {
	for _, s := range settings {
		_, isFound := svc.FoundEnv[s.Name]
		yields := s.Value == "" || !svc.Draft.Manifest.Isolate && s.Template == ""
		if value, ok := svc.valueOf(s); ok && (!isFound || !yields) {
			env[s.Name] = fromFile(s, value)
		}
	}
}

// valueOf returns false for a setting that the process must not get.
func (svc *Service) valueOf(s hints.Setting) (value string, ok bool) {
	m := svc.Draft.Manifest
	switch {
	case s.Value == "" && s.Origin.IsOwn() && m.Isolate:
		return "", true
	case s.Template != "":
		value = svc.addressOf(s)
		return value, !svc.Destination().IsAbsent || !BrokerPattern.MatchString(value)
	case s.Value == "" && !strings.Contains(s.Name, "SECRET"):
		return "", false
	case !m.Isolate && (s.PointsOutside || outwardSettingPattern.MatchString(s.Name+"="+s.Value)):
		return "", false
	}
	value = svc.trialValueOf(s)
	// The service would refuse the key of the user's requests if it had another.
	if own := manifest.Escape(s.Value); own != value && own != "" && slices.Contains(requestWordPattern.FindAllString(fmt.Sprint(m.App.Place, m.Setup, svc.List), -1), own) {
		return own, true
	}
	return value, true
}

// isSetByFiles reports whether each process has the variable from the folder's files, so that setting it would change nothing.
func (svc *Service) isSetByFiles(name string) bool {
	m := svc.Draft.Manifest
	has := func(key string) bool {
		return slices.ContainsFunc(svc.settingsOf(key), func(s hints.Setting) bool { return s.Name == name && s.Value != "" })
	}
	hasAll := has(manifest.RoleApp) && (m.Relay.InApp || has(manifest.RoleRelay))
	return m.Isolate && hasAll && !slices.ContainsFunc(manifest.StartedConsumers(m), func(c manifest.ConsumerProgram) bool { return !has(c.Key) })
}

// AddExampleVariables does what a README asks for first: it takes the example file as a whole. It reports whether that adds a variable.
func (svc *Service) AddExampleVariables() bool {
	before := len(svc.EnvOf(manifest.RoleApp))
	svc.usesExample = svc.Draft.Manifest.Isolate
	return len(svc.EnvOf(manifest.RoleApp)) > before
}

var (
	wordPattern        = lazyregexp.New(`[A-Za-z][A-Za-z0-9_]+`)
	requestWordPattern = lazyregexp.New(`[^\s"':=&,{}\[\]]+`)
	// unusableAddressPattern matches a value that is still to fill in, or that needs TLS.
	unusableAddressPattern = lazyregexp.New(`^$|[$<]|(^|sslmode=)(require|verify)|^amqps:`)
	// outwardSettingPattern matches a NAME=value that may turn on calls to another server, or choose its address.
	outwardSettingPattern = lazyregexp.New(`(?i)=(true|yes|on)$|^\w*(ENABLE|PROFILE|CONFIG|SETTINGS|ENV|PORT|HOST|ADDR|SERVER)\w*=|://`)
)

// AddVariablesThatLogNames sets the variables that a failed process has named in its log. It returns the new names.
// Without isolation it sets only addresses, because another setting may make the service call the outside.
// A variable that no file has is judged by its name alone, and only if mayGuess is true.
func (svc *Service) AddVariablesThatLogNames(log string, mayGuess bool) (names []string) {
	m := svc.Draft.Manifest
	for _, word := range wordPattern.FindAllString(log, -1) {
		name := strings.ToUpper(word)
		if word != name && !strings.Contains(word, "_") {
			continue
		}
		v := variable{why: "The log of a failed start named this variable."}
		isNamed := func(s hints.Setting) bool {
			return s.Name == name || strings.Contains(name, "_") && strings.HasSuffix(s.Name, "_"+name)
		} // a log omits the prefix
		if i := slices.IndexFunc(svc.Folder.Settings, isNamed); i >= 0 && m.Isolate {
			s := svc.Folder.Settings[i]
			name, v = s.Name, fromFile(s, cmp.Or(svc.trialValueOf(s), s.PublicValue()))
		} else if mayGuess && strings.Contains(name, "_") {
			v.Value = hints.TemplateFor(name, svc.Database().Dialect, svc.certainKind())
		}
		if v.Value != "" && svc.addVariable(name, v) {
			names = append(names, name)
		}
	}
	return names
}

// RisksWithoutIsolation lists why the service might reach something that outboxtest has not started.
func (svc *Service) RisksWithoutIsolation() (risks []string) {
	m := svc.Draft.Manifest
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
	if check("the service", "", !svc.Destination().IsAbsent, m.App.Process, m.Relay.Process); len(risks) == 0 {
		for _, c := range manifest.StartedConsumers(m) {
			check(c.Key, FlagName(c.Key)+":", !svc.Destination().CallsConsumer, c.Process)
		}
	}
	return append(risks, svc.risksOfLoadedSettings()...)
}

// risksOfLoadedSettings lists the addresses of other servers that the service loads, and that the manifest does not replace.
func (svc *Service) risksOfLoadedSettings() (risks []string) {
	for _, s := range svc.Folder.Settings {
		_, isSet := svc.env()[s.Name]
		if isReplaced := isSet || svc.appAddressEnv[s.Name].Value != ""; s.IsLoaded && s.PointsOutside && !isReplaced {
			risk := fmt.Sprintf("%s in %s points to a server that outboxtest does not start: replace it with --env %[1]s=VALUE", s.Name, s.Source)
			if d, ok := brokers.Find(func(d brokers.Descriptor) bool { return d.MayBeCache && strings.HasPrefix(s.Value, string(d.Kind)) }); ok {
				risk += fmt.Sprintf(", or give --broker-kind %s if the events go there", d.Kind)
			}
			risks = append(risks, risk)
		}
	}
	return risks
}
