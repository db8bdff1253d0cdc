// Package draft holds the manifest that init has so far, and writes it as YAML with comments on what was seen.
package draft

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// SchemaFile is the JSON schema that the first line of a manifest names for editors.
const SchemaFile = "outboxtest.schema.json"

// Key is a dotted key of the manifest, such as app.place, app.env.DATABASE_URL or setup[0].
type Key string

// Draft is a manifest that may be incomplete. The zero Draft is ready to use.
type Draft struct {
	Manifest manifest.Manifest
	// Notes says what was seen for each key. A key that is not set shows its notes only at the top level.
	Notes map[Key][]string
	// Missing holds the keys that could not be seen, each with what the user can do about it.
	Missing map[Key]string
}

// Note replaces the notes of a key.
func (d *Draft) Note(k Key, format string, args ...any) {
	if d.Notes == nil {
		d.Notes = map[Key][]string{}
	}
	d.Notes[k] = []string{fmt.Sprintf(format, args...)}
}

// Render returns the text of the manifest for a file of the given name.
func (d *Draft) Render(fileName string) []byte {
	r := renderer{notes: d.Notes, unwritten: maps.Clone(d.Missing)}
	lines := []string{
		"# yaml-language-server: $schema=" + SchemaFile,
		"# outboxtest init wrote this manifest. The comment above a key says what it saw.",
		"# Check the manifest:   outboxtest doctor " + quote(fileName),
		"# Test the service:     outboxtest run " + quote(fileName),
	}
	for _, entry := range r.entries("", reflect.ValueOf(withComposeKeys(d.Manifest))) {
		lines = append(append(lines, ""), entry...)
	}
	for _, key := range slices.Sorted(maps.Keys(r.unwritten)) {
		lines = append(append(lines, ""), comments(string(key)+gapMark+r.unwritten[key])...)
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}

// gapMark follows a key that could not be seen, in a comment.
const gapMark = ": NOT SEEN: "

// HasGaps reports whether the text of a manifest marks a key as not seen.
func HasGaps(text string) bool { return strings.Contains(text, strings.TrimSpace(gapMark)) }

// renderer turns values into lines of YAML. The caller indents the lines.
type renderer struct {
	notes map[Key][]string
	// unwritten holds the missing keys that have no line yet.
	unwritten map[Key]string
}

// entries returns the lines of each key of a struct or a map.
func (r renderer) entries(parent string, v reflect.Value) (entries [][]string) {
	add := func(name string, value reflect.Value, isSet bool) {
		if lines := r.entry(yamlfile.JoinKey(parent, name), quote(name), value, isSet); len(lines) > 0 {
			entries = append(entries, lines)
		}
	}
	if v.Kind() == reflect.Struct {
		yamlfile.ForEachField(v.Type(), func(name string, _ reflect.StructField, index []int) {
			add(name, v.FieldByIndex(index), hasValue(v.FieldByIndex(index)))
		})
		return entries
	}
	for _, name := range slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
		add(name.String(), v.MapIndex(name), true)
	}
	for _, key := range slices.Sorted(maps.Keys(r.unwritten)) {
		if name, ok := strings.CutPrefix(string(key), parent+"."); ok {
			add(name, reflect.ValueOf(""), false)
		}
	}
	return entries
}

func hasValue(v reflect.Value) bool {
	if drain, ok := v.Interface().(manifest.Drain); ok {
		return drain.IsStated()
	}
	return !v.IsZero() && (v.Kind() != reflect.Map && v.Kind() != reflect.Slice || v.Len() > 0)
}

// entry returns the lines of one key. A key that is not set yields only comments.
func (r renderer) entry(key, name string, v reflect.Value, isSet bool) []string {
	lines := comments(r.notes[Key(key)]...)
	advice, isMissing := r.unwritten[Key(key)]
	if isMissing {
		lines = append(lines, comments(name+gapMark+advice)...)
		delete(r.unwritten, Key(key))
	}
	head, below := r.value(key, v)
	switch {
	case isSet:
		return slices.Concat(lines, []string{strings.TrimSpace(name + ": " + head)}, indent(below))
	case len(below) > 0 && !slices.ContainsFunc(below, isContent):
		return slices.Concat(lines, comments(name+":"), indent(below))
	case isMissing || key == name:
		return lines
	}
	return nil
}

