package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// literal is a JSON object that a program or a statement makes.
type literal struct {
	hit
	keys []literalKey
}

// literalAt is the object with these keys that is made at an offset; none without keys.
func literalAt(s *source, at int, keys []literalKey) []literal {
	if len(keys) == 0 {
		return nil
	}
	return []literal{{hit{source: s, at: at}, keys}}
}

// literalKey is a key of it, and what its value is made of.
type literalKey struct {
	name, value string
	inner       []literalKey // of a value that is such an object itself
	// cloud: it is an attribute of a CloudEvent, which its neighbour specversion tells.
	cloud bool
}

var (
	dumped = lazily(`\b(?:json\.dumps|Json|Jsonb|JSON\.stringify|dumps|orjson\.dumps)\(\s*(\{|\w+)`)
	built  = lazily(`(?i)\bjsonb?_build_object\(`)
	goMap  = lazily(`map\[string\](?:any|string|interface\{\})\{`)
	goMade = lazily(`json\.Marshal\(\s*&?(?:\w+\.)?(\w+)(\{)?`)
	mapOf  = lazily(`\bMap\.of\(|\bmapOf\(`)
	// handed is an object that a model or a table is given: payload={"a": 1}, data: {a}.
	handed = lazily(`\b(?:payload|data|body|event|message|content|event_data)\s*[=:]\s*\{`)
	asText = lazily(`(?:'|"|` + "`" + `)\s*(\{\\?"\w)`)
	// answers are lines that answer a caller, or log.
	answers = lazily(`\b(?:jsonify|wfile|res|w|reply|respond|send_json|Response|JSONResponse|print|log|logger|logging|console|jwt)\b\s*[.(]|\breturn\s+(?:jsonify|Response)|\breply\(`)
)

// ofSQS tells of a key that it belongs to a request to SQS, which has the body below it, or to
// the attributes of a message.
func ofSQS(k literalKey) bool {
	return k.name == "MessageBody" || strings.Contains(k.value, "MessageAttributeValue")
}

const largestLiteral = 4 << 10

// spread is in place of the name of a key where all those of another object are taken.
const spread = "..."

// objectAt is the object whose brace is at an offset, or as much of it as is read.
func (s *source) objectAt(open int) span {
	return span{s, open, min(closing(s.text, open), open+largestLiteral)}
}

// objectSetTo is where a name is set to an object, up to its opening brace.
func objectSetTo(name string) *regexp.Regexp {
	return regexp.MustCompile(`\b` + name + `\s*(?::[^=\n]*)?=\s*\{`)
}

// literalsIn are the JSON objects that a file makes, as far as they can be read.
func literalsIn(s *source) []literal {
	var list []literal
	add := func(h hit, keys []literalKey) {
		if !slices.ContainsFunc(keys, ofSQS) && !answers().MatchString(s.around(h.at, 0, 0)) {
			list = append(list, literalAt(s, h.at, keys)...)
		}
	}
	// opened are the keys of the object whose brace ends a hit.
	opened := func(h hit) []literalKey { return objectKeys(s.objectAt(h.end-1).text(), 0) }
	for _, h := range s.all(dumped()) {
		if h.group(1) == "{" {
			add(h, opened(h))
		} else if made, ok := h.ahead().last(objectSetTo(h.group(1))); ok {
			add(h, opened(made))
		}
	}
	for _, h := range s.all(built()) {
		add(h, argumentKeys(h.inside().text()))
	}
	switch s.lang {
	case python, node:
		for _, h := range s.all(handed()) {
			add(h, opened(h))
		}
	case golang:
		for _, h := range s.all(goMap()) {
			add(h, opened(h))
		}
		for _, h := range s.all(goMade()) {
			add(h, goStructKeys(h))
		}
	case java:
		for _, h := range s.all(mapOf()) {
			add(h, argumentKeys(strings.ReplaceAll(h.inside().text(), " to ", ",")))
		}
	}
	for _, h := range s.all(asText()) {
		line, _, _ := strings.Cut(s.objectAt(h.part(1).at).text(), "\n")
		add(h, objectKeys(strings.ReplaceAll(line, `\"`, `"`), 0))
	}
	return list
}

// objectKeys reads {"a": x, "b": {...}}, and what stands for it in JavaScript.
func objectKeys(text string, depth int) []literalKey {
	if depth > 6 || len(text) < 2 {
		return nil
	}
	var keys []literalKey
	for _, item := range splitTrimmed(strings.TrimSuffix(text[1:], "}")) {
		switch m := keyAhead().FindStringSubmatch(item); {
		case m != nil:
			k := literalKey{name: m[1] + m[2] + m[3], value: strings.TrimSpace(item[len(m[0]):])}
			if strings.HasPrefix(k.value, "{") {
				k.inner = objectKeys(k.value, depth+1)
			}
			keys = append(keys, k)
		case variableName().MatchString(item): // {ref}
			keys = append(keys, literalKey{name: item, value: item})
		case strings.HasPrefix(item, "...") || strings.HasPrefix(item, "**"):
			keys = append(keys, literalKey{name: spread, value: strings.TrimLeft(item, ".*")})
		}
	}
	if slices.ContainsFunc(keys, func(k literalKey) bool { return k.name == "specversion" }) {
		for i := range keys {
			keys[i].cloud = true
		}
	}
	return keys
}

var keyAhead = lazily(`^(?:'([\w-]+)'|"([\w-]+)"|(\w+))\s*(?::|=>)\s*`)

// argumentKeys reads 'a', x, 'b', y.
func argumentKeys(text string) []literalKey {
	items := splitTrimmed(text)
	var keys []literalKey
	for i := 0; i+1 < len(items); i += 2 {
		name := strings.Trim(items[i], `'"\`)
		if literalName().MatchString(name) {
			k := literalKey{name: name, value: items[i+1]}
			if at := built().FindStringIndex(k.value); at != nil && at[0] == 0 {
				k.inner = argumentKeys(inBrackets(k.value, at[1]-1))
			}
			keys = append(keys, k)
		}
	}
	return keys
}

var literalName = lazily(`^[\w-]+$`)

// goStructKeys are the keys of the struct that is marshalled.
func goStructKeys(h hit) []literalKey {
	kind := h.group(1)
	if h.group(2) == "" { // a variable: what was it made of?
		made, ok := h.ahead().last(regexp.MustCompile(`\b` + kind + `\s*:?=\s*&?(?:\w+\.)?(\w+)\{`))
		if !ok {
			return nil
		}
		kind = made.group(1)
	}
	declared, ok := h.whole().first(goStruct(kind))
	if !ok {
		return nil
	}
	var keys []literalKey
	for _, f := range declared.inside().find(goField(), 60) {
		keys = append(keys, literalKey{name: cmp.Or(submatch(goTag(), f.group(3)), f.group(1)), value: f.group(1)})
	}
	return keys
}
