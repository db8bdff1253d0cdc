package propose

import (
	"regexp"
	"slices"
	"strings"
)

// field is a field of a JSON body that a program reads.
type field struct {
	name  string
	where Place
	// kind is what kindOfWord says of its type; unknown without one.
	kind string
	// spare: the program has a value for it when it is left out.
	spare bool
	// example is JSON that it takes; empty where what is of its kind does.
	example string
}

var (
	// The names that a body has after it was read.
	pythonBody  = lazily(`(?m)\b(\w+)\s*(?::[^=\n]*)?=\s*[^\n=]*(?:json\.loads?\(|get_json\(|\brequest\.(?:json|data|form|body|POST)\b|\.json\(\)|read_json|read_body|parse_body)`)
	pythonRead  = lazily(`\b(\w+)\s*(?:\[\s*['"]([\w-]+)['"]\s*\]|\.get\(\s*['"]([\w-]+)['"]\s*(,)?)`)
	pythonInner = lazily(`(?:json\.loads?\([^\n]*?\)|get_json\([^\n)]*\)|\brequest\.(?:json|form|data|POST))\s*(?:\[\s*['"]([\w-]+)['"]\s*\]|\.get\(\s*['"]([\w-]+)['"]\s*(,)?)`)
	pythonParam = lazily(`\b\w+\s*:\s*(?:Annotated\[\s*)?([A-Z]\w+)`)
	modelField  = lazily(`(?m)^[ \t]+(\w+)\s*:\s*([^=\n#]+)(=[^\n]*)?$`)

	nodeBody   = lazily(`\b(\w+)\s*(?::[^=\n]*)?=\s*[^\n=]*(?:JSON\.parse\(|\breq(?:uest)?\.body\b|\.req\.json\(|request\.json\(|ctx\.request\.body)`)
	nodeSplit  = lazily(`\{([^{}]*)\}\s*(?::[^=\n]*)?=\s*[^\n]*(?:\.body\b|JSON\.parse\(|\.json\(|\bbody\b|\bdto\b|\bpayload\b|\binput\b)`)
	nodeRead   = lazily(`\b(\w+)(?:\??\.(\w+)|\[\s*['"]([\w-]+)['"]\s*\])(\s*(?:\?\?|\|\|))?`)
	nodeInner  = lazily(`\b(?:req(?:uest)?|ctx\.request)\.body\??\.(\w+)(\s*(?:\?\?|\|\|))?`)
	nestBody   = lazily(`@Body\([^)]*\)\s*(?:readonly\s+)?\w+\s*:\s*(\w+)`)
	classField = lazily(`(?m)^[ \t]+(?:readonly\s+|public\s+)?(\w+)([?!])?\s*:\s*([\w\[\]<>|' ]+)(=[^\n;]*)?;`)

	goDecode = lazily(`(?:Decode|Unmarshal|ShouldBindJSON|BindJSON|Bind|BodyParser|ShouldBind|DecodeJSON|readJSON|decode)\([^\n&]*&(\w+)\b`)
	goField  = lazily("(?m)^[ \\t]*(\\w+)[ \\t]+([\\w.*\\[\\]]+)[ \\t]*(?:`([^`\\n]*)`)?")
	goTag    = lazily(`json:"([\w-]+)?(,omitempty)?`)

	springBody  = lazily(`@RequestBody\s+(?:@\w+\s+)*(?:final\s+)?([\w.]+)(?:<[^>]*>)?\s+(\w+)`)
	javaRecord  = lazily(`(?:@JsonProperty\(\s*"(\w+)"\s*\)\s*)?(?:@\w+(?:\([^)]*\))?\s+)*([\w.<>]+)\s+(\w+)\s*(?:,|$)`)
	javaProp    = lazily(`(?:@JsonProperty\(\s*"(\w+)"\s*\)\s*)?(?:private|public|protected)\s+(?:final\s+)?([\w.<>]+)\s+(\w+)\s*(=[^;\n]*)?;`)
	kotlinParam = lazily(`\bva[lr]\s+(\w+)\s*:\s*([\w.<>]+\??)\s*(=)?`)
	javaGet     = lazily(`\b(\w+)\.(?:get|getOrDefault|path|at)\(\s*"/?([\w-]+)"`)

	dateAlone = lazily(`^\s*(?:\w+\.)?(?:date|LocalDate)\b`)

	calledName = lazily(`\b([A-Za-z_]\w{2,})\(`)
)

// reachOf is what handles a route: its own text, and the functions that this calls.
func reachOf(r route, files []*source) []span {
	spans := []span{r.span}
	seen := map[string]bool{}
	for i := 0; i < len(spans) && len(spans) < 12; i++ {
		for _, m := range calledName().FindAllStringSubmatch(spans[i].text(), 60) {
			if seen[m[1]] || len(seen) > 120 {
				continue
			}
			seen[m[1]] = true
			if called, ok := definition(files, m[1]); ok && len(spans) < 12 {
				spans = append(spans, called)
			}
		}
	}
	return spans
}

