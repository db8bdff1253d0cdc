package secret

import (
	"os"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	settingsFileName = lazyregexp.New(`^\.env($|[.-]|rc$)|\.env$`)
	exampleFileName  = lazyregexp.New(`example|sample|template|dist`)
	// assignment is lenient, because each library reads such a file in its own way, and one bad line must not expose the others.
	assignment = lazyregexp.New("(?m)^\ufeff?" + `[ \t]*(?:export +)?([\w.-]+)[ \t]*[=:][ \t]*` +
		`(?:"((?:[^"\\]|\\[\s\S])*)"|'([^']*)'|\x60([^\x60]*)\x60|(-----BEGIN[\s\S]*?-----END.*)|(.*?)(?:[ \t]+#.*)?$)`)
)

// AddSettingsFiles takes the secrets of the .env files in a folder. A value that an example file has too is public.
func (s *Set) AddSettingsFiles(dir string) {
	entries, _ := os.ReadDir(dir) // the service cannot load what cannot be read
	var private, examples []setting
	for _, e := range entries {
		if !settingsFileName.MatchString(e.Name()) {
			continue
		}
		if text, _ := readSmallFile(os.DirFS(dir), e.Name()); exampleFileName.MatchString(e.Name()) {
			examples = append(examples, settingsIn(text)...)
		} else {
			private = append(private, settingsIn(text)...)
		}
	}
	for _, v := range private {
		if !slices.Contains(examples, v) {
			text := strings.ReplaceAll(v.value, "{{", escapedBraces)
			s.AddSpans(text, InSetting(v.name, text))
		}
	}
}

type setting struct{ name, value string }

func settingsIn(text string) (settings []setting) {
	for _, groups := range assignment.FindAllStringSubmatch(text, -1) {
		settings = append(settings, setting{groups[1], strings.TrimSpace(strings.Join(groups[2:], ""))})
	}
	return settings
}

// AddInherited takes the secrets among the variables that a process inherits. Most of those are not the service's, so only a clear name counts.
func (s *Set) AddInherited(environment []string) {
	for _, v := range environment {
		if name, value, _ := strings.Cut(v, "="); classOf(name) == surelySecret {
			s.AddSpans(value, InSetting(name, value))
		}
	}
}
