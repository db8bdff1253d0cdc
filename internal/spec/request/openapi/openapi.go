// Package openapi reads an OpenAPI or Swagger document, makes requests for its routes, and compares them with a manifest's requests.
package openapi

import (
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// UsualPaths lists where frameworks serve the document: FastAPI, springdoc, ASP.NET, NestJS, swag, Quarkus, Django and others.
func UsualPaths() []string {
	return strings.Fields(`/openapi.json /v3/api-docs /swagger/v1/swagger.json /openapi/v1.json /api-json /docs-json /swagger/doc.json /swagger.json
		/q/openapi /api/schema/ /documentation/json /docs/json /api/openapi.json /api-docs /v2/api-docs /openapi.yaml
		/api/docs-json /api/v1/openapi.json /api-docs-json /swagger-json /api-docs.json /api/v3/api-docs`)
}

var (
	parameter = regexp.MustCompile(`\{[^{}]*\}`)
	template  = lazyregexp.New(`\{\{.*?\}\}`)
)

// Uncovered returns the writing routes that none of the requests takes. Routes and requests have the form "POST /orders".
func (d Document) Uncovered(requests []string) (routes []string) {
	patterns := map[string]*regexp.Regexp{}
	for _, r := range d.Routes {
		if r.Writes() {
			routes = append(routes, r.String())
		}
	}
	misses := func(route, request string) bool {
		if patterns[route] == nil {
			patterns[route] = d.pattern(route)
		}
		return !patterns[route].MatchString(request)
	}
	var covered []string
	for _, r := range requests {
		r, _, _ = strings.Cut(template.ReplaceAllString(r, "0"), "?")
		taken := slices.DeleteFunc(slices.Clone(routes), func(route string) bool { return misses(route, r) })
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
	var bases []string
	for _, base := range d.Bases {
		bases = append(bases, quote(base))
	}
	method, path, _ := strings.Cut(route, " ")
	return regexp.MustCompile("^" + method + " (?i:(?:" + strings.Join(bases, "|") + ")" + quote(path) + ")/?$")
}