// value returns what follows a key on its own line, and the lines below it.
func (r renderer) value(key string, v reflect.Value) (head string, below []string) {
	if word := shorthand(v.Interface()); word != "" {
		return word, nil
	}
	switch v.Kind() {
	case reflect.Interface:
		return r.value(key, v.Elem())
	case reflect.Pointer:
		if v.IsNil() {
			v = reflect.New(v.Type().Elem())
		}
		return r.value(key, v.Elem())
	case reflect.Struct, reflect.Map:
		if below = slices.Concat(r.entries(key, v)...); !slices.ContainsFunc(below, isContent) {
			head = "{}"
		}
		return head, below
	case reflect.Slice:
		return r.list(key, v)
	case reflect.String:
		return quote(v.String()), nil
	}
	return fmt.Sprint(v.Interface()), nil
}

func (r renderer) list(key string, v reflect.Value) (head string, below []string) {
	if requests, ok := v.Interface().([]manifest.Request); ok && len(requests) == 1 {
		return r.value(key, v.Index(0))
	}
	var words []string
	for i := range v.Len() {
		itemKey := fmt.Sprintf("%s[%d]", key, i)
		head, lines := r.value(itemKey, v.Index(i))
		if words = append(words, head); head != "" {
			lines = append(lines, head)
		}
		first := slices.IndexFunc(lines, isContent)
		below = slices.Concat(below, comments(r.notes[Key(itemKey)]...), lines[:first], []string{"- " + lines[first]}, indent(lines[first+1:]))
	}
	if v.Type().Elem().Kind() != reflect.Struct {
		return "[" + strings.Join(words, ", ") + "]", nil
	}
	return "", below
}

// shorthand returns the word that a manifest writes in place of a mapping, or "" if there is none.
func shorthand(value any) string {
	schema, _ := value.(manifest.Schema)
	settings, _ := value.(manifest.Settings)
	relay, _ := value.(manifest.Relay)
	database, _ := value.(manifest.DatabaseServer)
	switch ready, _ := value.(manifest.Ready); {
	case database.Kind != "" && len(database.Settings)+len(database.Version)+len(database.Superuser)+len(database.NotReproduced) == 0:
		return database.Kind
	case settings.File != "" && len(settings.Service)+len(settings.Only)+len(settings.Except) == 0:
		return quote(settings.File)
	case relay.InApp && relay.Request == nil:
		return manifest.RoleApp
	case schema.ByApp && len(schema.Files) == 0:
		return "by app"
	case schema.ByConsumer && len(schema.Files) == 0:
		return "by consumer"
	case ready.Subscribed:
		return "subscribed"
	case ready.Get != "":
		return quote("GET " + ready.Get)
	case ready.Port:
		return "port"
	}
	return ""
}

const commentWidth = 116

var plainPattern = regexp.MustCompile(`^(--?|\.{0,2}/)?[A-Za-z_]([\w./= -]*[\w/])?$`)

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) }

func isContent(line string) bool { return !strings.HasPrefix(strings.TrimSpace(line), "#") }

// quote returns a text as a YAML scalar on one line, which no reader takes for anything but that text.
func quote(text string) string {
	switch {
	case plainPattern.MatchString(text) && !strings.Contains(text, " -") && !slices.Contains(strings.Fields("null true false yes no on off y n"), strings.ToLower(text)):
		return text
	case strings.ContainsFunc(text, isUnprintable):
		return strconv.Quote(text)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

func indent(lines []string) (indented []string) {
	for _, line := range lines {
		indented = append(indented, "  "+line)
	}
	return indented
}

// comments returns the texts as comment lines, and wraps those that are long.
func comments(texts ...string) (lines []string) {
	for _, text := range texts {
		line := "#"
		for word := range strings.FieldsFuncSeq(strings.ToValidUTF8(text, "?"), func(r rune) bool { return r == ' ' || isUnprintable(r) }) {
			if len(line)+len(word) >= commentWidth && line != "#" {
				lines, line = append(lines, line), "#"
			}
			line += " " + word
		}
		lines = append(lines, line)
	}
	return lines
}
