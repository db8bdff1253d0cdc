package httpfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// environmentFile has a private twin for secrets, which is not read.
const environmentFile, sharedEnvironment = "http-client.env.json", "$shared"

var (
	localAddress = lazyregexp.New(`localhost|127\.0\.0\.1`)
	localName    = lazyregexp.New(`(?i)local|dev|default|test`)
	// jsonExtra matches a string in its group, a comment, or a comma at the end of an object, which editors allow.
	jsonExtra = lazyregexp.New(`("(?:[^"\\]|\\.)*")|//.*|(?s:/\*.*?\*/)|,(\s*\})`)
)

// readEnvironment reads the nearest environment file in the requests' folder or above it.
func (r *reader) readEnvironment() {
	text, err := readText(r.folder, path.Join(r.dir, environmentFile))
	for dir := r.dir; err != nil; {
		if dir == path.Dir(dir) {
			return
		}
		dir = path.Dir(dir)
		text, err = readText(r.folder, path.Join(dir, environmentFile))
	}
	var valuesByEnvironment map[string]any
	decoder := json.NewDecoder(strings.NewReader(jsonExtra.ReplaceAllString(jsonExtra.ReplaceAllString(text, "$1$2"), "$1$2"))) // a comment may hide a comma
	if decoder.UseNumber(); decoder.Decode(&valuesByEnvironment) != nil {
		r.note("%s is left out, because it is no JSON object.", environmentFile)
		return
	}
	r.environment = map[string]string{}
	r.addVariables(valuesByEnvironment[sharedEnvironment])
	delete(valuesByEnvironment, sharedEnvironment)
	if name := localEnvironment(valuesByEnvironment); name != "" {
		r.note("The variables come from the environment %q of %s.", name, environmentFile)
		r.addVariables(valuesByEnvironment[name])
	}
}

// localEnvironment returns the environment for a developer's machine, or "". Any other may have real secrets.
func localEnvironment(valuesByEnvironment map[string]any) (best string) {
	bestScore := 0
	for _, name := range slices.Sorted(maps.Keys(valuesByEnvironment)) {
		score := 0
		if localAddress.MatchString(fmt.Sprint(valuesByEnvironment[name])) {
			score += 2
		}
		if localName.MatchString(name) {
			score++
		}
		if score > bestScore {
			best, bestScore = name, score
		}
	}
	return best
}

func (r *reader) addVariables(environment any) {
	values, _ := environment.(map[string]any)
	for name, value := range values {
		switch value.(type) {
		case string, json.Number, bool:
			r.environment[name] = strings.ReplaceAll(fmt.Sprint(value), mark, "")
		}
	}
}
