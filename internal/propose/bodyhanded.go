package propose

import (
	"slices"
	"strings"
)

// handler is a part of a program that reads a request's body, by the names that this has there.
type handler struct {
	span
	names []string
}

// bodies are the names that the body has in a handler: those that it came with, and those that it
// gets when it is read.
func (h handler) bodies() []string {
	read := nodeBody()
	if h.s.lang == python {
		read = pythonBody()
	}
	names := slices.Clone(h.names)
	for _, name := range h.find(read, 50) {
		names = append(names, name.group(1))
	}
	return names
}

// aCall is a call without another one among its arguments.
var aCall = lazily(`\b(\w+)\(([^()\n]*)\)`)

// handedOn are the functions that are given the whole body: place(o), create(req.body). The
// fields that one takes apart in its head, as create({ref, items}) does, are added to the list.
func (h handler) handedOn(files []*source, list []field) ([]handler, []field) {
	if h.s.lang != python && h.s.lang != node {
		return nil, list
	}
	names := append(h.bodies(), "req.body", "request.body", "ctx.request.body")
	var next []handler
	for _, m := range aCall().FindAllStringSubmatch(h.text(), mostHits) {
		place := slices.IndexFunc(strings.Split(m[2], ","), func(a string) bool { return slices.Contains(names, strings.TrimSpace(a)) })
		if place < 0 {
			continue
		}
		called, ok := definition(files, m[1])
		if !ok {
			continue
		}
		parameters := function{span{called.s, called.from, len(called.s.text)}, m[1]}.parameters() // a brace may be one of them
		if place >= len(parameters) {
			continue
		}
		parameter := strings.TrimSpace(parameters[place])
		if strings.HasPrefix(parameter, "{") {
			list = apart(inBrackets(parameter, 0), called.s.place(called.from), list)
		} else if name := aWord().FindString(parameter); name != "" {
			next = append(next, handler{called, []string{name}})
		}
	}
	return next, list
}

// apart adds the fields that a pattern of JavaScript takes out of an object: ref, items = [].
func apart(pattern string, where Place, list []field) []field {
	for _, item := range strings.Split(pattern, ",") {
		name, _, spare := strings.Cut(item, "=")
		name, _, _ = strings.Cut(name, ":")
		if name = strings.TrimSpace(name); variableName().MatchString(name) {
			list = addField(list, field{name, where, "unknown", spare, ""})
		}
	}
	return list
}
