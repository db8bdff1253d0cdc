// Package yamlfile decodes the YAML files that users write. It rejects unknown keys, limits a file's size, width and
// nesting depth, and recovers from panics of the YAML library. [Decoder] reports every mistake with its line and
// column. [Unmarshal] stops at the first mistake.
package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// MaxFileBytes is the size of the largest file that is decoded.
const MaxFileBytes = 1 << 20

// maxValues limits the values that are decoded. With aliases of aliases, a small file could otherwise have billions.
const maxValues = MaxFileBytes / 4

// Position is a place in a file. Line and Column count from 1.
type Position struct{ Line, Column int }

// ShorthandForm describes how a file may write a struct as a single word or as a list, instead of as a mapping.
type ShorthandForm struct {
	// SetFromWord fills the struct from one word, and reports whether the word is valid. It may be nil.
	SetFromWord func(word string) bool
	// ListKey is set if the struct may be written as a list. For example, with ListKey "run", [a, b] means {run:
	// [a, b]}.
	ListKey string
	// Hint is the advice in an error message about this struct. If Hint is empty, the message lists the struct's
	// keys.
	Hint string
}

// Decoder fills a struct from a YAML file, using the struct's yaml tags. Decoder walks the syntax tree itself,
// because the YAML library's decoder stops at the first mistake and does not keep line numbers.
type Decoder struct {
	// ShorthandOf returns the shorthand form of the struct that its argument points to.
	ShorthandOf func(pointer any) ShorthandForm
	// ReportMistake is called for each mistake. The position is zero if only the key is known.
	ReportMistake func(at Position, key, format string, args ...any)
	// EmptyFileHint is the advice in the error message for an empty file.
	EmptyFileHint string
	// PositionByKey is filled by Decode with the position of each key, such as app.start[1].
	PositionByKey map[string]Position

	nodeByAnchor map[string]ast.Node
	valueCount   int
}

// Decode fills a struct from a YAML text. The argument into must point to the struct. Decode continues after a
// mistake, so that the user sees all mistakes at once. It returns false if the file is not a YAML mapping at all.
func (d *Decoder) Decode(text []byte, into any) bool {
	text = ToUTF8(text)
	start := Position{1, 1}
	fail := func(at Position, format string, args ...any) bool {
		d.ReportMistake(at, "", format, args...)
		return false
	}
	if line, column, deep := TooDeep(text); deep {
		return fail(Position{line, column}, tooDeepMessageFormat, MaxDepth)
	}
	if len(text) > MaxFileBytes {
		return fail(start, "the file is %d bytes long; the limit is %d", len(text), MaxFileBytes)
	}
	if at, err := CheckWidth(text); err != nil {
		return fail(at, "%v", err)
	}
	file, err := parseSyntaxTree(text)
	if syntax, ok := errors.AsType[yaml.Error](err); ok {
		return fail(positionOf(syntax.GetToken()), "this is not YAML: %s", syntax.GetMessage())
	}
	if err != nil {
		return fail(start, "this is not YAML: %v", err)
	}
	documents := slices.DeleteFunc(file.Docs, func(doc *ast.DocumentNode) bool { return doc.Body == nil || doc.Body.Type() == ast.NullType })
	switch {
	case len(documents) == 0:
		return fail(start, "the file is empty; %s", d.EmptyFileHint)
	case len(documents) > 1:
		return fail(positionOf(documents[1].Body.GetToken()), "a second document begins here; write only one document in a file")
	}
	d.nodeByAnchor, d.PositionByKey[""] = map[string]ast.Node{}, start
	d.decodeValue("", documents[0].Body, reflect.ValueOf(into).Elem())
	return isMapping(documents[0].Body)
}

// parseSyntaxTree parses a YAML text. The YAML library may panic on malformed input, so a panic is returned as an
// error.
func parseSyntaxTree(text []byte) (file *ast.File, err error) {
	defer func() {
		if p := recover(); p != nil {
			file, err = nil, fmt.Errorf("the YAML library gave up: %v", p)
		}
	}()
	return parser.ParseBytes(text, 0)
}

func (d *Decoder) errorHintForStruct(structType reflect.Type) string {
	return cmp.Or(d.ShorthandOf(reflect.New(structType).Interface()).Hint, "write a mapping with some of: "+strings.Join(FieldNames(structType), ", "))
}

