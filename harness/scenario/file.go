package scenario

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/faultfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// maxFileBytes limits the size of a scenario file. It is the same limit as for a manifest.
const maxFileBytes = 1 << 20

// A file has the same structure as a scenario's YAML file. This type is separate from [Scenario], so that the
// exported types do not depend on the YAML layout.
type file struct {
	Version         int               `yaml:"version"`
	Target          string            `yaml:"target,omitempty"`
	Database        string            `yaml:"database,omitempty"`
	Route           string            `yaml:"route,omitempty"`
	Pace            Pace              `yaml:"pace,omitempty"`
	Replicas        int               `yaml:"replicas,omitempty"`
	Pooler          []faults.Role     `yaml:"pooler,omitempty"`
	Sequences       int64             `yaml:"sequences,omitempty"`
	Watch           Watch             `yaml:"watch,omitempty"`
	CountOnlyEvents bool              `yaml:"count-only-events,omitempty"`
	Workload        []Step            `yaml:"workload"`
	Faults          []faultfile.Fault `yaml:"faults,omitempty"`
	Segments        []fileSegment     `yaml:"segments,omitempty"`
}

type fileSegment struct {
	Pace     Pace              `yaml:"pace,omitempty"`
	Workload []Step            `yaml:"workload"`
	Faults   []faultfile.Fault `yaml:"faults,omitempty"`
}

// Parse decodes and validates the text of a scenario file. An error says where the mistake is and how to fix it.
func Parse(data []byte) (Scenario, error) {
	var f file
	if err := yamlfile.Unmarshal(faultfile.QuotePoints(yamlfile.ToUTF8(data)), &f); errors.Is(err, yamlfile.ErrSecondDocument) {
		return Scenario{}, fmt.Errorf("not a scenario: %w; write only one scenario in a file", err)
	} else if err != nil {
		return Scenario{}, fmt.Errorf("not a scenario: %w", err)
	}
	if f.Version != Version {
		return Scenario{}, fmt.Errorf("version: this file has version %d, this harness reads version %d", f.Version, Version)
	}
	s := Scenario{Target: f.Target, Database: f.Database, Route: f.Route, Pace: f.Pace, Replicas: f.Replicas, Pooler: f.Pooler, Sequences: f.Sequences, Watch: f.Watch, CountOnlyEvents: f.CountOnlyEvents, Workload: f.Workload}
	var err error
	if s.Faults, err = faultfile.ParseAll(f.Faults); err != nil {
		return Scenario{}, err
	}
	for i, fs := range f.Segments {
		segment := Segment{Pace: fs.Pace, Workload: fs.Workload}
		if segment.Faults, err = faultfile.ParseAll(fs.Faults); err != nil {
			return Scenario{}, fmt.Errorf("segments: segment %d: %w", i+1, err)
		}
		s.Segments = append(s.Segments, segment)
	}
	return s, s.Validate()
}

// Load reads the scenario file at path. In the file, the manifest's path is relative to the scenario file, or to a
// folder above it. In the returned scenario, that path is relative to the working directory.
func Load(path string) (Scenario, error) {
	data, err := readFileWithSizeLimit(path)
	if err != nil {
		return Scenario{}, fmt.Errorf("read the scenario: %w", err)
	}
	s, err := Parse(data)
	if err != nil {
		return Scenario{}, fmt.Errorf("%s: %w", path, err)
	}
	if isManifestPath(s.Target) && !filepath.IsAbs(s.Target) {
		s.Target = findManifest(filepath.Dir(path), s.Target)
	}
	return s, nil
}

func readFileWithSizeLimit(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err == nil && len(data) > maxFileBytes {
		err = fmt.Errorf("%s: the file is longer than %d MiB, which is too long for a scenario: see docs/reference/scenario.md", path, maxFileBytes>>20)
	}
	return data, err
}

// Save writes the scenario to a file at path. The manifest's path is written as [Load] reads it. Each comment
// argument becomes one comment line at the top of the file. If Save fails, an existing file stays unchanged.
func Save(path string, s Scenario, comment ...string) error {
	if isManifestPath(s.Target) {
		abs, err := filepath.Abs(s.Target)
		dir, dirErr := filepath.Abs(filepath.Dir(path))
		if err := cmp.Or(err, dirErr); err != nil {
			return fmt.Errorf("write the scenario %s: %w", path, err)
		}
		s.Target = manifestPathFrom(dir, abs)
	}
	data, err := Format(s, comment...)
	if err != nil {
		return fmt.Errorf("write the scenario %s: %w", path, err)
	}
	if err := atomicfile.WriteBytes(path, data); err != nil {
		return fmt.Errorf("write the scenario: %w", err)
	}
	return nil
}

// Format returns the text of the scenario's file.
func Format(s Scenario, comment ...string) ([]byte, error) {
	f := file{Version: Version, Target: s.Target, Database: s.Database, Route: s.Route, Pace: s.Pace, Replicas: s.Replicas, Pooler: s.Pooler, Sequences: s.Sequences, Watch: s.Watch, CountOnlyEvents: s.CountOnlyEvents, Workload: s.Workload}
	f.Faults = s.formatFaults(s.Faults)
	for _, segment := range s.Segments {
		f.Segments = append(f.Segments, fileSegment{Pace: segment.Pace, Workload: segment.Workload, Faults: s.formatFaults(segment.Faults)})
	}
	body, err := yaml.MarshalWithOptions(f, yaml.UseSingleQuote(true), yaml.IndentSequence(true), yaml.OmitEmpty())
	if err != nil {
		return nil, fmt.Errorf("write a scenario as YAML: %w", err)
	}
	var b bytes.Buffer
	for _, line := range comment {
		b.WriteString(strings.TrimRight("# "+strings.ReplaceAll(line, "\n", " "), " ") + "\n")
	}
	b.Write(body)
	return b.Bytes(), nil
}

// formatFaults spells the faults for the scenario's database.
func (s Scenario) formatFaults(list []faults.Fault) []faultfile.Fault {
	written, database := faultfile.FormatAll(list), databases.Of(s.Database)
	for i, f := range written {
		written[i].At, written[i].Do, written[i].Until = database.Spell(f.At), database.Spell(f.Do), database.Spell(f.Until)
		for j, point := range f.Drop {
			f.Drop[j] = database.Spell(point)
		}
	}
	return written
}
