package fieldrule

import (
	"maps"
	"slices"
)

// Array is an array in a message's body.
type Array struct {
	// Rule selects the array.
	Rule     string
	Elements []*Input
	path     jsonPath
}

// Arrays returns the arrays of the body that are not inside another array. NDJSON counts as an array. The result isJSON is
// false for a body that is neither JSON nor NDJSON.
func (m *Input) Arrays() (arrays []Array, isJSON bool) {
	document, err := m.bodyAsJSON()
	if err != nil {
		lines := m.Lines()
		if lines[0] == m {
			return nil, false
		}
		return []Array{{Rule: "body:$", Elements: lines}}, true
	}
	return m.arraysIn(nil, document), true
}

func (m *Input) arraysIn(path jsonPath, value any) (arrays []Array) {
	if len(path) > maxListedDepth {
		return nil
	}
	switch v := parseEmbeddedJSON(value).(type) {
	case []any:
		return []Array{{"body:" + path.String(), m.withBodies(v), path}}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			arrays = append(arrays, m.arraysIn(append(slices.Clip(path), pathStep{key: key}), v[key])...)
		}
	}
	return arrays
}

// ForAnyElement is for a rule that reads one element of the array, as body:$.events[0].id does. It returns the rule that
// reads the same field of any element, and the index of the element that r reads. For any other rule the index is -1.
func (r Rule) ForAnyElement(a Array) (_ Rule, index int) {
	for _, part := range r.parts {
		if rule, index := part.ForAnyElement(a); index >= 0 {
			return rule, index
		}
	}
	n := len(a.path)
	if len(r.path) <= n || !r.path[n].isIndex || !slices.Equal(r.path[:n], a.path) {
		return r, -1
	}
	index, r.path = r.path[n].index, r.path[n+1:]
	return r, index
}