func (d *Decoder) decodeValue(key string, node ast.Node, into reflect.Value) {
	if d.valueCount++; d.valueCount == maxValues {
		d.ReportMistake(Position{1, 1}, "", "the file has more than %d values when its aliases are written out; use fewer of them", maxValues)
	}
	if d.valueCount >= maxValues {
		return
	}
	node, ok := d.resolveAlias(key, node)
	if !ok {
		return
	}
	if _, written := d.PositionByKey[key]; !written {
		d.PositionByKey[key] = positionOf(node.GetToken())
	}
	switch into.Kind() {
	case reflect.Pointer:
		if node.Type() == ast.NullType {
			d.reportWrongValueType(key, node, "leave the key out if there is none")
			return
		}
		into.Set(reflect.New(into.Type().Elem()))
		d.decodeValue(key, node, into.Elem())
	case reflect.Struct:
		d.decodeStruct(key, node, into)
	case reflect.Map:
		d.decodeMap(key, node, into)
	case reflect.Slice:
		d.decodeList(key, node, into)
	default:
		d.decodeScalar(key, node, into)
	}
}

// resolveAlias returns the node that a YAML anchor or alias stands for, and rejects YAML tags. An alias can only
// refer to an anchor that is already complete, so cycles are impossible.
func (d *Decoder) resolveAlias(key string, node ast.Node) (ast.Node, bool) {
	switch n := node.(type) {
	case *ast.AnchorNode:
		inner, ok := d.resolveAlias(key, n.Value)
		if ok && n.Name != nil {
			d.nodeByAnchor[n.Name.GetToken().Value] = inner
		}
		return inner, ok
	case *ast.AliasNode:
		name := ""
		if n.Value != nil {
			name = n.Value.GetToken().Value
		}
		target, ok := d.nodeByAnchor[name]
		if !ok {
			d.ReportMistake(positionOf(n.GetToken()), key, "alias *%s has no anchor before it", name)
		}
		return target, ok
	case *ast.TagNode:
		d.ReportMistake(positionOf(n.GetToken()), key, "YAML tags are not supported; leave out %s", n.GetToken().Value)
		return nil, false
	case nil:
		d.ReportMistake(Position{}, key, "nothing is written here; leave the key out if there is none")
		return nil, false
	}
	return node, true
}

func (d *Decoder) decodeStruct(key string, node ast.Node, into reflect.Value) {
	if !isMapping(node) {
		form := d.ShorthandOf(into.Addr().Interface())
		if word, ok := scalarText(node); ok && form.SetFromWord != nil && form.SetFromWord(word) {
			return
		}
		if form.ListKey != "" && node.Type() == ast.SequenceType {
			d.decodeList(key, node, fieldsByName(into, form.ListKey)[0])
			return
		}
		d.reportWrongValueType(key, node, d.errorHintForStruct(into.Type()))
		return
	}
	for _, pair := range mappingPairs(node) {
		name := pair.Key.GetToken().Value
		fields := fieldsByName(into, name)
		if len(fields) == 0 {
			d.ReportMistake(positionOf(pair.Key.GetToken()), key, "unknown key %q; %s", name, SuggestName(name, FieldNames(into.Type())))
			continue
		}
		child := JoinKey(key, name)
		d.PositionByKey[child] = positionOfPair(pair)
		if len(fields) == 1 {
			d.decodeValue(child, pair.Value, fields[0])
			continue
		}
		d.decodeKeySharedByTwoFields(child, pair.Value, into.Type(), name, fields)
	}
}

// decodeKeySharedByTwoFields decodes a key that two struct fields share. The kind of the value (mapping, list or boolean)
// decides which field is set.
func (d *Decoder) decodeKeySharedByTwoFields(key string, node ast.Node, in reflect.Type, name string, fields []reflect.Value) {
	node, ok := d.resolveAlias(key, node)
	if !ok {
		return
	}
	for _, field := range fields {
		if nodeFitsType(node, field.Type()) {
			d.decodeValue(key, node, field)
			return
		}
	}
	hint := ""
	ForEachField(in, func(n string, field reflect.StructField, _ []int) {
		if n == name && field.Tag.Get("hint") != "" {
			hint = field.Tag.Get("hint")
		}
	})
	d.reportWrongValueType(key, node, hint)
}

