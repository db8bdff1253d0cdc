package openapi

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// The library refuses a whole document for one mistake, and generated documents have many. This file removes what no request needs,
// and spells the keywords of OpenAPI 3.1 as 3.0 does.

// simplify returns one file of a document as JSON.
func (s *source) simplify(text []byte, name string) ([]byte, error) {
	if len(text) >= MaxBytes || s.bytesLeft < 0 {
		return nil, ErrTooLarge
	}
	var root map[string]any
	if json.Unmarshal(text, &root) != nil {
		if err := yamlfile.Unmarshal(text, &root); err != nil {
			return nil, err
		}
	}
	if budget := 2 * MaxBytes; !fits(root, &budget) {
		return nil, ErrTooLarge
	}
	for _, key := range []string{"info", "tags", "webhooks", "openapi", "swagger"} {
		delete(root, key)
	}
	simplifier{s, root, path.Dir(name)}.walk(root)
	return json.Marshal(root)
}

// fits reports whether a tree is small enough with all its YAML aliases written out.
func fits(node any, budget *int) bool {
	var children []any
	switch v := node.(type) {
	case map[string]any:
		children = slices.Collect(maps.Values(v))
	case []any:
		children = v
	case string:
		*budget -= len(v)
	}
	*budget -= 2
	return *budget > 0 && !slices.ContainsFunc(children, func(child any) bool { return !fits(child, budget) })
}

type simplifier struct {
	*source
	root map[string]any
	dir  string
}

func (s simplifier) walk(node any) {
	list, _ := node.([]any)
	for _, element := range list {
		s.walk(element)
	}
	object, _ := node.(map[string]any)
	if ref, isRef := object["$ref"].(string); isRef && !s.canFollow(ref) {
		delete(object, "$ref")
	}
	respell(object)
	for key, value := range object {
		switch named, _ := value.(map[string]any); key {
		case "example", "default", "enum", "value": // these hold data
		case "responses", "callbacks", "discriminator", "additionalProperties", "exclusiveMaximum":
			delete(object, key)
		case "properties", "schemas", "definitions": // the keys below are names
			maps.DeleteFunc(named, func(_ string, schema any) bool { _, isObject := schema.(map[string]any); return !isObject })
			s.walk(slices.Collect(maps.Values(named)))
		default:
			s.walk(value)
		}
	}
}

func respell(object map[string]any) {
	isBool := func(key string) bool { _, is := object[key].(bool); return is }
	if bound := object["exclusiveMinimum"]; bound != nil && !isBool("exclusiveMinimum") {
		object["minimum"], object["exclusiveMinimum"] = bound, true
	}
	if only := object["const"]; only != nil {
		object["enum"] = []any{only}
	}
	if examples, _ := object["examples"].([]any); len(examples) > 0 {
		object["example"] = examples[0]
		delete(object, "examples")
	}
	if isBool("required") && object["in"] == nil {
		delete(object, "required")
	}
	if _, isSchema := object["items"].(map[string]any); !isSchema {
		delete(object, "items")
	}
}

// canFollow reports whether a reference leads to this file or to another one of the folder. Any other stands for any value.
func (s simplifier) canFollow(ref string) bool {
	file, pointer, _ := strings.Cut(ref, "#")
	if file != "" {
		return !path.IsAbs(file) && s.hasFile(path.Join(s.dir, file))
	}
	node := s.root
	for key := range strings.SplitSeq(strings.TrimPrefix(pointer, "/"), "/") {
		node, _ = node[strings.NewReplacer("~1", "/", "~0", "~").Replace(key)].(map[string]any)
	}
	return node != nil
}
