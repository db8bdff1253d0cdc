package secret

import (
	"reflect"
	"slices"
	"strings"
)

// Place says where a text is inside a value. It is zero for the key of a map.
type Place struct {
	// Section is the outermost field of a struct that leads to the text, and Field is the innermost.
	Section, Field string
	// Key is the text's key in a map, or the text before it in a list.
	Key string
}

// Rewrite returns a deep copy of v in which change has replaced each text, also one of bytes. Unexported fields and interfaces are shared with v.
func Rewrite[T any](v T, change func(at Place, text string) string) T {
	rewriter(change).rewrite(Place{}, reflect.ValueOf(&v).Elem())
	return v
}

type rewriter func(Place, string) string

// rewrite changes v itself, and nothing that v refers to.
func (r rewriter) rewrite(at Place, v reflect.Value) {
	if v.IsZero() {
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(r(at, v.String()))
	case reflect.Pointer:
		v.Set(r.copyOf(at, v.Elem()).Addr())
	case reflect.Struct:
		r.rewriteFields(at, v)
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes([]byte(r(at, string(v.Bytes()))))
			return
		}
		list := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		for i := range reflect.Copy(list, v) {
			r.rewrite(at, list.Index(i))
			at.Key = v.Index(i).String()
		}
		v.Set(list)
	case reflect.Map:
		entries := reflect.MakeMap(v.Type())
		for _, key := range slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
			at.Key = key.String()
			entries.SetMapIndex(r.copyOf(Place{}, key), r.copyOf(at, v.MapIndex(key)))
		}
		v.Set(entries)
	}
}

func (r rewriter) rewriteFields(at Place, v reflect.Value) {
	for field, value := range v.Fields() {
		inner := Place{Section: at.Section, Field: field.Name}
		if at.Section == "" {
			inner.Section = field.Name
		}
		if value.CanSet() {
			r.rewrite(inner, value)
		}
	}
}

func (r rewriter) copyOf(at Place, v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	r.rewrite(at, copied)
	return copied
}
