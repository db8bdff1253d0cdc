// Package known reads and writes the list of known failures. A known failure is a violation that a team has seen
// but has not fixed yet. The package also matches the list against a run's result.
package known

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	fileFormatVersion = 1
	maxFileBytes      = 1 << 20
)

// List is the file of known failures.
type List struct {
	Version      int     `yaml:"version"`
	Known        []Entry `yaml:"known"`
	yamlComments yaml.CommentMap
}

// Entry describes one known failure of one property. If both the entry and a violation name a cause, the violation
// matches the entry when the causes are equal. Otherwise the violation matches when the field Faults contains its
// fault.
type Entry struct {
	Property string `yaml:"property"`
	// Route is the only route that the entry excuses. Without it, the entry is about the manifest's own orders.
	Route string `yaml:"route,omitempty"`
	// Outcome is the worst outcome that the entry accepts. It is empty if the violation is not about a missing event or
	// effect, and in the entries of releases that had no outcomes.
	Outcome properties.Delivery `yaml:"outcome,omitempty"`
	Cause   string              `yaml:"cause,omitempty"`
	Reason  string              `yaml:"reason"`
	Faults  []string            `yaml:"faults"`
}

// Load reads the list from a file.
func Load(path string) (*List, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err != nil {
		return nil, err
	}
	return parse(text)
}

func parse(text []byte) (*List, error) {
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("it is longer than %d MiB, which is too long for a list of known failures", maxFileBytes>>20)
	}
	text = bytes.ReplaceAll(yamlfile.ToUTF8(text), []byte("\r\n"), []byte("\n"))
	l, comments := &List{}, yaml.CommentMap{}
	if err := yamlfile.Unmarshal(text, l, yaml.CommentToMap(comments)); err != nil {
		return nil, err
	}
	if l.Version != fileFormatVersion && (l.Version != 0 || len(l.Known) > 0) {
		return nil, fmt.Errorf("it has version %d, and this harness reads version %d", l.Version, fileFormatVersion)
	}
	for i, e := range l.Known {
		if err := e.validate(); err != nil {
			return nil, fmt.Errorf("entry %d: %w", i+1, err)
		}
	}
	l.yamlComments = comments
	return l, nil
}

func (e Entry) validate() error {
	switch {
	case !slices.ContainsFunc(properties.All(), func(r properties.Rule) bool { return r.Name == e.Property }):
		return fmt.Errorf("there is no property %q; outboxtest list names them", e.Property)
	case e.Outcome != "" && !slices.Contains(outcomesOf(e.Property), e.Outcome):
		return fmt.Errorf("a violation of %s cannot have the outcome %q; docs/guides/report.md says which property has which outcomes", e.Property, e.Outcome)
	case e.Cause != "" && !slices.ContainsFunc(story.Causes(), func(c story.Cause) bool { return c.Name == e.Cause }):
		return fmt.Errorf("there is no cause %q; docs/reference/rules.md names them", e.Cause)
	case strings.TrimSpace(e.Reason) == "":
		return errors.New("it has no reason; write why this failure may stay for now")
	case len(e.Faults) == 0:
		return errors.New("it has no faults; --accept writes them")
	}
	return nil
}

func (l *List) marshalYAML() ([]byte, error) {
	l.Version = fileFormatVersion
	return yaml.MarshalWithOptions(l, yaml.WithComment(l.yamlComments), yaml.IndentSequence(true))
}

// Save writes the list to a file and keeps the YAML comments. As a safety check, Save first parses the new text.
// If the parsed entries differ from the list, Save returns an error and leaves the file unchanged.
func (l *List) Save(path string) error {
	text, err := l.marshalYAML()
	if err != nil {
		return err
	}
	if again, err := parse(text); err != nil || len(l.Known) > 0 && !reflect.DeepEqual(again.Known, l.Known) {
		return errors.Join(errors.New("the list would change when it is written and read again; give a reason in plain words"), err)
	}
	return atomicfile.WriteBytes(path, text)
}
