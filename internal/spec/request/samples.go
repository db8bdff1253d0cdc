package request

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var orderValue = lazyregexp.New(`\B\.(Order|UUID|Number|Customer)\b`)

// WithSamples returns a copy of the request with fixed values in place of an order's, because a route has no order. Each n gives others.
func WithSamples(r manifest.Request, n int) manifest.Request {
	values := map[string]string{
		".Order": fmt.Sprint("sample", n), ".UUID": fmt.Sprintf("5a3b%04d-0000-4000-8000-000000000000", n), ".Number": strconv.Itoa(900_000 + n), ".Customer": "c1",
	}
	all := texts(r)
	for i, text := range all {
		all[i] = anyTemplate.ReplaceAllStringFunc(text, func(template string) string {
			if value, isPlain := values[strings.Trim(template, "{ }")]; isPlain {
				return value
			}
			return orderValue.ReplaceAllStringFunc(template, func(name string) string { return strconv.Quote(values[name]) })
		})
	}
	return withTexts(r, all)
}

// WithRenamed returns a copy of the request that uses another saved value in place of the named one.
func WithRenamed(r manifest.Request, name, other string) manifest.Request {
	all, use := texts(r), regexp.MustCompile(`\.Saved\.`+name+`\b`)
	for i, text := range all {
		all[i] = use.ReplaceAllLiteralString(text, ".Saved."+other)
	}
	return withTexts(r, all)
}

var rowID = lazyregexp.New(`\B\.ID\b`)

// UsesRowID reports whether the request has the template {{.ID}}.
func UsesRowID(r manifest.Request) bool {
	return slices.ContainsFunc(anyTemplate.FindAllString(Text(r), -1), rowID.MatchString)
}

// AsSample is [WithSamples] for a request of an order, which may be sent once for each customer, or name the order by its answer.
func AsSample(r manifest.Request, n int) manifest.Request {
	const savedID = "idOfOrder"
	if r.ID != "" {
		saves := map[string]string{savedID: r.ID}
		maps.Copy(saves, r.Save)
		r.Save = saves
	}
	r.ID, r.Once = "", ""
	all := texts(r)
	for i, text := range all {
		all[i] = anyTemplate.ReplaceAllStringFunc(text, func(template string) string { return rowID.ReplaceAllString(template, ".Saved."+savedID) })
	}
	return WithSamples(withTexts(r, all), n)
}
