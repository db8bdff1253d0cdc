package payload

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/avro"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// readAvroSchemas reads an .avsc file. The name of the body's type may be empty.
func readAvroSchemas(path, typeName string) (avroSchemas, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	schemas, err := parseAvroSchemas(string(yamlfile.ToUTF8(text)), typeName)
	if err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return schemas, nil
}

// parseAvroSchemas has to serve both meanings of a list. To Avro it is a union, whose data begins with the index of a type.
// But teams also write a list to declare the types that their event uses, and then encode the event alone.
func parseAvroSchemas(text, typeName string) (avroSchemas, error) {
	text = withoutComments(text)
	whole, err := avro.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("is no Avro schema: %w; name one .avsc file that declares all the types that it uses", err)
	}
	types := declaredAvroTypes(text)
	if typeName != "" {
		var names []string
		for _, t := range types {
			if t.name == typeName || shortName(t.name) == typeName {
				return avroSchemas{{Schema: t.schema}}, nil
			}
			names = append(names, t.name)
		}
		return nil, fmt.Errorf("has no type %s; set event.format.message to one of [%s], or leave it out", typeName, strings.Join(names, ", "))
	}
	outermost := slices.DeleteFunc(slices.Clone(types), func(t avroType) bool { return t.isUsed })
	if isList := strings.HasPrefix(strings.TrimSpace(text), "["); isList && len(outermost) == 1 {
		// The same bytes may fit both meanings. A reading that yields the event wins over one that yields an inner type.
		event, index := outermost[0].schema, binary.AppendVarint(nil, int64(len(types)-1))
		return avroSchemas{{event, index}, {Schema: event}, {Schema: whole}}, nil
	}
	return avroSchemas{{Schema: whole}}, nil
}

var stringOrCommentPattern = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|//[^\n]*|/\*.*?\*/`)

// withoutComments removes the comments that Avro's parser for Java allows.
func withoutComments(text string) string {
	return stringOrCommentPattern.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '"' {
			return found
		}
		return " "
	})
}

// avroType is a named type at the top of a file.
type avroType struct {
	name   string
	schema *avro.Schema
	isUsed bool // a later type of the file refers to it
}

// declaredAvroTypes returns nil if the text is a list that can only be a union, such as one with "null".
func declaredAvroTypes(text string) (types []avroType) {
	var declarations []json.RawMessage
	if json.Unmarshal([]byte(text), &declarations) != nil {
		declarations = []json.RawMessage{[]byte(text)}
	}
	var earlier avro.SchemaCache
	for _, declaration := range declarations {
		var object map[string]any
		_ = json.Unmarshal(declaration, &object) // anything else has no name
		name, _ := object["name"].(string)
		schema, err := earlier.Parse(string(declaration))
		if name == "" || err != nil {
			return nil
		}
		if namespace, _ := object["namespace"].(string); namespace != "" && name == shortName(name) {
			name = namespace + "." + name
		}
		for i, t := range types {
			types[i].isUsed = t.isUsed || refersTo(object, shortName(t.name))
		}
		types = append(types, avroType{name: name, schema: schema})
	}
	return types
}

// refersTo reports whether a part of a schema uses the type with that short name.
func refersTo(part any, name string) bool {
	var children []any
	switch p := part.(type) {
	case string:
		return shortName(p) == name
	case []any:
		children = p
	case map[string]any:
		children = []any{p["type"], p["fields"], p["items"], p["values"]}
	}
	return slices.ContainsFunc(children, func(child any) bool { return refersTo(child, name) })
}

func shortName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
