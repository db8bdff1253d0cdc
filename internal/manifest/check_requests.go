package manifest

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// httpMethods returns the methods that a request may use.
func httpMethods() []string {
	return []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
}

var (
	// variableNamePattern matches a name that can follow a dot in a template.
	variableNamePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// headerNamePattern matches a valid HTTP header name (a "token" in RFC 9110, section 5.6.2).
	headerNamePattern = regexp.MustCompile("^[!#$%&'*+.^_`|~0-9A-Za-z-]+$")
)

func checkPlaceOrderRequests(a App, savedBySetup []string, f *problemList) {
	saved, savedPerCustomer := checkRequests("app.place", a.Place, savedBySetup, f)
	if last := len(a.Place) - 1; a.Place[last].ForCustomer() {
		f.add(f.listElementKey("app.place", last)+".once", "the last request places the order, and every order has one; put this request before it")
	}
	requireOrderNameInRequests("app.place", a.Place, saved, f)
	if a.Abort {
		f.add("app.abort", "an HTTP app needs the request that makes it roll back: {http: POST /orders, body: '...'}; leave it out if there is none")
	}
	if len(a.AbortBy) == 0 {
		return
	}
	saved, _ = checkRequests("app.abort", a.AbortBy, savedPerCustomer, f)
	for i, r := range a.AbortBy {
		if r.Once != "" {
			f.add(f.listElementKey("app.abort", i)+".once", "once belongs in place, whose once-per-customer requests also run before an abort; leave it out here")
		}
	}
	requireOrderNameInRequests("app.abort", a.AbortBy, saved, f)
}

// requireOrderNameInRequests checks that at least one HTTP request sends the order's name to the service. Without that
// name, the harness cannot find the order's row in the database.
func requireOrderNameInRequests(key string, requests []Request, saved []string, f *problemList) {
	if f.hasProblem(key) {
		return
	}
	sendsOrder := slices.ContainsFunc(requests, func(r Request) bool {
		texts := append(slices.Collect(maps.Values(r.Headers)), r.HTTP, r.Body)
		return !r.ForCustomer() && slices.ContainsFunc(texts, func(text string) bool {
			return templateDependsOn(text, saved, func(a *Addresses, word string) { a.Order = word })
		})
	})
	if !sendsOrder {
		f.add(key, "no request tells the service which order it is; put {{.Order}}, or {{.UUID}} if it wants a UUID, into a field that the order's row stores")
	}
}

// checkRequests validates a list of HTTP requests. The first result lists the names of all saved response values,
// including those in savedBefore. The second result omits the names that are saved anew for each order.
func checkRequests(list string, requests []Request, savedBefore []string, f *problemList) (saved, savedPerCustomer []string) {
	saved, savedPerCustomer = slices.Clone(savedBefore), slices.Clone(savedBefore)
	for i, r := range requests {
		at := f.listElementKey(list, i)
		known := requestTemplateScope(saved)
		if r.ForCustomer() {
			known = requestTemplateScope(savedPerCustomer)
		}
		checkRequest(at, r, known, f)
		names := checkSavedValues(at, r.Save, f)
		saved = append(saved, names...)
		if r.ForCustomer() {
			savedPerCustomer = append(savedPerCustomer, names...)
		}
	}
	return saved, savedPerCustomer
}

func checkRequest(at string, r Request, known templateScope, f *problemList) {
	if requireNonBlank(f, at+".http", r.HTTP, "the method and the path: POST /orders") {
		checkRequestLine(at+".http", r.HTTP, known, f)
	}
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
	for i, status := range r.Accepted {
		if status < 200 || status > 599 {
			f.add(fmt.Sprintf("%s.accepted[%d]", at, i), "%d is not a valid HTTP status; write 200 to 599", status)
		}
	}
	if r.Once != "" && r.Once != oncePerCustomer {
		f.add(at+".once", "%q is not a valid value; write %s to send the request only for the first order of each customer, or leave it out", r.Once, oncePerCustomer)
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
