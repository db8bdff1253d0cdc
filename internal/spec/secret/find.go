// Package secret recognizes passwords and tokens, masks them in what outboxtest writes, and keeps them in a private file.
package secret

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Span is the place of a secret in a text. Name is the field, the header or the variable that has it.
type Span struct {
	Name       string
	Start, End int
}

// Replace returns the text with the result of by in place of each span. Of spans that overlap, the first and longest counts.
func Replace(text string, spans []Span, by func(name, value string) string) string {
	slices.SortStableFunc(spans, func(a, b Span) int { return cmp.Or(a.Start-b.Start, b.End-a.End) })
	var out strings.Builder
	from := 0
	for _, s := range spans {
		if s.Start >= from {
			out.WriteString(text[from:s.Start] + by(s.Name, text[s.Start:s.End]))
			from = s.End
		}
	}
	return out.String() + text[from:]
}

// Each of these patterns has a name as its first group, and the value in one of the others.
var (
	quotedField    = lazyregexp.New(`([\w.-]+)\]?\\?["']?\s*[:=]\s*(?:"((?:[^"\\]|\\.)*)"|\\"([^"\\]*)\\"|'([^']*)')`)
	bareField      = lazyregexp.New(`([\w.-]+?)(?:\]|%5D)?=([^\s"'\\&;]+)`)
	headerLine     = lazyregexp.New(`(?i)([\w-]+): *(?:(?:bearer|basic|token|api-?key) +)?([^\s"'\\{\[,)}$][^\s"'\\,)}]*)`)
	cookieLine     = lazyregexp.New(`(?i)(cookie|\s-b)(?:: *| +["']?)([\w.-]+=[^\s"'\\;]+(?:; *[\w.-]+=[^\s"'\\;]*)*)`)
	bearerToken    = lazyregexp.New(`\b(Bearer) +([^\s"'\\]*[^a-z\s"'\\][^\s"'\\]*)`)
	longFlag       = lazyregexp.New(`--([\w-]+) +(?:"([^"]*)"|'([^']*)'|([^\s"'-]\S*))`)
	curlLogin      = lazyregexp.New(`(?:^|\s)(-u|--user) +["']?[^\s:"']+:([^\s"'/][^\s"']*)`)
	multipartField = lazyregexp.New(`name="([^"]+)"\r\n\r\n([^\r]*)`)
	xmlElement     = lazyregexp.New(`<(?:\w+:)?(\w+)[^<>]*>([^<>]+)</`)
)

var (
	addressLogin  = lazyregexp.New(`://([^\s:/@"']*):([^\s/"']+)@|([\w.-]+):([^\s/"']+)@tcp\(`)
	webToken      = lazyregexp.New(`\beyJ[\w-]+\.[\w-]+\.[\w-]*`)
	selectedToken = lazyregexp.New(`(?i)'([^']+)' +AS +(\w+)`)
	listField     = lazyregexp.New(`([\w.-]+)["']?\s*[:=]\s*\[([^\[\]{}]*)\]`)
	listItem      = lazyregexp.New(`"(?:[^"\\]|\\.)+"|'[^']+'`)
	template      = lazyregexp.New(`\{\{"\{\{"\}\}|\{\{.*?\}\}`)
	variable      = lazyregexp.New(`\x00|^\$[A-Z_][A-Z\d_]*$|\$\{\w+|^\$\(`)
	scheme        = lazyregexp.New(`^[A-Za-z-]+ +`)
	loginArgument = lazyregexp.New(`^[A-Za-z][\w.@-]*:[^/\s]{6,}$`)
	cookieValue   = lazyregexp.New(`([\w.-]+)=([^\s;]+)`)
	urlWord       = lazyregexp.New(`(?:://([\w-]+)@|://[^/\s]*|[/=]([\w%:+-]+))`)
)

// escapedBraces is how a template writes two opening braces.
const escapedBraces = `{{"{{"}}`

// Unescape returns the value that a span of a template stands for.
func Unescape(value string) string { return strings.ReplaceAll(value, escapedBraces, "{{") }

// withoutTemplates keeps all positions, and has zero bytes for each template.
func withoutTemplates(text string) string {
	return template.ReplaceAllStringFunc(text, func(t string) string {
		if t == escapedBraces {
			return strings.Repeat("!", len(t))
		}
		return strings.Repeat("\x00", len(t))
	})
}

