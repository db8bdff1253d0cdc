package openapi

import (
	"encoding/json"
	"maps"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// node is a place in a document. What is missing or has the wrong type reads as empty, because generated documents have many
// mistakes. A reference is followed only when a request needs it, so the rest of a large document costs nothing.
type node struct {
	value any
	file  *file
}

// file is one decoded file of a document.
type file struct {
	source *source
	name   string
	tree   any
}

func (n node) object() map[string]any { object, _ := n.value.(map[string]any); return object }

func (n node) keys() []string { return slices.Sorted(maps.Keys(n.object())) }

// data returns a key's value as it is written. It is for examples, in which $ref is a field like any other.
func (n node) data(key string) any { return n.object()[key] }

func (n node) dataList(key string) []any { list, _ := n.data(key).([]any); return list }

func (n node) text(key string) string { text, _ := n.data(key).(string); return text }

func (n node) isTrue(key string) bool { is, _ := n.data(key).(bool); return is }

func (n node) number(key string, otherwise float64) float64 {
	text, _ := n.data(key).(json.Number)
	if number, err := text.Float64(); err == nil {
		return number
	}
	return otherwise
}

// includes reports whether a key's value is the word, or a list that has it.
func (n node) includes(key, word string) bool {
	return n.text(key) == word || slices.Contains(n.dataList(key), any(word))
}

func (n node) get(key string) node { return node{n.data(key), n.file}.resolve() }

func (n node) list(key string) (list []node) {
	for _, element := range n.dataList(key) {
		list = append(list, node{element, n.file}.resolve())
	}
	return list
}

func (n node) isSameObject(other node) bool {
	return reflect.ValueOf(n.object()).Pointer() == reflect.ValueOf(other.object()).Pointer()
}

// resolve follows references into this file and other files of the folder. Any other reference stands for any value.
func (n node) resolve() node {
	const maxReferences = 20 // they may form a circle
	for count := 0; count < maxReferences && n.text("$ref") != ""; count++ {
		next := n.file.find(n.text("$ref"))
		if next.value == nil {
			break
		}
		n = next
	}
	if ref := n.text("$ref"); ref != "" && n.file.source.brokenReference == "" {
		n.file.source.brokenReference = ref
	}
	return n
}

func (f *file) find(ref string) node {
	if plain, err := url.PathUnescape(ref); err == nil {
		ref = plain
	}
	name, pointer, _ := strings.Cut(ref, "#")
	if path.IsAbs(name) {
		return node{}
	}
	if name != "" {
		f = f.source.referencedFile(path.Join(path.Dir(f.name), name))
	}
	n := node{f.tree, f}
	for key := range strings.FieldsFuncSeq(pointer, func(r rune) bool { return r == '/' }) {
		list, _ := n.value.([]any)
		if i, err := strconv.ParseUint(key, 10, 31); err == nil && int(i) < len(list) {
			n.value = list[i]
			continue
		}
		n.value = n.data(strings.ReplaceAll(strings.ReplaceAll(key, "~1", "/"), "~0", "~"))
	}
	return n
}

// example returns the first example of a schema, a parameter or a media type, or nil.
func (n node) example() any {
	if list := n.dataList("examples"); len(list) > 0 {
		return list[0]
	}
	for _, name := range n.get("examples").keys() {
		if value := n.get("examples").get(name).data("value"); value != nil {
			return value
		}
	}
	return n.data("example")
}
