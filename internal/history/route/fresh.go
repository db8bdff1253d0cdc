package route

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file puts templates in place of the values that a service accepts only once. Only the service knows which values it accepts
// instead, so there are several proposals.

// FreshRequests returns the likeliest first: all unique values with a prefix, all in their old shape, and then each alone, because a
// unique index may also cover a value such as a currency.
func (r *Route) FreshRequests(l Lesson) (requests []manifest.Request) {
	const maxSingles = 3
	add := func(renew func(string) string, values ...string) {
		fresh := withFreshValues(r.Request, values, renew)
		isKnown := func(known manifest.Request) bool { return textOf(known) == textOf(fresh) }
		if !slices.ContainsFunc(requests, isKnown) {
			requests = append(requests, fresh)
		}
	}
	withFreshKey := textOf(withFreshValues(r.Request, nil, withPrefix))
	values := lists.Keep(uniqueValuesOf(l), func(value string) bool {
		return textOf(withFreshValues(r.Request, []string{value}, withPrefix)) != withFreshKey
	})
	if !isGRPC(r.Request) { // its message holds the length of each text
		add(withPrefix, lists.Keep(values, func(value string) bool { return !isNumber(value) })...)
	}
	add(withSameShape, values...)
	slices.SortStableFunc(values, func(a, b string) int { return len(b) - len(a) })
	for _, value := range values[:min(len(values), maxSingles)] {
		add(withSameShape, value)
	}
	return requests
}

// uniqueValuesOf returns the new values in unique indexes, and the new references.
func uniqueValuesOf(l Lesson) (values []string) {
	isOld := map[string]bool{}
	for _, row := range l.EarlierRows {
		for _, key := range keysAndReferencesOf(row) {
			isOld[key] = true
		}
	}
	for _, w := range lists.Keep(writesOf(l), func(w write) bool { return w.Adds() }) {
		values = appendAllNew(values, lists.Keep(keysAndReferencesOf(w.Change), func(key string) bool { return !isOld[key] }))
	}
	return values
}

func textOf(r manifest.Request) string { return r.HTTP + r.Body + strings.Join(r.Run, " ") }

func isGRPC(r manifest.Request) bool {
	return grpcwire.IsCall(http.Header{"Content-Type": {r.Headers["Content-Type"]}})
}

// withFreshValues also renews the request's key.
func withFreshValues(r manifest.Request, values []string, renew func(string) string) manifest.Request {
	key := KeyOf(r)
	if key.Value != "" {
		values = lists.AppendNew(slices.Clip(values), key.Value)
	}
	var inBody []string
	segments := strings.Split(r.HTTP, "/")
	for _, value := range values {
		inBody = append(inBody, replacementsOf(value, renew(value), isGRPC(r))...)
		if at := slices.Index(segments, value); at > 1 {
			segments[at] = renew(value)
		}
	}
	r.HTTP, r.Body, r.Headers = strings.Join(segments, "/"), strings.NewReplacer(inBody...).Replace(r.Body), maps.Clone(r.Headers)
	r.Run = slices.Clone(r.Run)
	for i, word := range r.Run {
		if slices.Contains(values, word) {
			r.Run[i] = renew(word)
		}
	}
	for name, value := range r.Headers {
		// Some services take the id of a trace for a key.
		if strings.EqualFold(key.Rule, "header:"+name) || footprint.NamesIdempotencyKey(name) || strings.HasSuffix(strings.ToLower(name), "request-id") {
			r.Headers[name] = renew(value)
		}
	}
	return r
}

// replacementsOf returns pairs for a [strings.Replacer].
func replacementsOf(value, fresh string, isProtobuf bool) []string {
	const longestWithShortLength = 127
	if length := string([]byte{byte(len(value))}); isProtobuf && len(value) <= longestWithShortLength {
		return []string{length + value, length + fresh}
	}
	inForm := fresh
	if strings.HasPrefix(fresh, "{{fresh") {
		inForm = strings.TrimSuffix(fresh, "}}") + " | urlquery}}"
	} else if prefix, hasValue := strings.CutSuffix(fresh, value); hasValue {
		inForm = prefix + url.QueryEscape(value)
	}
	pairs := []string{`"` + value + `"`, `"` + fresh + `"`, "=" + url.QueryEscape(value), "=" + inForm}
	if isNumber(value) {
		for _, around := range [][2]string{{":", ","}, {":", "}"}, {": ", ","}, {": ", "}"}} {
			pairs = append(pairs, around[0]+value+around[1], around[0]+fresh+around[1])
		}
	}
	return pairs
}

var uuidPattern = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)

func withPrefix(value string) string { return unlessUUID(value, "{{.Order}}"+value) }

func withSameShape(value string) string {
	return unlessUUID(value, fmt.Sprintf("{{fresh .Order %q}}", value))
}

func unlessUUID(value, fresh string) string {
	if uuidPattern.MatchString(value) {
		return "{{.UUID}}"
	}
	return fresh
}
