package request

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var savedTemplate = lazyregexp.New(`\{\{\.Saved\.(\w+)\}\}`)

// AsCurl returns a command that [Parse] reads as the HTTP request. The saved values become variables.
func AsCurl(r manifest.Request, port int) string {
	quote := func(text string) string {
		return `"` + savedTemplate.ReplaceAllString(strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(text), "$${$1}") + `"`
	}
	method, path, _ := strings.Cut(r.HTTP, " ")
	words := []string{"curl", "-X", method, quote(fmt.Sprint("localhost:", port, path))}
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		if name != "Host" {
			words = append(words, "-H", quote(name+": "+r.Headers[name]))
		}
	}
	if r.Body != "" {
		words = append(words, "-d", quote(r.Body))
	}
	return strings.Join(words, " ")
}
