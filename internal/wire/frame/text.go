package frame

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxText is the longest server error text in an event, in bytes.
const MaxText = 400

// OneLine makes s one printable line of valid UTF-8, of at most limit bytes.
func OneLine(s string, limit int) string {
	var b strings.Builder
	b.Grow(min(len(s), limit))
	for _, r := range s {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			r = '_'
		}
		if b.Len()+utf8.RuneLen(r) > limit {
			break
		}
		b.WriteRune(r)
	}
	return b.String()
}
