package manifest

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/goccy/go-yaml"
	"github.com/mattn/go-shellwords"
)

// composeFile is a compose file with its variables replaced. The library of Docker has a
// loader for all of it; that costs every process of ours more to have in it than the
// process takes to start.
type composeFile struct {
	dir    string
	lookup template.Mapping
	// sections are services, secrets and configs, each with its entries by their names.
	sections map[string]map[string]any
}

// readCompose reads a compose file with the environment that docker compose gives it:
// ours, and what the file .env beside it adds.
func readCompose(path string) (c *composeFile, err error) {
	defer func() {
		if p := recover(); p != nil { // the file is anybody's, as a manifest is
			c, err = nil, fmt.Errorf("the YAML library gave up: %v", p)
		}
	}()
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if line, column, deep := TooDeep(text); deep || len(text) > longestManifest {
		return nil, fmt.Errorf("it is longer or deeper than a compose file can be (line %d, column %d)", line, column)
	}
	c = &composeFile{dir: filepath.Dir(path), sections: map[string]map[string]any{}}
	more := map[string]string{}
	if dot := filepath.Join(c.dir, ".env"); isFile(dot) {
		if more, err = dotenv.ReadWithLookup(os.LookupEnv, dot); err != nil {
			return nil, fmt.Errorf("its .env: %w", err)
		}
	}
	c.lookup = func(name string) (string, bool) {
		if value, ok := os.LookupEnv(name); ok {
			return value, true
		}
		value, ok := more[name]
		return value, ok
	}
	var root map[string]any
	if err := yaml.Unmarshal(text, &root); err != nil {
		return nil, errors.New(yaml.FormatError(err, false, false))
	}
	// What begins with x- is there for its anchors, which have been followed.
	for _, key := range []string{"services", "secrets", "configs"} {
		all, err := c.substitute(root[key])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
		c.sections[key], _ = all.(map[string]any)
	}
	if len(c.names()) == 0 {
		return nil, errors.New("it has no services")
	}
	return c, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// substitute replaces the variables in all texts.
func (c *composeFile) substitute(v any) (any, error) {
	var err error
	switch v := v.(type) {
	case string:
		return template.SubstituteWithOptions(v, c.lookup, template.WithoutLogging)
	case []any:
		for i := range v {
			if v[i], err = c.substitute(v[i]); err != nil {
				return nil, err
			}
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if v[key], err = c.substitute(v[key]); err != nil {
				return nil, fmt.Errorf("%s: %w", key, err)
			}
		}
	}
	return v, nil
}

func (c *composeFile) names() []string { return slices.Sorted(maps.Keys(c.sections["services"])) }

// service is one of the file's; ok is false when there is none of that name.
func (c *composeFile) service(name string) (s *service, ok bool) {
	v, ok := c.sections["services"][name]
	keys, _ := v.(map[string]any)
	return &service{file: c, keys: keys}, ok
}

// at is a path that the file names, as one of this machine.
func (c *composeFile) at(path string) string {
	if rest, home := strings.CutPrefix(path, "~/"); home {
		if dir, err := os.UserHomeDir(); err == nil {
			return filepath.Join(dir, rest)
		}
	}
	return within(c.dir, path)
}

// service is a part of a compose file: a service, or a mapping in it. It notes the keys
// whose values are of no form that they can have.
type service struct {
	file  *composeFile
	keys  map[string]any
	wrong []string
}

func (s *service) has(key string) bool { return s.keys[key] != nil }

func (s *service) refuse(key string) {
	if !slices.Contains(s.wrong, key) {
		s.wrong = append(s.wrong, key)
	}
}

// text is a value that is no list and no mapping; empty where there is none.
func (s *service) text(key string) string {
	switch v := s.keys[key].(type) {
	case nil:
		return ""
	case []any, map[string]any:
		s.refuse(key)
		return ""
	default:
		return fmt.Sprint(v)
	}
}

// list is a list, or one value that may be written without one.
func (s *service) list(key string) []any {
	switch v := s.keys[key].(type) {
	case nil:
		return nil
	case []any:
		return v
	default:
		return []any{v}
	}
}

// words are a command, which may be written as a shell would take it; nil where there
// is none.
func (s *service) words(key string) []string {
	if line, ok := s.keys[key].(string); ok {
		words, err := shellwords.Parse(line)
		if err != nil {
			s.refuse(key)
		}
		return words
	}
	var words []string
	for _, v := range s.list(key) {
		words = append(words, fmt.Sprint(v))
	}
	return words
}

// pairs are written as a mapping or as a list of NAME=value. One without a value has
// that of the environment, if there is one.
func (s *service) pairs(key string) map[string]string {
	pairs := map[string]string{}
	set := func(name string, value any) {
		if value != nil {
			pairs[name] = fmt.Sprint(value)
		} else if ours, ok := s.file.lookup(name); ok {
			pairs[name] = ours
		}
	}
	if m, ok := s.keys[key].(map[string]any); ok {
		for name, value := range m {
			set(name, value)
		}
		return pairs
	}
	for _, entry := range s.list(key) {
		if name, value, ok := strings.Cut(fmt.Sprint(entry), "="); ok {
			set(name, value)
		} else {
			set(name, nil)
		}
	}
	return pairs
}

// environment is what env_file and environment say.
func (s *service) environment() map[string]string {
	env := map[string]string{}
	for _, entry := range s.list("env_file") {
		path, needed := fmt.Sprint(entry), true
		if m, ok := entry.(map[string]any); ok {
			path, needed = fmt.Sprint(m["path"]), m["required"] != false
		}
		if path = s.file.at(path); !needed && !isFile(path) {
			continue
		}
		more, err := dotenv.ReadWithLookup(dotenv.LookupFn(s.file.lookup), path)
		if err != nil {
			s.refuse("env_file")
			continue
		}
		maps.Copy(env, more)
	}
	maps.Copy(env, s.pairs("environment"))
	return env
}
