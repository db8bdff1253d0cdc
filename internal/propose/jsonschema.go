package propose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

var (
	// bodySchema is the schema that a route of Fastify checks the body with.
	bodySchema  = lazily(`\bschema\s*:\s*\{[^}]*?\bbody\s*:\s*(\{|\w+)`)
	routeSchema = lazily(`\bschema\s*:\s*(\w+)\s*[,}]|[{,]\s*(schema)\s*[,}]`)
	objectBody  = lazily(`\bbody\s*:\s*(\{|\w+)`)
	numberOf    = lazily(`^\d{1,9}$`)
)

// schemaFields are the fields that the JSON schema of a route's body names.
func schemaFields(x span, files []*source) []field {
	body, ok := x.first(bodySchema())
	if named, has := x.first(routeSchema()); !ok && has {
		if schema, found := objectNamed(x.s, files, named.captured().text); found {
			body, ok = span{schema.source, schema.end - 1, schema.block().to}.first(objectBody())
		}
	}
	if ok && body.group(1) != "{" {
		body, ok = objectNamed(body.source, files, body.group(1))
	}
	if !ok {
		return nil
	}
	object := body.objectAt(body.end - 1)
	keys := objectKeys(object.text(), 0)
	needed := textsOf(keys, "required")
	var list []field
	for _, property := range keyNamed(keys, "properties").inner {
		if property.name == spread {
			continue // of another object, whose name says too little
		}
		kind, example := schemaValue(property.inner, 0)
		at := object.from + max(0, strings.Index(object.text(), property.name))
		list = addField(list, field{property.name, body.place(at), kind, !slices.Contains(needed, property.name), example})
	}
	return list
}

// keyNamed is the key of an object that has this name; the zero key where none has.
func keyNamed(keys []literalKey, name string) literalKey {
	if i := slices.IndexFunc(keys, func(k literalKey) bool { return k.name == name }); i >= 0 {
		return keys[i]
	}
	return literalKey{}
}

// objectNamed finds where an object of JavaScript gets this name, up to its opening brace.
func objectNamed(own *source, files []*source, name string) (hit, bool) {
	return firstIn(only(append([]*source{own}, files...), node), objectSetTo(name))
}

// textsOf are the texts in the list that a key holds.
func textsOf(keys []literalKey, name string) []string {
	var words []string
	if list := keyNamed(keys, name).value; strings.HasPrefix(list, "[") {
		for _, item := range splitTrimmed(inBrackets(list, 0)) {
			words = append(words, unquote(item))
		}
	}
	return words
}

// schemaValue is the kind of what a schema describes, and JSON that it takes; empty: what is of
// this kind does.
func schemaValue(keys []literalKey, depth int) (kind, example string) {
	value := func(name string) string { return unquote(keyNamed(keys, name).value) }
	if words := textsOf(keys, "enum"); len(words) > 0 && readable(words[0]) {
		return "text", `"` + words[0] + `"`
	}
	switch value("type") {
	case "string":
		switch value("format") {
		case "uuid":
			return "uuid", ""
		case "date-time":
			return "timestamptz", ""
		case "date":
			return "date", ""
		}
		return "text", ""
	case "integer", "number":
		if least := value("minimum"); numberOf().MatchString(least) && strings.TrimLeft(least, "0") != "" {
			return "numeric", least
		}
		return "numeric", "1"
	case "boolean":
		return "boolean", "true"
	case "array":
		if kind, item := schemaValue(keyNamed(keys, "items").inner, depth+1); depth < 3 && kind != "unknown" {
			return "list", "[" + orText(item) + "]"
		}
		return "list", "[]"
	case "object":
		needed := textsOf(keys, "required")
		var items []string
		for _, property := range keyNamed(keys, "properties").inner {
			if depth < 3 && slices.Contains(needed, property.name) {
				_, item := schemaValue(property.inner, depth+1)
				items = append(items, fmt.Sprintf("%q:%s", property.name, orText(item)))
			}
		}
		return "map", "{" + strings.Join(items, ",") + "}"
	}
	return "unknown", ""
}

func orText(example string) string { return cmp.Or(example, `"x"`) }
