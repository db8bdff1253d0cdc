package propose

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"sync"
)

// pattern is a regular expression that is compiled when it is first asked for. Nearly
// two hundred of them would otherwise be compiled at every start of the command, which
// is also every role of a built-in target in every trial.
type pattern func() *regexp.Regexp

// lazily returns the pattern of an expression, which has to be a valid one.
func lazily(expression string) pattern {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

// longText is the length, in bytes, from which [mayMatch] saves more time than it takes.
const longText = 2 << 10

// mayMatch is false where a text lacks the words that every match of an expression has. Most
// patterns are for another language or client, and package regexp would try them at every byte.
func mayMatch(expression *regexp.Regexp, text string) bool {
	lower := sync.OnceValue(func() string { return strings.ToLower(text) })
	var may func(*syntax.Regexp) bool
	may = func(r *syntax.Regexp) bool {
		switch r.Op {
		case syntax.OpLiteral:
			if r.Flags&syntax.FoldCase != 0 {
				return strings.Contains(lower(), strings.ToLower(string(r.Rune)))
			}
			return strings.Contains(text, string(r.Rune))
		case syntax.OpAlternate:
			return slices.ContainsFunc(r.Sub, may)
		case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
			return !slices.ContainsFunc(r.Sub, func(sub *syntax.Regexp) bool { return !may(sub) })
		}
		return true
	}
	parsed, err := syntax.Parse(expression.String(), syntax.Perl)
	return err != nil || may(parsed)
}
