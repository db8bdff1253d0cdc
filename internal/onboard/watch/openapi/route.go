package openapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Route is one method of one path.
type Route struct {
	Method, Path string

	parameters openapi3.Parameters
	body       *openapi3.RequestBodyRef
}

func (r *Route) String() string { return r.Method + " " + r.Path }

// Writes reports whether the method is meant to change something.
func (r *Route) Writes() bool { return r.Method != http.MethodGet }

// Style says how the values of a request are chosen. A service that refuses one style may accept the next.
type Style int

// These constants are the values of [Style].
const (
	// AsDocumented takes the examples, and has all fields.
	AsDocumented Style = iota
	OnlyRequired
	// MadeUp ignores the examples, which may be placeholders or out of date.
	MadeUp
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

const formType, multipartType = "application/x-www-form-urlencoded", "multipart/form-data"

// Request returns a request for the route below one of [Document.Bases].
func (r *Route) Request(base string, c Choice) manifest.Request {
	g := &generator{Choice: c, route: r}
	request := manifest.Request{HTTP: r.Method + " " + manifest.Escape(base) + g.path(), Headers: map[string]string{}}
	query := map[string]any{}
	for _, ref := range r.parameters {
		switch p := ref.Value; {
		case p == nil, !p.Required && (c.Style == OnlyRequired || !strings.Contains(strings.ToLower(p.Name), "idempoten")):
		case p.In == openapi3.ParameterInHeader:
			request.Headers[p.Name] = g.text(Slot{Name: p.Name}, g.parameter(p), manifest.Escape)
		case p.In == openapi3.ParameterInQuery:
			query[p.Name] = g.parameter(p)
		}
	}
	if len(query) > 0 {
		request.HTTP += "?" + g.form(query)
	}
	if r.body != nil && r.body.Value != nil && len(r.body.Value.Content) > 0 {
		g.addBody(&request, r.body.Value.Content)
	}
	return request
}

func (g *generator) path() (text string) {
	path, from := g.route.Path, 0
	for _, at := range parameter.FindAllStringIndex(path, -1) {
		slot := Slot{Name: path[at[0]+1 : at[1]-1], Parent: strings.TrimSuffix(path[:at[0]], "/"), IsInPath: true}
		p := cmp.Or(g.route.parameters.GetByInAndName(openapi3.ParameterInPath, slot.Name), &openapi3.Parameter{Name: slot.Name})
		text, from = text+escapePath(path[from:at[0]])+g.text(slot, g.parameter(p), url.PathEscape), at[1]
	}
	return text + escapePath(path[from:])
}

func escapePath(path string) string { return (&url.URL{Path: path}).EscapedPath() }

func (g *generator) parameter(p *openapi3.Parameter) any {
	if p.Example != nil && g.takesExamples() {
		return p.Example
	}
	return g.value(p.Name, p.Schema)
}

func (g *generator) addBody(r *manifest.Request, content openapi3.Content) {
	types := slices.Sorted(maps.Keys(content))
	mediaType := types[max(0, slices.Index(types, "application/json"))]
	media := cmp.Or(content[mediaType], &openapi3.MediaType{})
	body := media.Example
	if names := slices.Sorted(maps.Keys(media.Examples)); len(names) > 0 && media.Examples[names[0]].Value != nil {
		body = media.Examples[names[0]].Value.Value
	}
	if body == nil || g.Style != AsDocumented || g.Nth > 0 {
		body = g.value("", media.Schema)
	}
	switch fields, _ := body.(map[string]any); mediaType {
	case formType, multipartType: // without a file, the usual servers take either
		r.Body, r.Headers["Content-Type"] = g.form(fields), formType
	default:
		if r.Body = g.json(Slot{}, body); strings.HasSuffix(mediaType, "+json") && !strings.Contains(mediaType, "*") {
			r.Headers["Content-Type"] = manifest.Escape(mediaType)
		}
	}
}

func (g *generator) text(slot Slot, value any, escape func(string) string) string {
	text, isText := value.(string)
	if !isText {
		text = encode(value)
	}
	return cmp.Or(g.Fill(slot), escape(text))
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
		for _, element := range v[:min(1, len(v))] { // a second line would get the first one's product
			parts = append(parts, g.json(slot, element))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case string:
		if filled := g.Fill(slot); filled != "" {
			return `"` + filled + `"`
		}
	case float64:
		return cmp.Or(g.Fill(slot), encode(v))
	}
	return manifest.Escape(encode(value))
}

func encode(value any) string {
	text, _ := json.Marshal(value) // the value has been JSON before
	return string(text)
}

var keyNamePattern = regexp.MustCompile(`(?i)api[-_]?(key|token)s?$`)

// IsKeyName reports whether a header or a variable is named like an API key.
func IsKeyName(name string) bool { return keyNamePattern.MatchString(name) }

func (r *Route) keyHeader() string {
	for _, ref := range r.parameters {
		if p := ref.Value; p != nil && p.In == openapi3.ParameterInHeader && IsKeyName(p.Name) {
			return p.Name
		}
	}
	return ""
}
