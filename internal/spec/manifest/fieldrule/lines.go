package fieldrule

import (
	"bytes"
	"slices"
)

// parseJSONLines returns the objects of a body in NDJSON, which has one on each line. It returns nil for any other body.
func parseJSONLines(data []byte) (objects []any) {
	for line := range bytes.Lines(data) {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		if line[0] != '{' {
			return nil
		}
		object, err := parseJSON(line)
		if err != nil {
			return nil
		}
		objects = append(objects, object)
	}
	return objects
}

// Lines returns one input for each line of a body in NDJSON. For any other body it returns the input itself.
func (m *Input) Lines() []*Input {
	if _, err := m.bodyAsJSON(); err != nil && m.DecodeErr == nil {
		if objects := parseJSONLines(m.Body); objects != nil {
			return m.withBodies(objects)
		}
	}
	return []*Input{m}
}

// ReadsJSON reports whether the rule needs a body in JSON.
func (r Rule) ReadsJSON() bool {
	return r.messagePart == sourceJSONPath || slices.ContainsFunc(r.parts, Rule.ReadsJSON)
}
