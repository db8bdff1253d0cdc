package manifest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// OrderFinder finds the order that a value from a database column or from an event's field refers to. It is safe
// for concurrent use.
type OrderFinder struct {
	tokenByWord map[string]string // the words are the tokens and their numbers
	// wordLengths lists the different lengths of the words. A search then costs the same for any number of orders.
	wordLengths []int
	tokenByUUID map[string]string // each UUID is written as 32 hex digits
	tokenByName sync.Map
}

// NewOrderFinder returns a finder for the orders with the given tokens. A token is an order's name, such as o1.
func NewOrderFinder(tokens []string) *OrderFinder {
	f := &OrderFinder{tokenByWord: map[string]string{}, tokenByUUID: map[string]string{}}
	for _, token := range tokens {
		if token == "" {
			continue
		}
		for _, word := range []string{Number(token), token} {
			if f.tokenByWord[word] = token; !slices.Contains(f.wordLengths, len(word)) {
				f.wordLengths = append(f.wordLengths, len(word))
			}
		}
		f.tokenByUUID[normalizeUUID(UUID(token))] = token
	}
	return f
}

// AddName lets a whole value refer to an order. It reports whether that is new.
func (f *OrderFinder) AddName(name, token string) bool {
	before, _ := f.tokenByName.Swap(name, token)
	return before != token
}

// AmbiguousError means that one value refers to several orders.
type AmbiguousError struct {
	// Value is the ambiguous value, shortened if it is long. Tokens holds the names of the orders that the value
	// refers to.
	Value  string
	Tokens []string
}

func (e *AmbiguousError) Error() string {
	return fmt.Sprintf("%q names the orders %s: write a query whose column names one", e.Value, strings.Join(e.Tokens, ", "))
}

// uuidPattern matches a UUID with or without dashes.
var uuidPattern = regexp.MustCompile(`(?i)[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}`)

func normalizeUUID(uuid string) string { return strings.ToLower(strings.ReplaceAll(uuid, "-", "")) }

// Find returns the token of the order that a value refers to. The value may be the token itself, its [Number]
// or its [UUID]. A UUID may be in upper or lower case, with or without dashes. The value may also be a longer text
// that contains one of them as a whole word. Find returns "" if the value refers to no order, and an
// [AmbiguousError] if it refers to several.
func (f *OrderFinder) Find(value string) (string, error) {
	if token := f.tokenByWord[value]; token != "" {
		return token, nil
	}
	named, _ := f.tokenByName.Load(value)
	if token, isKnown := named.(string); isKnown {
		return token, nil
	}
	var found []string
	// Remove all UUIDs before searching for tokens, because a token such as "ab12" could match a part of a UUID
	// between two dashes.
	rest := removeWholeWordMatches(ShortenPadding(value), uuidPattern, func(uuid string) {
		if token, ours := f.tokenByUUID[normalizeUUID(uuid)]; ours {
			found = append(found, token)
		}
	})
	for from := range len(rest) {
		for _, length := range f.wordLengths {
			if to := from + length; to <= len(rest) && isWholeWord(rest, from, to) && f.tokenByWord[rest[from:to]] != "" {
				found = append(found, f.tokenByWord[rest[from:to]])
			}
		}
	}
	slices.Sort(found)
	switch found = slices.Compact(found); len(found) {
	case 0:
		return "", nil
	case 1:
		return found[0], nil
	}
	const maxLength = 80
	return "", &AmbiguousError{Value: value[:min(len(value), maxLength)], Tokens: found}
}

// removeWholeWordMatches calls visit for each match of the pattern that is a whole word. It returns the text with
// a space in place of each such match.
func removeWholeWordMatches(text string, pattern *regexp.Regexp, visit func(string)) string {
	var b strings.Builder
	end := 0
	for _, at := range pattern.FindAllStringIndex(text, -1) {
		if !isWholeWord(text, at[0], at[1]) {
			continue
		}
		visit(text[at[0]:at[1]])
		b.WriteString(text[end:at[0]] + " ")
		end = at[1]
	}
	b.WriteString(text[end:])
	return b.String()
}

// isWholeWord reports whether text[from:to] has no letter or digit directly before or after it. A non-ASCII byte
// counts as a letter.
func isWholeWord(text string, from, to int) bool {
	inWord := func(b byte) bool {
		return b >= '0' && b <= '9' || b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b >= 0x80
	}
	return (from == 0 || !inWord(text[from-1])) && (to == len(text) || !inWord(text[to]))
}
