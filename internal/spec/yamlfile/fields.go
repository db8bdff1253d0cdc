package yamlfile

import (
	"reflect"
	"slices"
	"strings"
)

// JoinKey joins a parent key and a child's name with a dot, as in app.start.
func JoinKey(key, name string) string {
	if key == "" {
		return name
	}
	return key + "." + name
}

// ForEachField visits the fields of a struct that have a YAML name, including the fields of inlined structs. Two
// fields have the same YAML name if that key accepts two kinds of value, such as a list or a mapping.
func ForEachField(t reflect.Type, visit func(name string, field reflect.StructField, index []int)) {
	for i := range t.NumField() {
		field := t.Field(i)
		name, options, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		switch {
		case options == "inline":
			ForEachField(field.Type, func(name string, field reflect.StructField, index []int) {
				visit(name, field, append([]int{i}, index...))
			})
		case name != "" && name != "-":
			visit(name, field, []int{i})
		}
	}
}

// FieldNames returns the YAML keys of a struct, each once.
func FieldNames(t reflect.Type) []string {
	var names []string
	ForEachField(t, func(name string, _ reflect.StructField, _ []int) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	})
	return names
}

func fieldsByName(v reflect.Value, name string) []reflect.Value {
	var found []reflect.Value
	ForEachField(v.Type(), func(n string, _ reflect.StructField, index []int) {
		if n == name {
			found = append(found, v.FieldByIndex(index))
		}
	})
	return found
}
