package secret

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// This file finds the credentials in the path and in the query of an address. A key and an id may have the same form, so the
// words before the value decide.

var (
	queryField  = lazyregexp.New(`[?&]([\w.-]+)=([^\s"'\\&;#]+)`)
	addressPath = lazyregexp.New(`(?:\b(?:GET|POST|PUT|PATCH|DELETE) |https?://[^/\s]+|localhost(?::\d+)?)(/[^\s"'\\?#]*)`)
	// guardedSegment matches a part of a path after which the address itself is the permission.
	guardedSegment = lazyregexp.New(`(?i)(^|[_-])((web)?hook|callback|ping|push|ingest|trigger|(api)?key|token|secret|auth|invite|reset|verify|confirm|unsubscribe)s?$`)
	longHexNumber  = lazyregexp.New(`(?i)[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{16}`)
)

func inAddresses(text string) (spans []Span) {
	for _, at := range queryField.FindAllStringSubmatchIndex(text, -1) {
		if name := text[at[2]:at[3]]; isSecretParameter(name, text[at[4]:at[5]]) {
			spans = append(spans, Span{name, at[4], at[5]})
		}
	}
	for _, at := range addressPath.FindAllStringSubmatchIndex(text, -1) {
		spans = append(spans, inPath(text[at[2]:at[3]], at[2])...)
	}
	return spans
}

func isSecretParameter(name, value string) bool {
	if name == "code" { // OAuth and Azure Functions use this name, and so does a coupon
		return isOpaque(value)
	}
	isNoName := isOpaque(value) || isDistinctive(value) && !identifier.MatchString(value)
	return classOf(name) == maybeSecret && isNoName
}

func inPath(path string, offset int) (spans []Span) {
	isGuarded := false
	for segment := range strings.SplitSeq(path, "/") {
		if isGuarded && isOpaque(segment) || isLongToken(segment) {
			spans = append(spans, Span{"path_key", offset, offset + len(segment)})
		}
		isGuarded = isGuarded || guardedSegment.MatchString(segment)
		offset += len(segment) + len("/")
	}
	return spans
}

func isOpaque(value string) bool { return looksRandom(value) || longHexNumber.MatchString(value) }

// isLongToken is false for the usual ids, which are short or have letters of only one case.
func isLongToken(value string) bool {
	const minLength = 32
	return len(value) >= minLength && hasBothCases(value) && looksRandom(value)
}
