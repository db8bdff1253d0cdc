package manifest

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// httpMethods returns the methods that a request may use.
func httpMethods() []string {
	return []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
}

var (
	// variableNamePattern matches a name that can follow a dot in a template.
	variableNamePattern = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// headerNamePattern matches a valid HTTP header name (a "token" in RFC 9110, section 5.6.2).
	headerNamePattern = lazyregexp.New("^[!#$%&'*+.^_`|~0-9A-Za-z-]+$")
	// grpcMethodPattern matches the full name of a service, a slash, and the name of a method.
	grpcMethodPattern = lazyregexp.New(`^\w+(\.\w+)*/\w+$`)
)

// checkPlaceOrderRequests checks the requests of place and abort, which may use the values named in savedBefore.
func checkPlaceOrderRequests(a App, savedBefore []string, f *problemList) {
	saved, savedPerCustomer := checkRequests("app.place", a.Place, savedBefore, requestTemplateScope, f)
	last := len(a.Place) - 1
	if a.Place[last].ForCustomer() {
		f.add(f.listElementKey("app.place", last)+".once", "the last request places the order, and every order has one; put this request before it")
	}
	for i, r := range a.Place[:last] {
		if r.ID != "" {
			f.add(f.listElementKey("app.place", i)+".id", "only the answer to the last request names the order; move id there, or write save")
		}
	}
	if !a.NamesOrders() {
		requireOrderNameInRequests("app.place", a.Place, saved, f)
	}
	if a.Abort {
		f.add("app.abort", "an HTTP app needs the request that makes it roll back: {http: POST /orders, body: '...'}; leave it out if there is none")
	}
	if len(a.AbortBy) == 0 {
		return
	}
	saved, _ = checkRequests("app.abort", a.AbortBy, savedPerCustomer, requestTemplateScope, f)
	for i, r := range a.AbortBy {
		if r.Once != "" {
			f.add(f.listElementKey("app.abort", i)+".once", "once belongs in place, whose once-per-customer requests also run before an abort; leave it out here")
		}
		if r.ID != "" {
			f.add(f.listElementKey("app.abort", i)+".id", "an order that is rolled back has no row to name; leave id out here")
		}
	}
	if !a.NamesOrders() {
		requireOrderNameInRequests("app.abort", a.AbortBy, saved, f)
	}
}

// requireOrderNameInRequests checks that at least one request sends the order's name to the service. Without that
// name, the harness cannot find the order's row in the database.
func requireOrderNameInRequests(key string, requests []Request, saved []string, f *problemList) {
	if f.hasProblem(key) {
		return
	}
	sendsOrder := slices.ContainsFunc(requests, func(r Request) bool {
		return !r.ForCustomer() && slices.ContainsFunc(r.templates(), func(text string) bool {
			return templateDependsOn(text, saved, func(a *Addresses, word string) { a.Order = word })
		})
	})
	if !sendsOrder {
		f.add(key, "no request tells the service which order it is; put {{.Order}}, or {{.UUID}} if it wants a UUID, into a field that the order's row stores; "+
			"if there is no such field, say where the answer has the order's id: id: body:$.id")
	}
}

// checkRequests validates a list of requests. The first result lists the names of all saved response values. The
// second result leaves out those that are saved anew for each order. Both include savedBefore.
func checkRequests(list string, requests []Request, savedBefore []string, scopeWith func(saved []string) templateScope, f *problemList) (saved, savedPerCustomer []string) {
	saved, savedPerCustomer = slices.Clone(savedBefore), slices.Clone(savedBefore)
	for i, r := range requests {
		known := scopeWith(saved)
		if r.ForCustomer() {
			known = scopeWith(savedPerCustomer)
		}
		checkRequest(f.listElementKey(list, i), r, known, f)
		names := checkSavedValues(f.listElementKey(list, i), r.Save, f)
		if saved = append(saved, names...); r.ForCustomer() {
			savedPerCustomer = append(savedPerCustomer, names...)
		}
	}
	return saved, savedPerCustomer
}

