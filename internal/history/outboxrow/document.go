package outboxrow

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// maxDepth limits how deep the comparison looks into a document.
const maxDepth = 16

// parseDocument returns the JSON object or array that the text holds, or nil. It also parses the documents that are
// embedded in strings.
func parseDocument(text string) any { return parseAtDepth(text, 0) }

func parseAtDepth(text string, depth int) (document any) {
	if text = strings.TrimSpace(text); !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") && !strings.HasPrefix(text, `"{`) {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber() // a float64 would round as a faulty relay does
	if err := decoder.Decode(&document); err != nil || decoder.InputOffset() < int64(len(text)) {
		return nil
	}
	return expand(document, depth)
}

// expand replaces the strings that hold documents by these documents, and drops what lies too deep.
func expand(node any, depth int) any {
	if depth > maxDepth {
		return map[string]any{}
	}
	switch node := node.(type) {
	case map[string]any:
		for key, child := range node {
			node[key] = expand(child, depth+1)
		}
	case []any:
		for i, child := range node {
			node[i] = expand(child, depth+1)
		}
	case string:
		if document := parseAtDepth(node, depth+1); document != nil {
			return document
		}
	}
	return node
}

// asDocument returns the row as an object. It leaves out the columns whose type has many spellings, such as an interval.
func (r Row) asDocument() map[string]any {
	object := map[string]any{}
	for _, c := range r {
		document := parseDocument(c.Value)
		switch kind, _, _ := strings.Cut(c.Type, " "); {
		case strings.HasSuffix(c.Type, "[]"):
		case document != nil:
			object[c.Name] = document
		case slices.Contains([]string{"text", "character", "uuid", "boolean", "smallint", "integer", "bigint", "numeric", "real", "double", "date", "timestamp"}, kind):
			object[c.Name] = c
		}
	}
	return object
}

// asValue returns the value of a node that is neither an object nor an array.
func asValue(node any) (_ value, ok bool) {
	switch node := node.(type) {
	case Column:
		return value{text: node.Value, isNull: node.IsNull, columnType: node.Type}, true
	case string:
		return value{text: node}, true
	case json.Number:
		return value{text: node.String()}, true
	case bool:
		return value{text: strconv.FormatBool(node)}, true
	}
	return value{isNull: true}, node == nil
}

// valuesByPath holds the values of documents by their folded paths. The elements of an array share one path, because
// their order may be a matter of spelling.
type valuesByPath map[string][]value

// addDocument adds the values of a document, with their paths from each object that may be the event's own data. A row
// and an event often wrap that data in different envelopes. Such an object is the root, or names the order at some depth,
// or stands under a key such as payload. The result says whether the node names the order.
func (m valuesByPath) addDocument(node any, isOwnData bool, orderNames []string) (namesOrder bool) {
	switch node := node.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(node)) {
			namesOrder = m.addDocument(node[key], isOwnData && isWrapper(key), orderNames) || namesOrder
		}
		if isOwnData || namesOrder {
			m.addValues(node, "", "")
		}
	case []any:
		for _, child := range node {
			namesOrder = m.addDocument(child, false, orderNames) || namesOrder
		}
	default:
		v, _ := asValue(node)
		namesOrder = slices.Contains(orderNames, v.text)
	}
	return namesOrder
}

func (m valuesByPath) addValues(node any, path, key string) {
	switch node := node.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(node)) {
			m.addValues(node[key], strings.TrimPrefix(path+"."+key, "."), key)
		}
	case []any:
		for _, child := range node {
			m.addValues(child, path+"[]", key)
		}
	default:
		if v, ok := asValue(node); ok {
			v.path, v.key = path, key
			m[fold(path)] = append(m[fold(path)], v)
		}
	}
}
