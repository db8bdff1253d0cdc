package payload

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

const (
	// maxDepth is how deep messages may be nested, as in Protobuf's own libraries for C++ and Java.
	maxDepth = 100
	// maxValues bounds the document of a small body, in which each empty message grows by the defaults of all its fields.
	maxValues = 1 << 20
)

var errTooDeep = errors.New("its messages are nested more than 100 deep")

// protobufConverter turns one message into a document. Package protojson would hide a binary field in Base64, and would
// reject a whole message for one Any of an unknown type.
type protobufConverter struct {
	types      *dynamicpb.Types
	valueCount int
}

func (c *protobufConverter) decode(of protoreflect.MessageDescriptor, data []byte, depth int) (any, error) {
	if depth >= maxDepth {
		return nil, errTooDeep
	}
	m := dynamicpb.NewMessage(of)
	if err := (proto.UnmarshalOptions{Resolver: c.types, RecursionLimit: maxDepth - depth}).Unmarshal(data, m); err != nil {
		// The library varies the space after its prefix from build to build, and a history must not.
		return nil, fmt.Errorf("it is no %s: %s", of.FullName(), strings.TrimSpace(strings.TrimPrefix(err.Error(), "proto:")))
	}
	return c.convertMessage(m, depth)
}

func (c *protobufConverter) convertMessage(m protoreflect.Message, depth int) (any, error) {
	d := m.Descriptor()
	if d.FullName() == "google.protobuf.Any" {
		return c.convertAny(m, depth)
	}
	if d.FullName().Parent() == "google.protobuf" { // a time, a wrapper or a Struct has a spelling of its own
		if text, err := protojson.Marshal(m.Interface()); err == nil {
			return json.RawMessage(text), nil
		}
	}
	return c.convertFields(m, depth)
}

// convertFields includes a field that has its default value, because the sender does not write such a field.
func (c *protobufConverter) convertFields(m protoreflect.Message, depth int) (object map[string]any, err error) {
	object = map[string]any{}
	for i := range m.Descriptor().Fields().Len() {
		if field := m.Descriptor().Fields().Get(i); m.Has(field) || !field.HasPresence() {
			if object[string(field.Name())], err = c.convertField(field, m.Get(field), depth); err != nil {
				return nil, err
			}
		}
	}
	return object, nil
}

// convertAny returns the fields of the packed message and its @type. If the schema lacks the type, the bytes stay packed.
func (c *protobufConverter) convertAny(m protoreflect.Message, depth int) (any, error) {
	var url string
	var packed []byte
	for field, value := range m.Range {
		switch v := value.Interface().(type) {
		case string:
			url = v
		case []byte:
			packed = v
		default:
			return nil, fmt.Errorf("%s is not the field of a standard Any", field.FullName())
		}
	}
	of, err := c.types.FindMessageByURL(url)
	if err != nil {
		return map[string]any{"@type": url, "value": bytesAsText(packed)}, nil
	}
	document, err := c.decode(of.Descriptor(), packed, depth+1)
	if err != nil {
		return nil, err
	}
	object, isObject := document.(map[string]any)
	if !isObject {
		object = map[string]any{"value": document}
	}
	object["@type"] = url
	return object, nil
}

func (c *protobufConverter) convertField(field protoreflect.FieldDescriptor, value protoreflect.Value, depth int) (_ any, err error) {
	if err := c.countValue(); err != nil {
		return nil, err
	}
	switch {
	case field.IsList():
		list := make([]any, value.List().Len())
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = c.convertValue(field, value.List().Get(i), depth)
		}
		return list, err
	case field.IsMap():
		object := map[string]any{}
		for key, element := range value.Map().Range {
			if object[key.String()], err = c.convertValue(field.MapValue(), element, depth); err != nil {
				return nil, err
			}
		}
		return object, nil
	}
	return c.convertValue(field, value, depth)
}

func (c *protobufConverter) countValue() error {
	if c.valueCount++; c.valueCount > maxValues {
		return fmt.Errorf("it has more than %d fields", maxValues)
	}
	return nil
}

func (c *protobufConverter) convertValue(field protoreflect.FieldDescriptor, value protoreflect.Value, depth int) (any, error) {
	switch v := value.Interface().(type) {
	case protoreflect.Message:
		return c.convertMessage(v, depth+1)
	case protoreflect.EnumNumber:
		if named := field.Enum().Values().ByNumber(v); named != nil {
			return named.Name(), nil
		}
	case []byte:
		return bytesAsText(v), nil
	case float32:
		return floatAsJSON(v), nil
	case float64:
		return floatAsJSON(v), nil
	}
	return value.Interface(), nil
}
