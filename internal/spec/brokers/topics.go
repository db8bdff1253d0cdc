package brokers

import (
	"path"
	"slices"
	"strings"
)

// MatchesName reports whether a name is in the list, or matches a pattern in it. In a pattern, * stands for any text.
func MatchesName(patterns []string, name string) bool {
	// The name of an exchange may have the other characters that path.Match treats specially.
	escape := strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`, "/", "\x00")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if !strings.Contains(pattern, "*") {
			return pattern == name
		}
		matches, err := path.Match(escape.Replace(pattern), strings.ReplaceAll(name, "/", "\x00"))
		return err == nil && matches
	})
}

// GeneratedPrefix begins the names that a trial gives to its topics, queues and streams. The next trial has other names.
const GeneratedPrefix = "outboxtest_"
