package openapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Route is one method of one path.
type Route struct {
	Method, Path string

	parameters []node
	// mediaType is empty if the route takes no body. media has the body's schema and examples.
	mediaType string
	media     node
}

func (r *Route) String() string { return r.Method + " " + r.Path }

// Writes reports whether the method is meant to change something.
func (r *Route) Writes() bool { return r.Method != http.MethodGet }

// HasExample reports whether the document shows a whole body for the route.
func (r *Route) HasExample() bool { return r.example() != nil }

func (r *Route) example() any { return cmp.Or(r.media.example(), r.media.get("schema").example()) }

func (r *Route) parametersIn(place string) []node {
	return slices.DeleteFunc(slices.Clone(r.parameters), func(p node) bool { return p.text("in") != place })
}

// Style says how the values of a request are chosen. A service that refuses one style may accept the next.
type Style int

// These constants are the values of [Style].
const (
	// AsDocumented takes the examples, and has all fields.
	AsDocumented Style = iota
	OnlyRequired
	// MadeUp ignores the examples, which may be placeholders or out of date.
	MadeUp
	// Verbatim is like AsDocumented, but fills no slot of the body. It is for a route that has an example.
	Verbatim
)

// Slot is a place for one value in a request.
type Slot struct {
	Name string
	// Parent is the field that holds this one. For a parameter in the path, it is the path before that parameter.
	Parent   string
	IsInPath bool
}

// Choice says how to make one request.
type Choice struct {
	Style Style
	// Nth makes the values differ from those of the route's earlier requests. It counts from 0.
	Nth int
	// Fill returns a template for a slot, or "" to leave its value to the document.
	Fill func(Slot) string
}

const jsonType, formType, multipartType = "application/json", "application/x-www-form-urlencoded", "multipart/form-data"

// Request returns a request for the route below one of [Document.Bases].
func (r *Route) Request(base string, c Choice) manifest.Request {
	g := &generator{Choice: c, route: r}
	request := manifest.Request{HTTP: r.Method + " " + manifest.Escape(base) + g.path(), Headers: map[string]string{}}
	query := map[string]any{}
	for _, p := range r.parameters {
		switch name := p.text("name"); {
		case !p.isTrue("required") && (c.Style == OnlyRequired || !strings.Contains(strings.ToLower(name), "idempoten")):
		case p.text("in") == "header":
			request.Headers[name] = g.text(Slot{Name: name}, g.parameter(name, p), manifest.Escape)
		case p.text("in") == "query":
			query[name] = g.parameter(name, p)
		}
	}
	if len(query) > 0 {
		request.HTTP += "?" + g.form(query)
	}
	if r.mediaType != "" {
		g.addBody(&request)
	}
	return request
}

func (g *generator) path() (text string) {
	path, from := g.route.Path, 0
	for _, at := range parameter.FindAllStringIndex(path, -1) {
		slot := Slot{Name: path[at[0]+1 : at[1]-1], Parent: strings.TrimSuffix(path[:at[0]], "/"), IsInPath: true}
		var p node
		for _, declared := range g.route.parametersIn("path") {
			if declared.text("name") == slot.Name {
				p = declared
			}
		}
		text, from = text+escapePath(path[from:at[0]])+g.text(slot, g.parameter(slot.Name, p), url.PathEscape), at[1]
	}
	return text + escapePath(path[from:])
}

func escapePath(path string) string { return (&url.URL{Path: path}).EscapedPath() }

func (g *generator) parameter(name string, p node) any {
	if example := p.example(); example != nil && g.takesExamples() {
		return example
	}
	if p.data("schema") == nil { // in Swagger, a parameter is its own schema
		return g.value(name, p)
	}
	return g.value(name, p.get("schema"))
}

func (g *generator) body() any {
	isDocumented := g.Style == Verbatim || g.Style == AsDocumented && g.Nth == 0
	if isDocumented && g.route.HasExample() {
		return g.route.example()
	}
	fields := map[string]any{}
	for _, p := range g.route.parametersIn("formData") {
		if p.isTrue("required") || g.Style != OnlyRequired && !switchPattern.MatchString(p.text("name")) {
			fields[p.text("name")] = g.parameter(p.text("name"), p)
		}
	}
	if len(fields) > 0 {
		return fields
	}
	return g.value("", g.route.media.get("schema"))
}

func (g *generator) addBody(r *manifest.Request) {
	body, mediaType := g.body(), g.route.mediaType
	if g.Style == Verbatim {
		g.Fill = func(Slot) string { return "" }
	}
	if strings.Contains(mediaType, "*") {
		mediaType = jsonType
	}
	fields, _ := body.(map[string]any)
	switch text, isText := body.(string); {
	case isText && g.Style == Verbatim: // the example is encoded already
		r.Body, r.Headers["Content-Type"] = manifest.Escape(text), manifest.Escape(mediaType)
	case mediaType == formType, mediaType == multipartType: // without a file, the usual servers take either
		r.Body, r.Headers["Content-Type"] = g.form(fields), formType
	default:
		if r.Body = g.json(Slot{}, body); strings.HasSuffix(mediaType, "+json") {
			r.Headers["Content-Type"] = manifest.Escape(mediaType)
		}
	}
}

func (g *generator) fill(slot Slot) string {
	text := g.Fill(slot)
	if text != "" {
		g.fillCount++
	}
	return text
}

func (g *generator) text(slot Slot, value any, escape func(string) string) string {
	text, isText := value.(string)
	if !isText {
		text = encode(value)
	}
	return cmp.Or(g.fill(slot), escape(text))
}

func (g *generator) form(fields map[string]any) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		pairs = append(pairs, url.QueryEscape(name)+"="+g.text(Slot{Name: name}, fields[name], url.QueryEscape))
	}
	return strings.Join(pairs, "&")
}

func (g *generator) json(slot Slot, value any) string {
	var parts []string
	switch v := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, manifest.Escape(encode(name))+":"+g.json(Slot{Name: name, Parent: slot.Name}, v[name]))
		}
		return "{" + strings.Join(parts, ",") + "}"
	case []any:
		fillsBefore := g.fillCount
		for _, element := range v {
			if parts = append(parts, g.json(slot, element)); g.fillCount > fillsBefore {
				break // a second line would get the first one's product
			}
		}
		return "[" + strings.Join(parts, ",") + "]"
	case string:
		if filled := g.fill(slot); filled != "" {
			return `"` + filled + `"`
		}
	case float64, json.Number:
		return cmp.Or(g.fill(slot), encode(v))
	}
	return manifest.Escape(encode(value))
}

// encode returns "" for a value that JSON cannot spell.
func encode(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

var keyNamePattern = lazyregexp.New(`(?i)api[-_]?(key|token)s?$`)

// IsKeyName reports whether a header or a variable is named like an API key.
func IsKeyName(name string) bool { return keyNamePattern.MatchString(name) }

func (r *Route) keyHeader() string {
	for _, p := range r.parametersIn("header") {
		if IsKeyName(p.text("name")) {
			return p.text("name")
		}
	}
	return ""
}
