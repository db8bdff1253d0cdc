package survey

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAReferenceThatCannotBeFollowedIsNamed(t *testing.T) {
	const document = `  /orders: {post: {requestBody: {content: {application/json: {schema: {$ref: '%s'}}}}}}
Order: {properties: {note: {type: string}}}
Circle: {$ref: '#/Circle'}
`
	for ref, want := range map[string]bool{"#/Order": false, "#/Ordre": true, "#/Circle": true, "parts.yaml#/Order": true} {
		for _, accepts := range []bool{true, false} {
			p := surveyPaths(t, fmt.Sprintf(document, ref), func(manifest.Request) bool { return accepts })
			text := p.Refusal
			if accepts {
				text = strings.Join(p.Warnings, " ")
			}
			if strings.Contains(text, "$ref") != want || strings.Contains(text, ref) != want {
				t.Errorf("with %s the plan says %q", ref, text)
			}
		}
	}
}
