package propose

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"sort"
	"strings"
)

// Place is where something stands.
type Place struct {
	// File is its path in the folder, with slashes; Line counts from 1.
	File string
	Line int
}

// String is app.py:12.
func (p Place) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// language is how a file is read.
type language int

const (
	noLanguage language = iota
	golang
	python
	node
	java
	sqlText
	compose
	dotenv
	procfile
	properties // application.properties, application.yml
	project    // package.json, pom.xml, go.mod and their like
	dockerfile
	definitions // what a RabbitMQ is given to begin with
)

// only are those of the files that are in one of the languages.
func only(files []*source, languages ...language) []*source {
	return slices.DeleteFunc(slices.Clone(files), func(s *source) bool { return !slices.Contains(languages, s.lang) })
}

// isCode tells whether programs are written in a language.
func (l language) isCode() bool { return l == golang || l == python || l == node || l == java }

// codeIn are those of the files that are in such a language.
func codeIn(files []*source) []*source {
	return slices.DeleteFunc(slices.Clone(files), func(s *source) bool { return !s.lang.isCode() })
}

func languageOf(name string) language {
	lower := strings.ToLower(path.Base(name))
	switch lower {
	case "package.json", "pom.xml", "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts", "go.mod",
		"pyproject.toml", "requirements.txt", "setup.cfg", "pipfile", "alembic.ini", "application.conf":
		return project
	case "procfile":
		return procfile
	case "docker-compose.yml", "docker-compose.yaml", "compose.yml", "compose.yaml":
		return compose
	}
	switch {
	case strings.HasPrefix(lower, ".env.") || strings.HasSuffix(lower, ".env"):
		return dotenv
	case strings.HasPrefix(lower, "dockerfile"):
		return dockerfile
	case strings.HasSuffix(lower, ".json") && containsAny(lower, "definitions", "rabbit"):
		return definitions
	case strings.HasPrefix(lower, "application") && (strings.HasSuffix(lower, ".properties") || strings.HasSuffix(lower, ".yml") || strings.HasSuffix(lower, ".yaml")):
		return properties
	case strings.HasPrefix(lower, "docker-compose.") && (strings.HasSuffix(lower, ".yml") || strings.HasSuffix(lower, ".yaml")):
		return compose
	}
	switch path.Ext(lower) {
	case ".go":
		return golang
	case ".py":
		return python
	case ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts":
		return node
	case ".java", ".kt":
		return java
	case ".sql":
		return sqlText
	}
	return noLanguage
}

// source is a file that was read.
type source struct {
	path string
	lang language
	// text has blanks for the lines that are comments as a whole, so that what
	// stands in them is not found. raw is as it was.
	text, raw string
	starts    []int // where its lines begin
	// defined is what definitions found; nil: it was not asked for.
	defined map[string]hit
	hits    map[*regexp.Regexp][]hit
}

// newSource returns nil for a text that a program wrote.
func newSource(name string, lang language, text string) *source {
	s := &source{path: name, lang: lang, raw: text, starts: []int{0}, hits: map[*regexp.Regexp][]hit{}}
	var out strings.Builder
	mark := commentMark(lang)
	block := false
	for _, line := range strings.SplitAfter(text, "\n") {
		if len(line) > longestLine && lang != sqlText {
			return nil
		}
		s.starts = append(s.starts, s.starts[len(s.starts)-1]+len(line))
		bare := strings.TrimSpace(line)
		comment := mark != "" && strings.HasPrefix(bare, mark) && !strings.HasPrefix(bare, "//go:embed")
		if mark == "//" {
			block = block || strings.HasPrefix(bare, "/*")
			comment = comment || block
			block = block && !strings.Contains(bare, "*/")
		}
		if comment {
			line = blanked(line)
		}
		out.WriteString(line)
	}
	s.text = out.String()
	return s
}

// blanked is a line without what stands in it, as long as before.
func blanked(line string) string {
	end := len(strings.TrimRight(line, "\r\n"))
	return strings.Repeat(" ", end) + line[end:]
}

func commentMark(lang language) string {
	switch lang {
	case golang, node, java:
		return "//"
	case python, dotenv, procfile, dockerfile, compose, properties:
		return "#"
	case sqlText:
		return "--"
	}
	return ""
}

// line is the number of the line that holds an offset.
func (s *source) line(at int) int {
	return sort.Search(len(s.starts), func(i int) bool { return s.starts[i] > at })
}

func (s *source) place(at int) Place { return Place{s.path, s.line(at)} }

// placeOf is where a text first stands, in a comment or not; the first line where it does not.
func (s *source) placeOf(text string) Place { return s.place(max(0, strings.Index(s.raw, text))) }

// lineSpan are the lines from one to another, both included, counted from 1.
func (s *source) lineSpan(from, to int) span {
	from, to = max(from, 1), min(to, len(s.starts)-1)
	if from > to {
		return span{s: s}
	}
	return span{s, s.starts[from-1], s.starts[to]}
}

func (s *source) lines(from, to int) string { return s.lineSpan(from, to).text() }

// around are the lines near an offset.
func (s *source) around(at, before, after int) string {
	line := s.line(at)
	return s.lines(line-before, line+after)
}

func (s *source) has(text string) bool { return strings.Contains(s.text, text) }

// containsAny tells whether a text has one of the parts in it.
func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}
