package route

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Namer gives the requests of one route the same name, which has no id and no credential. The zero value is ready for use.
type Namer struct{ isKey map[string]bool }

var (
	keyColumnPattern = lazyregexp.New(`(?i)(slug|ref|reference|code|token|key|secret|uid|sku|handle|username)$`)
	// tokenPattern matches a long word that no person has chosen.
	tokenPattern    = lazyregexp.New(`^[\w=.-]{16,}$`)
	wordsPattern    = lazyregexp.New(`^([A-Z]?[a-z]{2,}\d?[-_.]?)+$`)
	formatPattern   = lazyregexp.New(`\.(json|xml|html|js)$`)
	mutationPattern = lazyregexp.New(`"query"\s*:\s*"(?:\s|\\[nt])*mutation\b[^{]*\{(?:\s|\\[nt])*(\w+)`)
)

// AddRows learns the keys of new rows, because a key such as a slug looks like any other part of a path.
func (n *Namer) AddRows(rows []outboxrow.Change) {
	const longestKey = 64
	if n.isKey == nil {
		n.isKey = map[string]bool{}
	}
	for _, row := range rows {
		for _, c := range row.Row {
			isNumbered := len(c.Value) >= minNameLength && len(c.Value) <= longestKey && strings.ContainsAny(c.Value, "0123456789")
			if isNumbered || keyColumnPattern.MatchName(c.Name) && !isNamedAsOutbox(row) {
				n.isKey[c.Value] = true
			}
		}
		for _, key := range keysOf(row) {
			n.isKey[key] = true
		}
	}
}

// NameOf returns the name of the request's route.
func (n *Namer) NameOf(r manifest.Request) string {
	if r.Kind() == manifest.RequestTransaction {
		return r.Name()
	}
	if r.Kind() == manifest.RequestCommand {
		words := []string{path.Base(r.Run[0])}
		for _, word := range r.Run[1:] {
			if !wordsPattern.MatchString(word) { // a flag may have a credential
				break
			}
			words = append(words, word)
		}
		return strings.Join(words, " ")
	}
	address, query, _ := strings.Cut(r.HTTP, "?")
	if isGRPC(r) { // its path has only the names of a service and a method
		return address
	}
	segments := strings.Split(address, "/")
	for i := 1; i < len(segments); i++ {
		if format := formatPattern.FindString(segments[i]); n.isID(strings.TrimSuffix(segments[i], format), i) {
			segments[i] = "{id}" + format
		}
	}
	name := r.GRPC + strings.Join(segments, "/")
	if mutation := mutationPattern.FindStringSubmatch(r.Body); mutation != nil {
		name += " " + mutation[1]
	}
	return strings.TrimSpace(name + " " + cmp.Or(methodOfJSONRPC(r.Body), actionIn(query), actionIn(r.Body)))
}

// actionIn returns the name of a server action in a query or a form, as SvelteKit, Astro and Remix write it, or "". Next.js sends only a
// hash, which changes with each build.
func actionIn(form string) string {
	fields, _ := url.ParseQuery(form) // the other fields may be well-formed
	names := slices.Concat(fields["_action"], fields["intent"])
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if name, isAction := strings.CutPrefix(field, "/"); isAction {
			names = append(names, name)
		}
	}
	if len(names) == 0 || !typeValuePattern.MatchString(names[0]) || looksLikeID(names[0]) {
		return ""
	}
	return names[0]
}

// methodOfJSONRPC returns the method of a request of that protocol, or "".
func methodOfJSONRPC(body string) string {
	var call struct{ JSONRPC, Method string }
	if json.Unmarshal([]byte(body), &call) != nil || call.JSONRPC == "" || !typeValuePattern.MatchString(call.Method) {
		return ""
	}
	return call.Method
}

func (n *Namer) isID(segment string, position int) bool {
	plain, _ := url.PathUnescape(segment) // a broken escape is no key
	isKey := n.isKey[plain] && plain != "" && position > 1
	isToken := tokenPattern.MatchString(segment) && !wordsPattern.MatchString(segment) || strings.Contains(segment, "{{")
	return isKey || isToken || looksLikeID(segment)
}
