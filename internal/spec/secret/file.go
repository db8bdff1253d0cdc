package secret

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	// File is the private file beside a manifest. It is outside of the output folder, which people delete and upload.
	File = ".secrets.outboxtest"
	// VariablePrefix comes before a secret's name in the file and in the environment. The service inherits no such variable.
	VariablePrefix = "OUTBOXTEST_SECRET_"
)

// Store holds the values to which manifests refer, by name.
type Store map[string]string

// ReadStore reads the private file of a folder. A missing file is empty. No error shows a value.
func ReadStore(dir fs.FS) (Store, error) {
	text, err := readSmallFile(dir, File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", File, err)
	}
	store := Store{}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		variable, value, hasValue := strings.Cut(line, "=")
		name, hasPrefix := strings.CutPrefix(variable, VariablePrefix)
		if strings.HasPrefix(value, `"`) {
			value, err = strconv.Unquote(value)
		}
		if !hasValue || !hasPrefix || err != nil {
			return nil, fmt.Errorf("line %d of %s cannot be read; write %sNAME=value", i+1, File, VariablePrefix)
		}
		store[name] = value
	}
	return store, nil
}

func readSmallFile(dir fs.FS, name string) (string, error) {
	const maxBytes = 1 << 20
	info, err := fs.Stat(dir, name)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() || info.Size() > maxBytes {
		return "", errors.New("it is not a regular file of at most 1 MiB")
	}
	text, err := fs.ReadFile(dir, name)
	return string(yamlfile.ToUTF8(text)), err
}

// Format returns the text of the private file. A value has quotes only if it must, so that it can be copied into CI as it stands.
func (s Store) Format() []byte {
	text := []byte("# The secrets of the manifests in this folder. Do not commit this file. In CI, set these variables instead.\n")
	for _, name := range slices.Sorted(maps.Keys(s)) {
		value := s[name]
		if strings.Trim(value, `" `) != value || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
			value = strconv.Quote(value)
		}
		text = fmt.Appendf(text, "%s%s=%s\n", VariablePrefix, name, value)
	}
	return text
}

// Put stores a value once, under a free name that is made from the given one. It returns the template that refers to the value.
func (s Store) Put(name, value string) (template string) {
	base := strings.TrimPrefix(upperSnakeCase(name), "X_")
	if base == "" {
		base = "VALUE"
	}
	name = base
	for n := 2; s[name] != ""; n++ {
		name = fmt.Sprint(base, "_", n)
	}
	for _, known := range slices.Sorted(maps.Keys(s)) {
		if s[known] == value {
			name = known
		}
	}
	s[name] = value
	return "{{.Secret." + name + "}}"
}

var reference = lazyregexp.New(`\{\{ *\.Secret\.(\w+) *\}\}`)

// References returns the places of the templates that refer to a secret.
func References(text string) (spans []Span) {
	for _, at := range reference.FindAllStringSubmatchIndex(text, -1) {
		spans = append(spans, Span{text[at[2]:at[3]], at[0], at[1]})
	}
	return spans
}