// fieldsOf are the fields of the body that a route's handler reads, in the order in
// which it names them.
func fieldsOf(r route, files []*source) []field {
	spans := reachOf(r, files)
	// What the handler itself reads, and what it hands the body to, tells more than what else it
	// calls.
	var list []field
	if r.s.lang == node {
		if list = schemaFields(r.span, files); len(list) > 0 {
			return list
		}
	}
	handlers := []handler{{span: spans[0]}}
	for i := 0; i < len(handlers); i++ {
		list = fieldsIn(handlers[i], files, list)
		var next []handler
		next, list = handlers[i].handedOn(files, list)
		for _, h := range next {
			if len(handlers) < 12 && !slices.ContainsFunc(handlers, func(o handler) bool { return o.span == h.span }) {
				handlers = append(handlers, h)
			}
		}
	}
	list = slices.DeleteFunc(list, func(f field) bool { return f.kind == givenThere })
	for n := 2; n <= len(spans) && len(list) == 0; n++ {
		for _, x := range spans[:n] {
			list = fieldsIn(handler{x, bodyNames()}, files, list)
		}
		list = slices.DeleteFunc(list, func(f field) bool { return f.kind == givenThere })
	}
	return list
}

// givenThere is the kind of a field that the program sets itself, whatever the body has.
const givenThere = "given"

// assigned is what stands behind a field that is set.
var assigned = lazily(`^\s*=[^=>][^\n]*`)

func addField(list []field, f field) []field {
	if f.name == "" || slices.ContainsFunc(list, func(other field) bool { return other.name == f.name }) || len(list) >= 40 {
		return list
	}
	return append(list, f)
}

// names of parameters that hold a body where the text does not show how it was read.
func bodyNames() []string {
	return []string{"body", "data", "payload", "req", "order", "dto", "input", "cmd", "command", "request_data", "doc", "message", "order_data", "fields", "form"}
}

// fieldsIn adds what a part of a program reads.
func fieldsIn(x handler, files []*source, list []field) []field {
	switch x.s.lang {
	case python:
		if list = x.reads(pythonInner(), pythonRead(), nil, list); len(list) == 0 {
			for _, m := range pythonParam().FindAllStringSubmatch(signature(x.text()), 10) {
				list = modelFields(files, m[1], list)
			}
		}
	case node:
		for _, h := range x.find(nodeSplit(), 5) {
			list = apart(h.group(1), h.where(), list)
		}
		methods := []string{"length", "toString", "then", "map", "forEach", "body", "json", "text", "headers", "method", "url", "params", "query", "on", "trim", "get", "push", "filter"}
		list = x.reads(nodeInner(), nodeRead(), methods, list)
		for _, h := range x.find(nestBody(), 3) {
			list = classFields(files, h.group(1), list)
		}
	case golang:
		for _, h := range x.find(goDecode(), 5) {
			list = goFields(x.span, files, h.group(1), list)
		}
	case java:
		for _, h := range x.find(springBody(), 3) {
			if class := h.group(1); class != "Map" && class != "JsonNode" && class != "String" {
				list = javaFields(files, bare(class), list)
				continue
			}
			for _, get := range x.find(javaGet(), 50) {
				list = addField(list, field{get.group(2), get.where(), "unknown", strings.Contains(get.group(0), "getOrDefault"), ""})
			}
		}
	}
	return list
}

// reads adds the fields that a handler takes by their names, in the order of its text: straight
// out of the request (inner), or out of a body that has a name (read). The last group of either
// pattern says that there is a value for a field that is left out. Methods are no fields.
func (h handler) reads(inner, read *regexp.Regexp, methods []string, list []field) []field {
	type found struct {
		field
		at int
	}
	var all []found
	for _, m := range h.find(inner, mostHits) {
		all = append(all, found{field{m.captured().text, m.where(), "unknown", m.group(inner.NumSubexp()) != "", ""}, m.at})
	}
	bodies := h.bodies()
	for _, m := range h.find(read, mostHits) {
		if !slices.Contains(bodies, m.group(1)) {
			continue
		}
		kind := "unknown"
		if set := assigned().FindString(m.text[m.end:h.to]); set != "" && !strings.Contains(set, m.group(0)) {
			kind = givenThere
		}
		all = append(all, found{field{m.group(2) + m.group(3), m.where(), kind, m.group(4) != "", ""}, m.at})
	}
	slices.SortStableFunc(all, func(a, b found) int { return a.at - b.at })
	for _, f := range all {
		if !slices.Contains(methods, f.name) {
			list = addField(list, f.field)
		}
	}
	return list
}

// signature is the head of a function, with its decorators.
func signature(text string) string {
	_, head, _ := strings.Cut(text, "def ")
	open := strings.IndexByte(head, '(')
	if open < 0 {
		return ""
	}
	return head[open:closing(head, open)]
}
