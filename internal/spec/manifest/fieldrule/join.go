package fieldrule

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// ruleStartPattern matches the beginning of a rule.
var ruleStartPattern = lazyregexp.New(`^ *(header:|body:|(body|key|subject|topic)( |$))`)

// CompileJoined parses one rule, or several with " + " between them. The value of several rules is their values with
// a "+" between them.
func CompileJoined(text string) (Rule, error) {
	const separator = " + "
	var joined Rule
	for part, rest, hasMore := "", text, true; hasMore; {
		var next string
		next, rest, hasMore = cutOutsideQuotes(rest, separator)
		// In a regular expression, the separator may also mean several spaces.
		if part += next; hasMore && strings.Contains(part, " ~ ") && !ruleStartPattern.MatchString(rest) {
			part += separator
			continue
		}
		rule, err := CompileFirstOf(part)
		if err != nil {
			return Rule{}, err
		}
		joined.parts, part = append(joined.parts, rule), ""
	}
	if len(joined.parts) == 1 {
		return joined.parts[0], nil
	}
	return joined, nil
}

func (r Rule) findJoinedValue(m *Input) (string, error) {
	values := make([]string, len(r.parts))
	for i, part := range r.parts {
		var err error
		if values[i], err = part.FindValue(m); err != nil {
			return "", err
		}
	}
	return strings.Join(values, "+"), nil
}

// CompileFirstOf parses one rule, or several with " or " between them. The first rule that finds a value counts. A regular
// expression may contain that word, so only the last rule can have one.
func CompileFirstOf(text string) (Rule, error) {
	first, rest, hasMore := cutOutsideQuotes(text, " or ")
	if !hasMore || strings.Contains(first, " ~ ") || !ruleStartPattern.MatchString(rest) {
		return Compile(text)
	}
	r, err := Compile(first)
	fallback, fallbackErr := CompileFirstOf(rest)
	r.fallback = &fallback
	return r, cmp.Or(err, fallbackErr)
}

func (r Rule) findFirstValue(m *Input) (string, error) {
	fallback := r.fallback
	r.fallback = nil
	value, err := r.FindValue(m)
	if err == nil {
		return value, nil
	}
	value, fallbackErr := fallback.FindValue(m)
	if fallbackErr != nil {
		return "", fmt.Errorf("%w; %w", err, fallbackErr)
	}
	return value, nil
}
