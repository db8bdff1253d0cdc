package survey

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// flow finds the values of one request in the answers to others.
type flow struct {
	*survey
	call *call
	// namesByProvider holds the slots that a route has filled. The two accounts of a transfer must differ.
	namesByProvider map[*openapi.Route][]string
}

var (
	referencePattern = lazyregexp.New(`^(.*?)(uuid|id|sku|code|number|slug|ref|reference)s?$`)
	notLetterPattern = lazyregexp.New(`[^a-z]`)
	parameterPattern = lazyregexp.New(`\{[^{}]*\}`)
	verbPattern      = lazyregexp.New(`(?i)/(create|new|add|open|list|all)?/?$`)
	pluralPattern    = lazyregexp.New(`(ies|es|s|e|y)$`)
	personPattern    = lazyregexp.New(`(user|customer|buyer|owner|author)$`)
)

func letters(name string) string { return notLetterPattern.ReplaceAllString(strings.ToLower(name), "") }

// stem returns the same word for a singular and its plural.
func stem(name string) string { return pluralPattern.ReplaceAllString(letters(name), "") }

// collectionOf returns the path without the names of its parameters, and without a last word such as create.
func collectionOf(path string) string {
	return verbPattern.ReplaceAllString(parameterPattern.ReplaceAllString(path, "{}"), "")
}

// collection holds a route's [collectionOf], and the stem of its last word. Each slot is compared with those of all routes.
type collection struct{ path, word string }

func collectionsOf(routes []*openapi.Route) map[*openapi.Route]collection {
	collections := map[*openapi.Route]collection{}
	for _, r := range routes {
		collections[r] = collection{collectionOf(r.Path), stem(path.Base(collectionOf(r.Path)))}
	}
	return collections
}

// valueFor returns the template for a slot that refers to something which another route creates or lists, or "".
func (f flow) valueFor(slot openapi.Slot) string {
	match := referencePattern.FindStringSubmatch(letters(slot.Name))
	if match == nil && !slot.IsInPath {
		return ""
	}
	match = append(match, "", "", letters(slot.Name))
	thing, kind := stem(cmp.Or(match[1], path.Base(slot.Parent))), match[2]
	if kind == "sku" {
		thing = "product"
	}
	for _, provider := range f.providersOf(slot, thing) {
		if !slices.Contains(f.namesByProvider[provider], slot.Name) {
			f.namesByProvider[provider] = append(f.namesByProvider[provider], slot.Name)
		}
		nth := slices.Index(f.namesByProvider[provider], slot.Name)
		source := f.ensure(callKey{provider, nth})
		if !source.hasWorked() {
			continue
		}
		if field, isFound := source.findID(letters(slot.Name), kind, nth); isFound {
			f.call.needs = append(f.call.needs, source)
			return f.save(source, cmp.Or(letters(path.Base(collectionOf(provider.Path))), "new")+"_"+kind, field)
		}
	}
	return ""
}

// providersOf returns the routes that may create the thing, and then those that may list it. The schema may have seeded some.
func (f flow) providersOf(slot openapi.Slot, thing string) (routes []*openapi.Route) {
	if f.account.registration != nil && personPattern.MatchString(thing) && !slices.ContainsFunc(f.Document.Routes, func(r *openapi.Route) bool {
		return thing != "user" && stem(path.Base(r.Path)) == thing
	}) {
		routes = append(routes, f.account.registration)
	}
	parent, own := collectionOf(slot.Parent), f.collections[f.call.route].path
	for _, method := range []string{http.MethodPost, http.MethodGet} {
		for _, r := range f.Document.Routes {
			c := f.collections[r]
			isNamed, isParent := c.word != "" && strings.HasSuffix(thing, c.word), slot.IsInPath && c.path == parent
			if isOther := r.Method == method && c.path != own; isOther && (isNamed || isParent) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// findID returns the field of an answer that identifies what the call has created, or the nth element of what it has listed.
func (c *call) findID(name, kind string, nth int) (_ fieldrule.Field, isFound bool) {
	own := stem(path.Base(collectionOf(c.route.Path)))
	fields := slices.DeleteFunc(fieldrule.List(c.Message), func(f fieldrule.Field) bool {
		subject, isOfKind := strings.CutSuffix(letters(f.Name), kind)
		isID := letters(f.Name) == name || isOfKind && slices.Contains([]string{"", "uu", own}, stem(subject))
		isChosen := c.route.Writes() || strings.Contains(f.Rule, fmt.Sprintf("[%d]", nth))
		return !isID || !isChosen || !strings.HasPrefix(f.Rule, "body:")
	})
	if i := slices.IndexFunc(fields, func(f fieldrule.Field) bool { return letters(f.Name) == name }); i >= 0 && name != kind {
		return fields[i], true
	}
	if len(fields) > 0 {
		return slices.MinFunc(fields, func(a, b fieldrule.Field) int { return strings.Count(a.Rule, ".") - strings.Count(b.Rule, ".") }), true
	}
	for _, rule := range []string{"header:Location ~ ([^/]+)$", `body ~ ^"?([0-9a-fA-F-]+)"?\s*$`} {
		if value := request.Find(rule, c.Message); value != "" {
			return fieldrule.Field{Rule: rule, Value: value}, true
		}
	}
	return fieldrule.Field{}, false
}
