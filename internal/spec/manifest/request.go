package manifest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Request is one request to the app. Exactly one of HTTP, GRPC and Run is set.
type Request struct {
	// HTTP is the method and the path, such as POST /orders. The path may contain templates.
	HTTP string `yaml:"http,omitempty"`
	// GRPC is the full name of a unary gRPC method, such as shop.v1.Orders/Create. Body is then the message as
	// JSON, and Headers are the metadata.
	GRPC string `yaml:"grpc,omitempty"`
	// Proto is the .proto file that declares the method, relative to the manifest. Without it, the harness asks
	// the app by server reflection.
	Proto string `yaml:"proto,omitempty"`
	// Run is a command and its arguments, which may contain templates. Body is its standard input, and its
	// standard output is the body of the response.
	Run []string `yaml:"run,omitempty"`
	// Body is the request body. It may contain templates.
	Body string `yaml:"body,omitempty"`
	// Headers are the request headers. Their values may contain templates.
	Headers map[string]string `yaml:"headers,omitempty"`
	// Accepted is the list of HTTP statuses, gRPC codes or exit statuses that mean success. The default is any 2xx
	// for HTTP, and otherwise 0.
	Accepted []int `yaml:"accepted,omitempty"`
	// Success says what a response with an accepted status must also have: a field rule that finds a value, or conditions
	// as in `event.when`. The word "status" asks for nothing more. By default, only the errors of GraphQL are a failure.
	Success string `yaml:"success,omitempty"`
	// Save is a map from a name to a field rule (header: or body:) that selects a value in the response. Later
	// requests use the value as {{.Saved.NAME}}.
	Save map[string]string `yaml:"save,omitempty"`
	// Once is "customer" if the request is sent only for the first order of each customer. Its saved values are
	// then available to all orders of that customer.
	Once string `yaml:"once,omitempty"`
	// ID is a field rule (header: or body:) that selects the order's id in the response to the last request of
	// [App.Place]. The app then names the orders, and no request needs to carry a token.
	ID string `yaml:"id,omitempty"`

	// transaction takes the place of all other fields in a request that a run has taken from the tests.
	transaction Transaction
}

// RequestFor returns the request that commits a transaction again.
func RequestFor(t Transaction) Request { return Request{transaction: t} }

// TransactionOf returns nil unless the request is a result of [RequestFor].
func TransactionOf(r Request) Transaction { return r.transaction }

// Transaction is what a test has committed.
type Transaction interface {
	// Name is that of its route.
	Name() string
	// Write makes its changes again. The function run returns the first value of a statement's result. Unless the prefix is empty,
	// it begins each text that must be unique.
	Write(prefix string, run func(sql string) (string, error)) error
}

// RequestKind says how a request reaches the app. Each kind is spelled as its key in a manifest.
type RequestKind string

// These constants are the kinds of request.
const (
	RequestHTTP    RequestKind = "http"
	RequestGRPC    RequestKind = "grpc"
	RequestCommand RequestKind = "run"
	// RequestTransaction has no key.
	RequestTransaction RequestKind = "transaction"
)

// Kind returns the request's kind, or "" if none of HTTP, GRPC and Run is set.
func (r Request) Kind() RequestKind {
	switch {
	case r.HTTP != "":
		return RequestHTTP
	case r.GRPC != "":
		return RequestGRPC
	case len(r.Run) > 0:
		return RequestCommand
	case r.transaction != nil:
		return RequestTransaction
	}
	return ""
}

// Name returns what messages call the request: its method and path, its gRPC method, or its program.
func (r Request) Name() string {
	if r.Kind() == RequestCommand {
		return "the command " + r.Run[0]
	}
	if r.transaction != nil {
		return r.transaction.Name()
	}
	return r.HTTP + r.GRPC
}

// templates returns all texts of the request that may contain templates.
func (r Request) templates() []string {
	return slices.Concat([]string{r.HTTP, r.Body}, r.Run, slices.Collect(maps.Values(r.Headers)))
}

// OncePerCustomer is the only valid value of Request.Once.
const OncePerCustomer = "customer"

