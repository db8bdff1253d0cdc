package manifest

import (
	"crypto/sha256"
	"math/rand/v2"
	"strings"
)

// paddingLetters need no quoting in SQL, JSON or a URL. None of them is a hexadecimal digit, so no part of a padding
// looks like an id.
const paddingLetters = "ghijklmnopqrstuvGHIJKLMNOPQRSTUV"

// Padding returns the text that an order with a padding of so many bytes carries. The letters look random, so that
// compression saves little, and the same order always gets the same text.
func Padding(order string, bytes int) string {
	if bytes <= 0 {
		return ""
	}
	text := make([]byte, bytes)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(order))).Read(text) // it never fails
	for i, b := range text {
		text[i] = paddingLetters[int(b)%len(paddingLetters)]
	}
	return string(text)
}

// ShortenPadding cuts each long padding in a text down to its first letters, which still tell it from the padding of
// another order. Code that searches a text with a regular expression would spend seconds on the rest.
func ShortenPadding(text string) string {
	const keptLetters = 64 // more than any token has
	var short strings.Builder
	copied, run := 0, 0
	for i := range len(text) + 1 {
		if i < len(text) && isPaddingLetter(text[i]) {
			run++
			continue
		}
		if run > keptLetters {
			short.WriteString(text[copied : i-run+keptLetters])
			copied = i
		}
		run = 0
	}
	if copied == 0 {
		return text
	}
	return short.String() + text[copied:]
}

func isPaddingLetter(b byte) bool { return (b|0x20)-'g' <= 'v'-'g' }

// TakesPadding reports whether the app gets an order's padding. An app with stdio always does.
func (a App) TakesPadding() bool {
	return a.Stdio || a.usesInOrders(func(a *Addresses, word string) { a.Padding = word })
}
