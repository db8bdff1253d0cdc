package propose

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/internal/manifest"
)

// example is a value that a file beside the sources gives to a variable.
type example struct {
	value string
	where Place
	// private: the file may hold secrets, so that its values are not copied.
	private bool
}

// setting is what surrounds the sources: compose files, .env files, a Procfile.
type setting struct {
	examples map[string]example
	// brokers are the brokers that are named, as by brokerNamed, the first place of each.
	brokers map[string]Place
	// commands are what other files start, with what they call it.
	commands []namedCommand
	// mounted are SQL files that a database container is given to begin with.
	mounted []string
}

type namedCommand struct {
	name  string
	words []string
	where Place
}

// settingOf reads what surrounds the sources.
func settingOf(t *tree) setting {
	x := setting{examples: map[string]example{}, brokers: map[string]Place{}}
	for _, s := range t.of(compose) {
		x.compose(s)
	}
	for _, s := range t.of(dotenv) {
		x.dotenv(s)
	}
	for _, h := range find(t.of(procfile), procLine()) {
		x.commands = append(x.commands, namedCommand{h.group(1), strings.Fields(h.group(2)), h.where()})
	}
	for _, h := range find(t.of(project), aDependency()) {
		if named := brokerNamed(strings.ToLower(h.group(0))); named != "" {
			x.broker(named, h.where())
		}
	}
	return x
}

var (
	procLine = lazily(`(?m)^([\w-]+):[ \t]*([^\n]+)$`)
	anAnchor = lazily(`&[\w-]`)
	anAlias  = lazily(`\*[\w-]`)
	envLine  = lazily(`(?m)^[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=[ \t]*([^\n]*)$`)
)

func (x *setting) dotenv(s *source) {
	name := strings.ToLower(path.Base(s.path))
	public := containsAny(name, "example", "sample", "template", "dist", "default")
	for _, h := range s.all(envLine()) {
		value := unquote(strings.TrimSpace(h.group(2)))
		if value != "" {
			x.example(h.group(1), example{value, h.where(), !public})
		}
	}
}

// example keeps the first value of a variable, and rather one that may be copied.
func (x *setting) example(name string, e example) {
	if old, has := x.examples[name]; !has || old.private && !e.private {
		x.examples[name] = e
	}
}

func (x *setting) broker(name string, where Place) {
	if _, has := x.brokers[name]; !has {
		x.brokers[name] = where
	}
}

// compose reads what a compose file says of its services; one that cannot be read
// says nothing.
func (x *setting) compose(s *source) {
	if _, _, deep := manifest.TooDeep([]byte(s.raw)); deep || len(anAnchor().FindAllString(s.raw, 7)) > 6 || len(anAlias().FindAllString(s.raw, 41)) > 40 {
		return // aliases of aliases grow without end
	}
	var file struct {
		Services map[string]any `yaml:"services"`
	}
	if yaml.Unmarshal([]byte(s.raw), &file) != nil {
		return
	}
	for _, name := range sortedKeys(file.Services) {
		service, _ := file.Services[name].(map[string]any)
		image, _ := service["image"].(string)
		low := strings.ToLower(image)
		if named := brokerNamed(low); named != "" {
			x.broker(named, s.placeOf(image))
		}
		if containsAny(low, "postgres", "postgis") {
			x.mounts(service["volumes"])
		}
		if service["build"] == nil && image != "" {
			continue // its variables are those of a server
		}
		x.environment(s, service["environment"])
		if command := wordsOf(service["command"]); len(command) > 0 {
			x.commands = append(x.commands, namedCommand{name, command, s.placeOf(command[len(command)-1])})
		}
	}
}

func (x *setting) mounts(volumes any) {
	list, _ := volumes.([]any)
	for _, v := range list {
		text, _ := v.(string)
		if from, to, ok := strings.Cut(text, ":"); ok && strings.Contains(to, "docker-entrypoint-initdb.d") {
			x.mounted = append(x.mounted, path.Clean(from))
		}
	}
}

func (x *setting) environment(s *source, environment any) {
	add := func(name, value string) {
		if variableName().MatchString(name) && value != "" && !strings.Contains(value, "$") {
			x.example(name, example{value: value, where: s.placeOf(name)})
		}
	}
	switch list := environment.(type) {
	case []any:
		for _, item := range list {
			name, value, _ := strings.Cut(textOf(item), "=")
			add(name, value)
		}
	case map[string]any:
		for _, name := range sortedKeys(list) {
			add(name, textOf(list[name]))
		}
	}
}

func textOf(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case bool, int, int64, uint64, float64:
		return fmt.Sprint(v)
	}
	return ""
}

func wordsOf(command any) []string {
	switch c := command.(type) {
	case string:
		return strings.Fields(c)
	case []any:
		var words []string
		for _, w := range c {
			words = append(words, textOf(w))
		}
		return words
	}
	return nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// aDependency is a name in a file of dependencies that is the client of a broker.
var aDependency = lazily(`(?i)[\w./@-]*(?:kafka|sarama|franz-go|rabbitmq|amqp|\bpika\b|pulsar|activemq|artemis|mqtt|sqs|\bnats\b|jnats|nats\.go|nats-py)[\w./@-]*`)
