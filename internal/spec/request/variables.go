package request

import (
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var (
	expansion = regexp.MustCompile(`[\\$]\$|\B\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\}|\$\((?:uuidgen[^()]*|date \+%s[%\dN]*)\)`)
	// quoting matches a shell's escaped character or quoted text. Its group is set for single quotes.
	quoting = lazyregexp.New(`(?s)\\.|"(?:[^"\\]|\\.)*"|(\$'(?:[^'\\]|\\.)*'|'[^']*')`)
)

// replaceVariables puts templates in place of a shell's variables. It leaves a name that the text defines itself: a
// script's variable, a parameter of GraphQL, or a JSON key such as "$type".
//
// Browsers and Postman put plain text in single quotes, and people also write variables there. So a name in single quotes
// counts only if an earlier answer could have its value. The second result lists those names.
func replaceVariables(text string, hasEarlierAnswers bool) (_ string, quotedNames []string) {
	var quotes [][]int
	if !requestLine.MatchString(text) {
		quotes = quoting.FindAllStringSubmatchIndex(text, -1)
	}
	var result strings.Builder
	from := 0
	for _, at := range expansion.FindAllStringIndex(text, -1) {
		found := text[at[0]:at[1]]
		isQuoted := slices.ContainsFunc(quotes, func(q []int) bool { return q[2] < at[0] && at[0] < q[3] })
		isAddress := strings.HasSuffix(text[:at[0]], " '") && strings.HasPrefix(text[at[1]:], "/") // as in '$BASE_URL/orders'
		switch name := strings.Trim(found, `\${}`); {
		case strings.HasPrefix(name, "(uuidgen"):
			found = uuidTemplate
		case strings.HasPrefix(name, "(date") || name == "RANDOM":
			found = numberTemplate
		case matches(`^(|HOME|PATH|PWD)$`, name) || matches(`(^|; *)`+name+`=|\$`+name+`(: |":|:[A-Z\[])`, text):
		case name == manifest.EnvPort:
			found = "{{.Port}}"
		case !isQuoted || isAddress:
			found = "{{.Saved." + name + "}}"
		case hasEarlierAnswers:
			found, quotedNames = "{{.Saved."+name+"}}", append(quotedNames, name)
		}
		result.WriteString(text[from:at[0]] + found)
		from = at[1]
	}
	return result.String() + text[from:], quotedNames
}
