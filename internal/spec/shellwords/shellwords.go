// Package shellwords writes words so that a POSIX shell reads them back unchanged.
package shellwords

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var plainWordPattern = lazyregexp.New(`^[\w./+:@%,-]+$`)

// Join returns the words as a command line. Only those that need quotes get them.
func Join(words ...string) string { return JoinFunc(words, plainWordPattern.MatchString) }

// JoinFunc is like [Join], but the caller says which words need no quotes.
func JoinFunc(words []string, isPlain func(string) bool) string {
	written := make([]string, len(words))
	for i, word := range words {
		if written[i] = word; !isPlain(word) {
			written[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(written, " ")
}
