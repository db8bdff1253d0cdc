package propose

import (
	"regexp"
	"strings"
)

var (
	// asJSON are the calls of Jackson and Gson that write an object.
	asJSON     = lazily(`\.(?:writeValueAsString|writeValueAsBytes|toJson)\(\s*`)
	newObject  = lazily(`^(?:new\s+)?([A-Z]\w*)\(`)
	wrongClass = lazily(`^(?:ProducerRecord|String|Object|Map|HashMap|List)$`)
)

// writtenObjects are the objects of classes of the program that a file in Java makes JSON of.
func writtenObjects(s *source, files []*source) []literal {
	if s.lang != java {
		return nil
	}
	var list []literal
	for _, h := range s.all(asJSON()) {
		list = append(list, javaObject(h, h.arguments()[0], files)...)
	}
	return list
}

// javaObject reads the class of a value: of one that is made there, or of a name by its type.
func javaObject(h hit, value string, files []*source) []literal {
	class := submatch(newObject(), value)
	if variableName().MatchString(value) {
		if typed, ok := h.ahead().last(regexp.MustCompile(`\b([A-Z]\w*)(?:<[^<>\n]*>)?\s+` + value + `\b|\b` + value + `\s*(?::\s*|=\s*(?:new\s+)?)([A-Z]\w*)\b`)); ok {
			class = typed.captured().text
		}
	}
	if class == "" || wrongClass().MatchString(class) || strings.Contains(strings.ToLower(class), "outbox") {
		return nil
	}
	var keys []literalKey
	for _, f := range javaFields(files, class, nil) {
		keys = append(keys, literalKey{name: f.name, value: f.name})
	}
	return literalAt(h.source, h.at, keys)
}