// ForCustomer reports whether the request is sent only for a customer's first order.
func (r Request) ForCustomer() bool { return r.Once == OncePerCustomer }

// Accepts reports whether a status means that the request succeeded.
func (r Request) Accepts(status int) bool {
	if len(r.Accepted) > 0 {
		return slices.Contains(r.Accepted, status)
	}
	if r.Kind() != RequestHTTP && r.Kind() != "" {
		return status == 0
	}
	return status >= 200 && status <= 299
}

// AbortAccepts reports whether a status is an expected response to the i-th request of AbortBy. The last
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
	// Argv is the command of a request with Run.
	Argv []string
}

// These constants are the default Content-Type header of a request that has a body.
const contentTypeHeader, jsonContentType = "Content-Type", "application/json"

// NewCall expands the templates of a request. An HTTP body without a Content-Type header is sent as JSON.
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
	for _, word := range r.Run {
		c.Argv = append(c.Argv, replace("run", word))
	}
	hasContentType := false
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		c.Headers[name] = replace("headers."+name, r.Headers[name])
		hasContentType = hasContentType || strings.EqualFold(name, contentTypeHeader)
	}
	c.Body = replace("body", r.Body)
	if r.Kind() == RequestHTTP && c.Body != "" && !hasContentType {
		c.Headers[contentTypeHeader] = jsonContentType
	}
	return c, errors.Join(errs...)
}

// ResponseReader reads the values that a request saves from its response. It is safe for concurrent use.
type ResponseReader struct {
	ruleBySavedName map[string]fieldrule.Rule
	idRule          *fieldrule.Rule // nil unless the response names the order
	success         successRule
}

// CompileSave checks the rules in a request's Save, ID and Success, and returns a reader for them.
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
	if r.ID != "" {
		compiled, err := fieldrule.CompileForResponse(r.ID)
		if reader.idRule = &compiled; err != nil {
			errs = append(errs, fmt.Errorf("id: %w", err))
		}
	}
	var err error
	if reader.success, err = compileSuccess(r); err != nil {
		errs = append(errs, fmt.Errorf("success: %w", err))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return &reader, nil
}

// ReadID returns the id that the response gives the order, or "" if the request has no rule for it.
func (r *ResponseReader) ReadID(header map[string][]string, body []byte) (string, error) {
	if r.idRule == nil {
		return "", nil
	}
	return r.idRule.FindValue(&fieldrule.Input{Message: Message{Header: header, Body: body}})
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

// NamesOrders reports whether the app's answers name the orders. See [Request.ID].
func (a App) NamesOrders() bool { return len(a.Place) > 0 && a.Place[len(a.Place)-1].ID != "" }

// TakesToken reports whether the app is told which order it places, by its token, its UUID or its number.
func (a App) TakesToken() bool {
	return !a.NamesOrders() || a.usesInOrders(func(a *Addresses, word string) { a.Order = word })
}

// TakesNumber reports whether a statement or a request of an order uses {{.Number}}.
func (a App) TakesNumber() bool {
	return slices.ContainsFunc(a.orderTemplates(), func(text string) bool { return strings.Contains(text, ".Number") })
}

// orderTemplates returns the texts of the statements and the requests that place an order.
func (a App) orderTemplates() []string {
	texts := slices.Clone(a.SQL)
	for _, r := range a.Place {
		texts = append(texts, r.templates()...)
	}
	return texts
}

// usesInOrders reports whether a statement or a request of an order uses the fields that vary sets.
func (a App) usesInOrders(vary func(a *Addresses, word string)) bool {
	return slices.ContainsFunc(a.orderTemplates(), func(text string) bool { return templateDependsOn(text, SavedNamesIn(text), vary) })
}

// savedNamePattern matches the use of a saved value in a template.
var savedNamePattern = lazyregexp.New(`\.Saved\.(\w+)`)

// SavedNamesIn returns the names of the saved values that a template uses.
func SavedNamesIn(text string) (names []string) {
	for _, groups := range savedNamePattern.FindAllStringSubmatch(text, -1) {
		names = append(names, groups[1])
	}
	return names
}
