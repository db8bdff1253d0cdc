package manifest

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Settings names one of the user's files from which a process gets variables. Loading a manifest adds them to the process's Env, and
// removes the Settings. See docs/guides/init.md.
type Settings struct {
	// File is a file of variables, or the compose file that has Service.
	File    string `yaml:"file"`
	Service string `yaml:"service,omitempty"`
	// Examples lets the example of a file stand in for it, if the compose file needs that file and it is missing.
	Examples bool `yaml:"examples,omitempty"`
	// Only and Except choose among the variables by their names.
	Only   []string `yaml:"only,omitempty"`
	Except []string `yaml:"except,omitempty"`
}

const settingsHint = "write a file of variables, or a service of a compose file: [.env, {file: compose.yaml, service: api}]"

// read returns the variables that the settings give.
func (s Settings) read(dir string, loaded loadedCompose) (env map[string]string, err error) {
	path := yamlfile.ResolvePath(dir, s.File)
	switch {
	case s.Service != "":
		env, err = s.readService(path, loaded)
	case s.File == "", strings.HasSuffix(s.File, ".yml"), strings.HasSuffix(s.File, ".yaml"):
		err = errors.New(settingsHint)
	default:
		env, err = compose.ReadVariables(path)
	}
	maps.DeleteFunc(env, func(name, _ string) bool {
		return slices.Contains(s.Except, name) || len(s.Only) > 0 && !slices.Contains(s.Only, name)
	})
	return env, err
}

// loadedCompose holds the files that one manifest has loaded. Its processes usually share one, and the loader is slow.
type loadedCompose map[composeSource]*compose.File

type composeSource struct {
	path    string
	missing compose.Missing
}

func (loaded loadedCompose) read(source composeSource) (file *compose.File, err error) {
	if file = loaded[source]; file != nil {
		return file, nil
	}
	if file, err = compose.Read(source.path, source.missing); err == nil {
		loaded[source] = file
	}
	return file, err
}

func (s Settings) readService(path string, loaded loadedCompose) (map[string]string, error) {
	file, err := loaded.read(composeSource{path, compose.Missing(s.Examples)})
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s cannot be read: %w", s.File, err)
	case !slices.Contains(file.ServiceNames(), s.Service):
		return nil, fmt.Errorf("%s has no service %q; %s", s.File, s.Service, yamlfile.SuggestName(s.Service, file.ServiceNames()))
	}
	return file.Environment(s.Service)
}

// settingsUser is a process or a command of a manifest.
type settingsUser struct {
	key        string
	settings   *[]Settings
	env        *map[string]string
	isIsolated bool
}

func forEachSettingsUser(m *Manifest, visit func(settingsUser)) {
	commands := func(key string, list []Command, isIsolated bool) {
		for i := range list {
			visit(settingsUser{fmt.Sprintf("%s[%d]", key, i), &list[i].Settings, &list[i].Env, isIsolated})
		}
	}
	role := func(key string, p *Process) {
		visit(settingsUser{key, &p.Settings, &p.Env, m.Isolate && !RunsInEngine(*m, *p)})
		commands(key+".beside", p.Beside, m.Isolate)
	}
	commands("build", m.Build, false)
	visit(settingsUser{"schema", &m.Schema.Settings, &m.Schema.Env, m.Isolate})
	role(RoleApp, &m.App.Process)
	role(RoleRelay, &m.Relay.Process)
	ChangeConsumers(m, func(key string, c *Consumer) {
		if role(key, &c.Process); c.Database != nil {
			visit(settingsUser{ConsumerProgram{Key: key}.SchemaKey(), &c.Database.Schema.Settings, &c.Database.Schema.Env, m.Isolate})
		}
	})
	m.Services = maps.Clone(m.Services)
	for _, name := range m.ServiceNames() {
		s := m.Services[name]
		visit(settingsUser{ServiceKey(name), &s.Settings, &s.Env, RunsFromImage(*m, s.Process)})
		m.Services[name] = s
	}
}

// resolveSettings reads the files of each key settings. That needs a [Folder].
func resolveSettings(m *Manifest, files fs.FS, f *problemList) {
	dir, isFolder := files.(Folder)
	loaded := loadedCompose{}
	forEachSettingsUser(m, func(u settingsUser) {
		switch key := u.key + ".settings"; {
		case len(*u.settings) == 0, f.hasProblem(key):
		case !isFolder:
			f.add(key, "settings works only in a manifest that is loaded from a file; write env")
		default:
			u.resolve(string(dir), loaded, f)
		}
	})
}

func (u settingsUser) resolve(dir string, loaded loadedCompose, f *problemList) {
	env := map[string]string{}
	for i, s := range *u.settings {
		key := f.listElementKey(u.key+".settings", i)
		values, err := s.read(dir, loaded)
		if errors.As(err, new(compose.MissingFileError)) {
			f.add(key, "%s; create it before the run, as you do for the service itself", compose.Describe(err, dir))
		} else if err != nil {
			f.add(key, "%s", compose.Describe(err, dir))
		}
		var outward []string
		for _, name := range slices.Sorted(maps.Keys(values)) {
			if _, isReplaced := (*u.env)[name]; !isReplaced && !u.isIsolated && ServerIn(name, values[name]) != "" {
				outward = append(outward, name)
			}
			env[name] = Escape(u.forTrial(name, values[name]))
		}
		if len(outward) > 0 {
			f.add(key, "%s points to your own servers with %s, and the process is not isolated; replace each in env, or list it in except", s.File, strings.Join(outward, ", "))
		}
	}
	maps.Copy(env, *u.env)
	*u.settings, *u.env = nil, env
}

func (u settingsUser) forTrial(name, value string) string {
	if !u.isIsolated {
		return value
	}
	return WithoutRedisLogin(name, value)
}

// WithoutRedisLogin returns a variable's value for an isolated process, whose Redis has no password and would refuse any.
func WithoutRedisLogin(name, value string) string {
	if redisPasswordPattern.MatchString(name) {
		return ""
	}
	return redisLoginPattern.ReplaceAllString(value, "$1")
}

var (
	redisPasswordPattern = lazyregexp.New(`(?i)(REDIS|VALKEY)_PASS(WORD)?$`)
	redisLoginPattern    = lazyregexp.New(`^(rediss?://).*@`)
	addressPattern       = lazyregexp.New(`(?i)(?:://(?:[^/\s]*@)?(?:tcp\()?|\bhost=|\bserver=|@tcp\()([^/?\s;)]+)|^([\w.-]*[a-z][\w.-]*:\d{2,5}(?:,.*)?|[\d.]{7,}:\d+)$`)
	hostVariablePattern  = lazyregexp.New(`(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)=[\w.-]*[a-z.][\w.-]*$`)
	// ownAddressPattern matches the name of a variable whose address the process does not dial.
	ownAddressPattern = lazyregexp.New(`CORS|ORIGIN|ALLOWED|LISTEN|BIND|PASSWORD$|V(IRTUAL_?)?HOST$|^((APP|HTTP|GRPC|SERVER|API)_)?(HOST|ADDR|ADDRESS)$`)
)

// ServerIn returns the hosts to which a variable would lead a process, or "".
func ServerIn(name, value string) string {
	switch name, match := strings.ToUpper(name), addressPattern.FindStringSubmatch(value); {
	case ownAddressPattern.MatchString(name):
	case match != nil:
		return match[1] + match[2]
	case hostVariablePattern.MatchString(name + "=" + value):
		return value
	}
	return ""
}
