package httpfile

import (
	"cmp"
	"net/http"
	"regexp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// block is the text of one request, with its variables not yet replaced.
type block struct {
	line                 int
	name, method, target string
	headers              [][2]string
	body                 []string
	// expressionByVariable has what the script that handles the response stores.
	expressionByVariable map[string]string
}

// definition is a line such as @host = localhost.
type definition struct {
	line        int
	name, value string
}

var (
	separator      = regexp.MustCompile(`(?m)^[ \t]*###.*`)
	script         = regexp.MustCompile(`(?ms)^[ \t]*[<>]\s*\{%.*?(%\}|\z)`)
	storedValue    = lazyregexp.New(`(?m)client\.global\.set\(\s*["']([^"']+)["']\s*,\s*([^;\n]*)\)`)
	nameLine       = lazyregexp.New(`^(?:#+|//)\s*@name[\s=]+(\S+)`)
	definitionLine = lazyregexp.New(`^@([^\s=]+)\s*=\s*(.*)$`)
	requestLine    = lazyregexp.New(`^(?:([A-Z]{3,}|(?i:get|post|put|patch|delete|curl))\s+(.+)|((?:https?://|/|\{\{).*))$`)
	httpVersion    = lazyregexp.New(`(^|\s+)HTTP/[\d.]+( \(.*\))?$`)
	headerLine     = lazyregexp.New(`^([\w.-]+)\s*:\s*(.*)$`)
	commentLine    = lazyregexp.New(`^\s*(#|//)`)
	// responseLine matches a handler in a file, a file for the response, and a link to an earlier response.
	responseLine = lazyregexp.New(`^(>>!?|<>) |^> .*\.js$`)
)

// split finds the requests and the definitions.
func (r *reader) split(text string) {
	line := 1
	for _, section := range separator.Split(text, -1) {
		c := &call{block: block{expressionByVariable: map[string]string{}}}
		lines := strings.Split(script.ReplaceAllStringFunc(section, c.takeScript), "\n")
		if r.readBlock(&c.block, lines, line); c.line > 0 {
			r.calls = append(r.calls, c)
		}
		line += len(lines) - 1
	}
}

// takeScript notes what a script stores, and returns as many empty lines.
func (b *block) takeScript(text string) string {
	if strings.HasPrefix(strings.TrimSpace(text), ">") {
		for _, stored := range storedValue.FindAllStringSubmatch(text, -1) {
			b.expressionByVariable[stored[1]] = strings.TrimSpace(stored[2])
		}
	}
	return strings.Repeat("\n", strings.Count(text, "\n"))
}

func (r *reader) readBlock(b *block, lines []string, firstLine int) {
	for i, whole := range lines {
		text := strings.TrimSpace(whole)
		name, defined := nameLine.FindStringSubmatch(text), definitionLine.FindStringSubmatch(text)
		switch {
		case name != nil:
			b.name = name[1]
		case defined != nil:
			r.definitions = append(r.definitions, definition{firstLine + i, defined[1], defined[2]})
		case commentLine.MatchString(text), responseLine.MatchString(text):
		case b.line > 0:
			b.addLine(whole)
		default: // people also write prose before a request
			if parts := requestLine.FindStringSubmatch(text); parts != nil {
				b.line, b.method, b.target = firstLine+i, strings.ToUpper(cmp.Or(parts[1], "GET")), httpVersion.ReplaceAllString(parts[2]+parts[3], "")
			}
		}
	}
}

var continuedTarget = lazyregexp.New(`^\s*[?&]|^\s+(/|HTTP/|[\w.-]+=)`)

// addLine takes a line after the request line. The body begins at the first line that is no header, even without an empty one.
func (b *block) addLine(whole string) {
	text := strings.TrimSpace(whole)
	switch header := headerLine.FindStringSubmatch(text); {
	case b.body == nil && header != nil:
		b.headers = append(b.headers, [2]string{http.CanonicalHeaderKey(header[1]), header[2]})
	case len(b.body)+len(b.headers) == 0 && len(b.target) <= maxTextBytes && continuedTarget.MatchString(whole):
		b.target += httpVersion.ReplaceAllString(text, "")
	default:
		b.body = append(b.body, whole)
	}
}
