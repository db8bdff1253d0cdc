package manifest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Problem is one mistake in a manifest, with its position and its fix.
type Problem struct {
	// Source is the manifest's path. For a target that was built in Go code, it is the target's name.
	Source string
	// Line and Column count from 1. Both are 0 for a target that was built in Go code.
	Line, Column int
	// Key is the path of the key, such as app.start.
	Key string
	// Text says what is wrong and what to write instead.
	Text string
}

// String formats the problem as source:line:column: key: text.
func (p Problem) String() string {
	var b strings.Builder
	b.WriteString(p.Source)
	if p.Line > 0 {
		fmt.Fprintf(&b, ":%d:%d", p.Line, p.Column)
	}
	if p.Key != "" {
		b.WriteString(": " + p.Key)
	}
	b.WriteString(": " + p.Text)
	return b.String()
}

// Problems lists all mistakes in one manifest, in the order of the file.
type Problems []Problem

// Error returns one line for each mistake.
func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i, problem := range p {
		lines[i] = problem.String()
	}
	return strings.Join(lines, "\n")
}

// problemList collects the problems of one manifest. It also stores the position of each key in the file.
type problemList struct {
	manifestName  string
	positionByKey map[string]yamlfile.Position
	problems      Problems
	serviceNames  []string // the side services that templates may name
	// destinationNames are the further destinations that templates may name.
	destinationNames []string
	hasSharedURL     bool
	hasTLS           bool
}

func newProblemList(source string) *problemList {
	return &problemList{manifestName: source, positionByKey: map[string]yamlfile.Position{}}
}

// add records a problem for a key. If the file does not contain the key, the problem gets the position of the
// nearest parent key that the file contains.
func (f *problemList) add(key, format string, args ...any) {
	f.addAt(yamlfile.Position{}, key, format, args...)
}

// addAt records a problem at a position in the file. If the position is zero, addAt uses the key's position, as
// add does.
func (f *problemList) addAt(where yamlfile.Position, key, format string, args ...any) {
	for above := key; where.Line == 0; above = parentKey(above) {
		if where = f.positionByKey[above]; above == "" {
			break
		}
	}
	f.problems = append(f.problems, Problem{
		Source: f.manifestName, Line: where.Line, Column: where.Column, Key: key, Text: fmt.Sprintf(format, args...),
	})
}

// hasProblem reports whether a key, or a key nested in it, already has a problem. Callers then skip further checks
// of that key, because those checks would only report consequences of the first problem.
func (f *problemList) hasProblem(key string) bool {
	return slices.ContainsFunc(f.problems, func(p Problem) bool {
		return p.Key == key || strings.HasPrefix(p.Key, key+".") || strings.HasPrefix(p.Key, key+"[")
	})
}

// listElementKey returns the key of a list's i-th element, such as build[0]. If the file has a single value
// instead of a list, the result is the list's own key, such as build.
func (f *problemList) listElementKey(list string, i int) string {
	element := fmt.Sprintf("%s[%d]", list, i)
	if f.isKeyInFile(list) && !f.isKeyInFile(element) {
		return list
	}
	return element
}

// keyOfListElementInStruct returns the key of the i-th element in a struct's list field, such as schema.files[0]. A
// manifest may write only the list, as shorthand for the whole struct. The result then has no field name, as in
// schema[0].
func (f *problemList) keyOfListElementInStruct(key, list string, i int) string {
	if f.isKeyInFile(key + "." + list) {
		return fmt.Sprintf("%s.%s[%d]", key, list, i)
	}
	return fmt.Sprintf("%s[%d]", key, i)
}

func (f *problemList) isKeyInFile(key string) bool {
	return f.positionByKey[key] != yamlfile.Position{}
}

// asError returns the problems as one error, sorted by position, or nil if there are none.
func (f *problemList) asError() error {
	if len(f.problems) == 0 {
		return nil
	}
	slices.SortStableFunc(f.problems, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return f.problems
}

// parentKey returns the key that contains a key: app.start for app.start[1], app for app.start, and "" for app.
func parentKey(key string) string {
	return key[:max(strings.LastIndexAny(key, ".["), 0)]
}
