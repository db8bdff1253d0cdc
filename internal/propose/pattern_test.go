package propose

import (
	"regexp"
	"testing"
)

// TestMayMatch: a text is passed over only where it lacks a word that no match can do without.
func TestMayMatch(t *testing.T) {
	for _, c := range []struct{ expression, matched, lacking string }{
		{`\bpublish\(\s*`, "js.publish(x)", "js.Publish(x)"},
		{`(?i)create\s+table`, "Create Table", "Create View"},
		{`\.(send|emit)\(`, "a.emit(", "a.emits"},
		{`(?:async )?def (?:do_)*(POST)+`, "def POST", "async def do_GET"},
		{`a(?:bc){0,2}d|xyz`, "ad", "abc xy"},
		{`(?i:rabbit)Template`, "RABBITTemplate", "rabbittemplate"},
	} {
		pattern := regexp.MustCompile(c.expression)
		if !pattern.MatchString(c.matched) || !mayMatch(pattern, c.matched) {
			t.Errorf("%s is not looked for in %q", c.expression, c.matched)
		}
		if mayMatch(pattern, c.lacking) {
			t.Errorf("%s is looked for in %q", c.expression, c.lacking)
		}
	}
}