// nodeFitsType reports whether a node is of the right kind (mapping, list or boolean) for a field of type t.
func nodeFitsType(node ast.Node, t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Map:
		return isMapping(node)
	case reflect.Slice: // a single struct counts as a list of one
		return node.Type() == ast.SequenceType || isMapping(node) && t.Elem().Kind() == reflect.Struct
	default:
		return node.Type() == ast.BoolType
	}
}

func (d *Decoder) decodeMap(key string, node ast.Node, into reflect.Value) {
	if !isMapping(node) {
		d.reportWrongValueType(key, node, "write a mapping: {NAME: value}")
		return
	}
	into.Set(reflect.MakeMap(into.Type()))
	for _, pair := range mappingPairs(node) {
		name := pair.Key.GetToken().Value
		child := JoinKey(key, name)
		d.PositionByKey[child] = positionOfPair(pair)
		item := reflect.New(into.Type().Elem()).Elem()
		d.decodeValue(child, pair.Value, item)
		into.SetMapIndex(reflect.ValueOf(name), item)
	}
}

func (d *Decoder) decodeList(key string, node ast.Node, into reflect.Value) {
	element := into.Type().Elem()
	isStruct := element.Kind() == reflect.Struct
	if isStruct && isMapping(node) { // a single struct counts as a list of one
		into.Set(reflect.MakeSlice(into.Type(), 1, 1))
		d.decodeValue(key, node, into.Index(0))
		return
	}
	sequence, ok := node.(*ast.SequenceNode)
	if !ok {
		hint := "write a list: [one, two]"
		if word, scalar := scalarText(node); scalar && len(word) < 60 {
			hint = fmt.Sprintf("write a list: [%s]", word)
		}
		if isStruct {
			hint = d.errorHintForStruct(element)
		}
		d.reportWrongValueType(key, node, hint)
		return
	}
	if len(sequence.Values) > 0 && isStruct && d.ShorthandOf(reflect.New(element).Interface()).SetFromWord == nil {
		if _, isWord := scalarText(sequence.Values[0]); isWord {
			d.ReportMistake(positionOf(sequence.Values[0].GetToken()), key, "this is a list of words; %s", d.errorHintForStruct(element))
			return
		}
	}
	into.Set(reflect.MakeSlice(into.Type(), len(sequence.Values), len(sequence.Values)))
	for i, item := range sequence.Values {
		d.decodeValue(fmt.Sprintf("%s[%d]", key, i), item, into.Index(i))
	}
}

func (d *Decoder) decodeScalar(key string, node ast.Node, into reflect.Value) {
	word, isScalar := scalarText(node)
	if into.Type() == reflect.TypeFor[time.Duration]() {
		duration, err := time.ParseDuration(word)
		if err != nil {
			d.reportWrongValueType(key, node, "write a time, such as 5s, 10m or 24h")
		}
		into.SetInt(int64(duration))
		return
	}
	switch into.Kind() {
	case reflect.Bool:
		if node.Type() != ast.BoolType {
			d.reportWrongValueType(key, node, "write true or false")
			return
		}
		into.SetBool(word == "true" || word == "True" || word == "TRUE")
	case reflect.Int, reflect.Int64:
		bits := 32
		if into.Kind() == reflect.Int64 {
			bits = 64
		}
		n, err := strconv.ParseInt(word, 10, bits)
		if node.Type() != ast.IntegerType || err != nil {
			d.reportWrongValueType(key, node, "write a whole number")
			return
		}
		into.SetInt(n)
	case reflect.Float64:
		x, err := strconv.ParseFloat(word, 64)
		if err != nil || isExplicitString(node) || math.IsInf(x, 0) || math.IsNaN(x) {
			d.reportWrongValueType(key, node, "write a number")
			return
		}
		into.SetFloat(x)
	default:
		if !isScalar {
			d.reportWrongValueType(key, node, "write a string")
		}
		into.SetString(word)
	}
}

// reportWrongValueType reports a value of the wrong kind, such as a list where a number belongs.
func (d *Decoder) reportWrongValueType(key string, node ast.Node, hint string) {
	d.ReportMistake(positionOf(node.GetToken()), key, "this is %s; %s", describeNode(node), hint)
}
