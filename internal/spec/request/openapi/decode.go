package openapi

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// decode returns a file's tree as encoding/json would make it. A number is a [json.Number], so that a long id keeps its digits.
func decode(text []byte) (tree any, _ error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if object := map[string]any{}; decoder.Decode(&object) == nil {
		return object, nil
	}
	// The manifest's parser needs four times the time and three times the memory for a large document. It, and this library's own
	// decoding into maps, also take a time that grows with the square of a mapping's keys.
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil || len(root.Content) == 0 {
		return nil, err
	}
	c := converter{anchors: map[*yaml.Node]anchor{}}
	if tree = c.convert(root.Content[0]); c.size > maxExpandedBytes {
		return nil, ErrTooLarge
	}
	return tree, nil
}

// maxExpandedBytes limits a YAML file with all its aliases written out.
const maxExpandedBytes = 2 * MaxBytes

// converter turns YAML nodes into a tree. An alias shares its anchor's value, and one inside its own anchor is nil.
type converter struct {
	anchors map[*yaml.Node]anchor
	// size estimates the bytes of all values so far.
	size int
}

type anchor struct {
	value any
	size  int
}

func (c *converter) convert(n *yaml.Node) (value any) {
	sizeBefore := c.size
	if c.size += 2 + len(n.Value); c.size > maxExpandedBytes {
		return nil
	}
	switch n.Kind {
	case yaml.AliasNode:
		value = c.anchors[n.Alias].value
		c.size += c.anchors[n.Alias].size
	case yaml.MappingNode:
		value = c.mapping(n)
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, element := range n.Content {
			list[i] = c.convert(element)
		}
		value = list
	default:
		value = scalar(n)
	}
	if n.Anchor != "" {
		c.anchors[n] = anchor{value, c.size - sizeBefore}
	}
	n.Content = nil // the nodes take more memory than the tree
	return value
}

func (c *converter) mapping(n *yaml.Node) map[string]any {
	object := make(map[string]any, len(n.Content)/2)
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], c.convert(pair[1])
		if c.size += len(key.Value); key.Tag == "!!merge" {
			merge(object, value)
		} else {
			object[key.Value] = value
		}
	}
	return object
}

// merge adds the missing keys from a mapping, or from a list of mappings.
func merge(object map[string]any, from any) {
	list, _ := from.([]any)
	for _, element := range list {
		merge(object, element)
	}
	defaults, _ := from.(map[string]any)
	for key, value := range defaults {
		if _, isSet := object[key]; !isSet {
			object[key] = value
		}
	}
}

// scalar keeps as a text what JSON cannot spell otherwise, such as a date, or a postal code that begins with 0.
func scalar(n *yaml.Node) any {
	switch n.Tag {
	case "!!null":
		return nil
	case "!!bool":
		return strings.EqualFold(n.Value, "true")
	case "!!int", "!!float":
		if number := json.Number(n.Value); encode(number) != "" {
			return number
		}
	}
	return n.Value
}