// InText finds the secrets in a URL, a body or a command. A variable or a template is none.
func InText(text string) (spans []Span) {
	text = withoutTemplates(text)
	for _, pattern := range []*lazyregexp.Regexp{cookieLine, quotedField, bareField, headerLine, bearerToken, longFlag, curlLogin, multipartField, xmlElement} {
		spans = append(spans, namedSecrets(pattern, text, 0, maxNesting)...)
	}
	for _, at := range addressLogin.FindAllStringSubmatchIndex(text, -1) {
		user, s := text[max(at[2], at[6]):max(at[3], at[7])], Span{"password", max(at[4], at[8]), max(at[5], at[9])}
		if text[s.Start:s.End] != user { // guest:guest hides nothing
			spans = append(spans, s)
		}
	}
	for _, at := range selectedToken.FindAllStringSubmatchIndex(text, -1) {
		if name := text[at[4]:at[5]]; isSecretField(name, text[at[2]:at[3]]) {
			spans = append(spans, Span{name, at[2], at[3]})
		}
	}
	for _, at := range webToken.FindAllStringIndex(text, -1) {
		spans = append(spans, Span{"token", at[0], at[1]})
	}
	return onlyLiterals(text, slices.Concat(spans, inLists(text), inAddresses(text)))
}

func inLists(text string) (spans []Span) {
	for _, at := range listField.FindAllStringSubmatchIndex(text, -1) {
		for _, item := range listItem.FindAllStringIndex(text[at[4]:at[5]], -1) {
			if s := (Span{text[at[2]:at[3]], at[4] + item[0] + 1, at[4] + item[1] - 1}); isSecretField(s.Name, text[s.Start:s.End]) {
				spans = append(spans, s)
			}
		}
	}
	return spans
}

// maxNesting is how deep a field may be inside the values of others, as an argument of GraphQL is inside JSON.
const maxNesting = 3

func namedSecrets(pattern *lazyregexp.Regexp, text string, offset, depth int) (spans []Span) {
	for _, at := range pattern.FindAllStringSubmatchIndex(text, -1) {
		group := 4 + slices.IndexFunc(at[4:], func(i int) bool { return i >= 0 })
		name, start, end := fieldName(text[at[2]:at[3]]), at[group], at[group+1]
		if isSecretField(name, text[start:end]) {
			spans = append(spans, Span{name, offset + start, offset + end})
		} else if depth > 0 {
			spans = append(spans, namedSecrets(pattern, text[start:end], offset+start, depth-1)...)
		}
	}
	return spans
}

func fieldName(written string) string {
	switch strings.TrimSpace(written) {
	case "-u", "--user":
		return "password"
	case "-b":
		return "cookie"
	case "Bearer":
		return "token"
	}
	return strings.TrimPrefix(written, "5B") // the rest of an escaped bracket, as in user%5Bpassword%5D
}

func onlyLiterals(text string, spans []Span) []Span {
	return slices.DeleteFunc(spans, func(s Span) bool {
		return variable.MatchString(text[s.Start:s.End]) || isPlaceholder(text[s.Start:s.End])
	})
}

// InArgument finds the secrets in a word of a command, which may be the value of the flag before it.
func InArgument(before, word string) []Span {
	isCookie, isLogin := before == "-b" && strings.Contains(word, "="), before == "-u" && loginArgument.MatchString(word)
	if isCookie || isLogin { // as curl takes them
		return onlyLiterals(withoutTemplates(word), []Span{{"login", 0, len(word)}})
	}
	if strings.HasPrefix(before, "--") && !strings.HasPrefix(word, "-") && !strings.Contains(before, "=") {
		if isSecretField(before, word) {
			return onlyLiterals(withoutTemplates(word), []Span{{before, 0, len(word)}})
		}
	}
	return InText(word)
}

// InHeader finds the secrets in the value of a request's header.
func InHeader(name, value string) (spans []Span) {
	text := withoutTemplates(value)
	switch {
	case strings.EqualFold(name, "Cookie") && text != value:
		for _, at := range cookieValue.FindAllStringSubmatchIndex(text, -1) {
			spans = append(spans, Span{text[at[2]:at[3]], at[4], at[5]})
		}
	case classOf(name) >= maybeSecret:
		spans = []Span{{name, len(scheme.FindString(text)), len(text)}}
	default:
		return InText(value)
	}
	return onlyLiterals(text, spans)
}

// InSetting finds the secrets in the value of an environment variable.
func InSetting(name, value string) []Span {
	text, spans := withoutTemplates(value), InText(value)
	if strings.Contains(text, "://") { // the path of a webhook is its key
		for _, at := range urlWord.FindAllStringSubmatchIndex(text, -1) {
			if start, end := max(at[2], at[4]), max(at[3], at[5]); start >= 0 && looksRandom(text[start:end]) {
				spans = slices.Insert(spans, 0, Span{name, start, end}) // the variable has the best name
			}
		}
	} else if isSecretSetting(name, text) {
		spans = slices.Insert(spans, 0, Span{name, 0, len(text)})
	}
	return onlyLiterals(text, spans)
}
