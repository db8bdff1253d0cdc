package fieldrule

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Field is a value in a message, with the rule that selects it.
type Field struct {
	Rule string
	// Name is the header's name or the last key of the path. For any other field it is the rule itself.
	Name  string
	Value string
}

// maxListedDepth limits how deeply [List] searches nested JSON.
const maxListedDepth = 8

// List returns every value of the message that a rule can select: those in the body, the headers, the key and the topic.
// A body in NDJSON counts as an array. Any other body that is no JSON object or array counts as one value, after those that are packed in it.
func List(m Message) (list []Field) {
	if m.DecodeErr == nil {
		list = listBody(m.Body)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Header)) {
		if values := m.Header[name]; len(values) > 0 && name != "" && !strings.ContainsAny(name, " \t\r\n:") {
			list = append(list, Field{"header:" + name, name, values[0]})
		}
	}
	list = append(list, Field{"key", "key", m.Key}, Field{"topic", "topic", m.Topic})
	return slices.DeleteFunc(list, func(f Field) bool { return f.Value == "" })
}

func listBody(body []byte) (list []Field) {
	var u unpacker
	var document any
	isJSON := json.Valid(body) // most values of a row are not, and a decoder is slow to say so
	if isJSON {
		document, _ = parseJSON(body)
	} else if lines := parseJSONLines(body); lines != nil {
		document, isJSON = lines, true
	} else {
		document, _ = u.unpack(body)
	}
	if list = u.listJSON(nil, "", document); !isJSON || len(list) == 0 {
		list = append(list, Field{sourceWholeBody, sourceWholeBody, string(body)})
	}
	return list
}

func (u *unpacker) listJSON(path jsonPath, name string, value any) (list []Field) {
	if len(path) > maxListedDepth {
		return nil
	}
	text := ""
	switch v := parseEmbeddedJSON(value).(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			list = append(list, u.listJSON(append(path, pathStep{key: key}), key, v[key])...)
		}
		return list
	case []any:
		for i, element := range v {
			list = append(list, u.listJSON(append(path, pathStep{index: i, isIndex: true}), name, element)...)
		}
		return list
	case json.Number:
		text = v.String()
	case bool:
		text = strconv.FormatBool(v)
	case string:
		text = v
		if document, _ := u.unpack([]byte(v)); document != nil { // the text stays a field, because it may be a token or an id
			list = u.listJSON(path, name, document)
		}
	}
	return append([]Field{{"body:" + path.String(), name, text}}, list...)
}
