package manifest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest/fieldrule"
)

// Request is one HTTP request to the app's port.
type Request struct {
	// HTTP is the method and the path, such as POST /orders. The path may contain templates.
	HTTP string `yaml:"http"`
	// Body is the request body. It may contain templates.
	Body string `yaml:"body,omitempty"`
	// Headers are the request headers. Their values may contain templates.
	Headers map[string]string `yaml:"headers,omitempty"`
	// Accepted is the list of HTTP statuses that mean success. The default is any 2xx.
	Accepted []int `yaml:"accepted,omitempty"`
	// Save is a map from a name to a field rule (header: or body:) that selects a value in the response. Later
	// requests use the value as {{.Saved.NAME}}.
	Save map[string]string `yaml:"save,omitempty"`
	// Once is "customer" if the request is sent only for the first order of each customer. Its saved values are
	// then available to all orders of that customer.
	Once string `yaml:"once,omitempty"`
}

// oncePerCustomer is the only valid value of Request.Once.
const oncePerCustomer = "customer"

// ForCustomer reports whether the request is sent only for a customer's first order.
func (r Request) ForCustomer() bool { return r.Once == oncePerCustomer }

// Accepts reports whether a status means that the request succeeded.
func (r Request) Accepts(status int) bool {
	if len(r.Accepted) > 0 {
		return slices.Contains(r.Accepted, status)
	}
	return status >= 200 && status <= 299
}

// AbortAccepts reports whether an HTTP status is an expected response to the i-th request of AbortBy. The last
// request is meant to fail, so it accepts any status unless it sets [Request.Accepted].
func (a App) AbortAccepts(i, status int) bool {
	r := a.AbortBy[i]
	return i == len(a.AbortBy)-1 && len(r.Accepted) == 0 || r.Accepts(status)
}

// Call is a request whose templates have been expanded.
type Call struct {
	Method, Path string
	Headers      map[string]string
	Body         string
}

// These constants are the default Content-Type header of a request that has a body.
const contentTypeHeader, jsonContentType = "Content-Type", "application/json"

// NewCall expands the templates of a request. A body without a Content-Type header is sent as JSON.
func NewCall(r Request, a Addresses) (Call, error) {
	method, path, _ := strings.Cut(r.HTTP, " ")
	c := Call{Method: method, Headers: map[string]string{}}
	var errs []error
	replace := func(what, text string) string {
		expanded, err := Expand(text, a)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", what, err))
		}
		return expanded
	}
	c.Path = replace("http", path)
	hasContentType := false
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		c.Headers[name] = replace("headers."+name, r.Headers[name])
		hasContentType = hasContentType || strings.EqualFold(name, contentTypeHeader)
	}
	c.Body = replace("body", r.Body)
	if c.Body != "" && !hasContentType {
		c.Headers[contentTypeHeader] = jsonContentType
	}
	return c, errors.Join(errs...)
}

// ResponseReader reads the values that a request saves from its response. It is safe for concurrent use.
type ResponseReader struct{ ruleBySavedName map[string]fieldrule.Rule }

// CompileSave checks the rules in a request's Save, and returns a reader for them.
func CompileSave(r Request) (*ResponseReader, error) {
	reader := ResponseReader{ruleBySavedName: map[string]fieldrule.Rule{}}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(r.Save)) {
		compiled, err := fieldrule.CompileForResponse(r.Save[name])
		if err != nil {
			errs = append(errs, fmt.Errorf("save.%s: %w", name, err))
		}
		reader.ruleBySavedName[name] = compiled
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return &reader, nil
}

// Read returns the saved values of one response, by name. An error says which value is missing and what the
// response has instead. The values that were found are still returned.
func (r *ResponseReader) Read(header map[string][]string, body []byte) (map[string]string, error) {
	m := &fieldrule.Input{Message: Message{Header: header, Body: body}}
	found := map[string]string{}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(r.ruleBySavedName)) {
		value, err := r.ruleBySavedName[name].FindValue(m)
		if err != nil {
			errs = append(errs, fmt.Errorf("no %s: %w", name, err))
			continue
		}
		found[name] = value
	}
	return found, errors.Join(errs...)
}
