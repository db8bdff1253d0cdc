// Package openapi reads the routes of an OpenAPI or Swagger document, and compares them with a manifest's requests.
package openapi

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// UsualPaths lists where frameworks serve the document: FastAPI, springdoc, ASP.NET, NestJS, swag, Quarkus, Django and others.
func UsualPaths() []string {
	return strings.Fields(`/openapi.json /v3/api-docs /swagger/v1/swagger.json /openapi/v1.json /api-json /docs-json /swagger/doc.json /swagger.json
		/q/openapi /api/schema/ /documentation/json /docs/json /api/openapi.json /api-docs /v2/api-docs /openapi.yaml`)
}

// Document has the parts of a document that say which routes exist.
type Document struct {
	OpenAPI  any
	Swagger  any
	BasePath string
	Servers  []struct{ URL string }
	Paths    map[string]map[string]any
}

// Parse reads a document in JSON or YAML. Many services answer every path, so any other text is no error.
func Parse(text []byte) (d Document, ok bool) {
	var tree any
	if !json.Valid(text) && yamlfile.Unmarshal(text, &tree) == nil {
		text, _ = json.Marshal(tree) // without a text, the next step fails
	}
	if json.Unmarshal(text, &d) != nil {
		return Document{}, false
	}
	return d, (d.OpenAPI != nil || d.Swagger != nil) && len(d.Paths) > 0
}

var (
	parameter = regexp.MustCompile(`\{[^{}]*\}`)
	template  = regexp.MustCompile(`\{\{.*?\}\}`)
)

// Uncovered returns the writing routes that none of the requests takes. Routes and requests have the form "POST /orders".
func (d Document) Uncovered(requests []string) (routes []string) {
	for _, path := range slices.Sorted(maps.Keys(d.Paths)) {
		for _, method := range []string{"POST", "PUT", "PATCH", "DELETE"} {
			if _, has := d.Paths[path][strings.ToLower(method)]; has {
				routes = append(routes, method+" "+path)
			}
		}
	}
	var covered []string
	for _, r := range requests {
		r, _, _ = strings.Cut(template.ReplaceAllString(r, "0"), "?")
		taken := slices.DeleteFunc(slices.Clone(routes), func(route string) bool { return !d.pattern(route).MatchString(r) })
		if len(taken) > 0 { // a router prefers /orders/import to /orders/{id}
			covered = append(covered, slices.MinFunc(taken, func(a, b string) int { return strings.Count(a, "{") - strings.Count(b, "{") }))
		}
	}
	return slices.DeleteFunc(routes, func(route string) bool { return slices.Contains(covered, route) })
}

// pattern matches the requests of a route, with or without the path of one of the document's servers.
func (d Document) pattern(route string) *regexp.Regexp {
	quote := func(path string) string {
		literals := parameter.Split(strings.ToValidUTF8(strings.TrimSuffix(path, "/"), "?"), -1)
		for i, literal := range literals {
			literals[i] = regexp.QuoteMeta(literal)
		}
		return strings.Join(literals, "[^/]+")
	}
	bases := []string{"", quote(d.BasePath)}
	for _, server := range d.Servers {
		if address, err := url.Parse(server.URL); err == nil {
			bases = append(bases, quote(address.Path))
		}
	}
	method, path, _ := strings.Cut(route, " ")
	return regexp.MustCompile("^" + method + " (?i:(?:" + strings.Join(bases, "|") + ")" + quote(path) + ")/?$")
}