// checkRequest checks a request of any kind.
func checkRequest(at string, r Request, known templateScope, f *problemList) {
	checkRequestKind(at, r, known, f)
	checkTemplate(f, at+".body", r.Body, known)
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		key := yamlfile.JoinKey(at+".headers", name)
		value := r.Headers[name]
		switch {
		case !headerNamePattern.MatchString(name):
			f.add(key, "%q cannot be a header's name", name)
		case strings.ContainsAny(value, "\r\n\x00"):
			f.add(key, "a header's value cannot have line breaks; write it on one line")
		}
		checkTemplate(f, key, value, known)
	}
	what, lowest, highest := "HTTP status", 200, 599
	switch r.Kind() {
	case RequestGRPC:
		what, lowest, highest = "gRPC code", 0, 16
	case RequestCommand:
		what, lowest, highest = "exit status", 0, 255
	}
	for i, status := range r.Accepted {
		if status < lowest || status > highest {
			f.add(fmt.Sprintf("%s.accepted[%d]", at, i), "%d is not a valid %s; write %d to %d", status, what, lowest, highest)
		}
	}
	if r.Once != "" && r.Once != OncePerCustomer {
		f.add(at+".once", "%q is not a valid value; write %s to send the request only for the first order of each customer, or leave it out", r.Once, OncePerCustomer)
	}
	if _, err := fieldrule.CompileForResponse(r.ID); r.ID != "" && err != nil {
		f.add(at+".id", "%v", err)
	}
	if _, err := compileSuccess(r); err != nil {
		f.add(at+".success", "%v", err)
	}
}

// checkRequestKind checks that the request has one kind, and only the keys of that kind.
func checkRequestKind(at string, r Request, known templateScope, f *problemList) {
	kinds := keysThatAreSet([]manifestKeyPresence{{"http", r.HTTP != ""}, {"grpc", r.GRPC != ""}, {"run", len(r.Run) > 0}})
	switch {
	case len(kinds) > 1:
		f.add(at, "%s are set; keep one of them", strings.Join(kinds, " and "))
	case r.Kind() == RequestGRPC:
		if !grpcMethodPattern.MatchString(r.GRPC) {
			f.add(at+".grpc", "%s is not a method; write the service's full name, a slash and the method: shop.v1.Orders/Create", fieldrule.QuoteTruncated(r.GRPC))
		}
	case r.Kind() == RequestCommand:
		requireNonBlank(f, at+".run[0]", r.Run[0], "the program")
		for i, word := range r.Run {
			checkTemplate(f, fmt.Sprintf("%s.run[%d]", at, i), word, known)
		}
		if len(r.Headers) > 0 {
			f.add(at+".headers", "a command has no headers; put the values into its arguments")
		}
	case f.hasProblem(at+".grpc") || f.hasProblem(at+".run"):
	case requireNonBlank(f, at+".http", r.HTTP, "the method and the path: POST /orders; or write grpc or run instead"):
		checkRequestLine(at+".http", r.HTTP, known, f)
	}
	if r.Proto != "" && r.GRPC == "" {
		f.add(at+".proto", "only a request with grpc needs a .proto file; leave it out")
	}
}

// checkRequestLine checks a line such as "POST /orders".
func checkRequestLine(key, line string, known templateScope, f *problemList) {
	const form = "write the method and the path: POST /orders"
	method, path, hasPath := strings.Cut(line, " ")
	switch {
	case !hasPath && strings.HasPrefix(line, "/"):
		f.add(key, "%s has no method; %s", fieldrule.QuoteTruncated(line), form)
	case !hasPath:
		f.add(key, "%s is not a request; %s", fieldrule.QuoteTruncated(line), form)
	case !slices.Contains(httpMethods(), method):
		f.add(key, "there is no method %q; %s", method, yamlfile.SuggestName(method, httpMethods()))
	case strings.Contains(path, "://"):
		f.add(key, "the harness knows where the app listens; leave out the host: %s /orders", method)
	default:
		if out, ok := checkTemplate(f, key, path, known); ok && (!strings.HasPrefix(path, "{{") && !strings.HasPrefix(out, "/") || hasSpaceOrControlChar(out)) {
			f.add(key, `%s is not a path; begin it with "/", and write %%20 for a space`, fieldrule.QuoteTruncated(path))
		}
	}
}

// checkProtoFilesExist checks the .proto files of the requests, unless a build may still create them.
func checkProtoFilesExist(t Target, dir fs.FS, f *problemList) {
	check := func(list string, i int, r Request) {
		if key := f.listElementKey(list, i) + ".proto"; r.Proto != "" && len(t.Build) == 0 && !f.hasProblem(key) {
			if info, err := fs.Stat(dir, r.Proto); err != nil || info.IsDir() {
				f.add(key, "there is no file %s; paths start at the manifest's folder", r.Proto)
			}
		}
	}
	for i, r := range t.App.Place {
		check("app.place", i, r)
	}
	for i, r := range t.App.AbortBy {
		check("app.abort", i, r)
	}
	for _, name := range t.OperationNames() {
		for i, r := range t.Operations[name].Request {
			check(OperationKey(name)+".request", i, r)
		}
	}
	for i, step := range t.Setup {
		check("setup", i, step.Request)
	}
}
