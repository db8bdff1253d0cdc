package compose

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Dotenv is the usual name of a file of variables.
const Dotenv = ".env"

const rawFormat = "raw"

// ReadVariables reads a file of variables that no compose file names. It follows the libraries with which a service would load that
// file: a variable of this process wins, and $name stays as it is if nothing defines it, because a key may have a dollar sign.
// After an error it returns the variables before that line.
func ReadVariables(path string) (map[string]string, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	isBraced, env := map[string]bool{}, map[string]string{}
	for _, match := range bracedVariablePattern.FindAllSubmatch(text, -1) {
		isBraced[string(match[1])] = true
	}
	err = parseVariables(env, path, text, func(name string) (string, bool) {
		value, isInherited := os.LookupEnv(name)
		if _, isEarlier := env[name]; isInherited || isEarlier || isBraced[name] {
			return value, isInherited
		}
		return "$" + name, true
	})
	for name, value := range env {
		if inherited, ok := os.LookupEnv(name); ok {
			env[name] = inherited
		} else if value == "$"+name { // the line has only a name
			delete(env, name)
		}
	}
	return env, err
}

var bracedVariablePattern = regexp.MustCompile(`\$\{(\w+)`)

func addVariables(env map[string]string, path string, lookup dotenv.LookupFn) error {
	text, err := readText(path)
	if err != nil {
		return err
	}
	return parseVariables(env, path, text, lookup)
}

func parseVariables(env map[string]string, path string, text []byte, lookup dotenv.LookupFn) error {
	room := yamlfile.MaxFileBytes // values that repeat earlier ones could otherwise grow without end
	silenceLoader()
	err := dotenv.ParseWithFormat(bytes.NewReader(text), "", env, func(name string) (string, bool) {
		if room -= len(env[name]); room < 0 {
			return "", true
		}
		return lookup(name)
	}, "")
	delete(env, "")
	switch {
	case err != nil: // its text quotes the line, which may be a secret
		return fmt.Errorf("%s: line %d is not a valid NAME=value; check its quotes and each ${...}", path, firstInvalidLine(text, lookup))
	case room < 0:
		return fmt.Errorf("%s: its variables repeat each other too often", path)
	}
	return nil
}

// firstInvalidLine returns where the statement begins that cannot be read. The library names the line at which it has given up, or none.
func firstInvalidLine(text []byte, lookup dotenv.LookupFn) int {
	const maxLinesOfValue = 200
	lines, first := strings.SplitAfter(string(text), "\n"), 0
	for end := 1; end <= min(len(lines), first+maxLinesOfValue); end++ {
		if _, err := dotenv.UnmarshalWithLookup(strings.Join(lines[first:end], ""), lookup); err == nil {
			first = end
		}
	}
	return min(first+1, len(lines))
}

func addRawVariables(env map[string]string, path string, lookup dotenv.LookupFn) error {
	text, err := readText(path)
	for line := range strings.Lines(string(text)) {
		name, value, isSet := strings.Cut(strings.TrimLeft(strings.TrimRight(line, "\r\n"), " \t"), "=")
		if !isSet {
			value, isSet = lookup(name)
		}
		if isSet && !strings.HasPrefix(name, "#") {
			env[name] = value
		}
	}
	return err
}

// ExampleOf returns the file that a developer copies to get this file of variables, or "".
func ExampleOf(path string) string {
	dir := filepath.Dir(path)
	for _, name := range []string{path + ".example", path + ".sample", path + ".template", path + ".dist", path + "-example", path + "_example", dir + "/.env.example", dir + "/env.example", dir + "/example.env"} {
		if isFile(name) {
			return filepath.Clean(name)
		}
	}
	return ""
}

// MissingFileError holds the path of a file that does not exist.
type MissingFileError string

func (e MissingFileError) Error() string { return "there is no file " + string(e) }

func readText(path string) ([]byte, error) {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, MissingFileError(path)
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > yamlfile.MaxFileBytes:
		return nil, fmt.Errorf("%s is no plain file of at most %d bytes", path, yamlfile.MaxFileBytes)
	}
	text, err := os.ReadFile(path)
	return yamlfile.ToUTF8(text), err
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// Describe returns an error's text on one line, with paths that start at the folder.
func Describe(err error, dir string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(err.Error(), dir+string(filepath.Separator), "")), " ")
}
