package target

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const credentialName = `[\w-]*(?:token|secret|passw|key|credential|session|auth|cookie|signature|jwt)[\w-]*`

// credentialPattern matches a JSON field or a parameter that is named like a credential, a bearer token, the password in a
// URL, and a JSON Web Token. Its groups hold what comes before the secret.
var credentialPattern = lazyregexp.New(`(?i)("` + credentialName + `"\s*:\s*")(?:[^"\\]|\\.)+|(\\"` + credentialName + `\\"\s*:\s*\\")[^"\\]+|(` +
	credentialName + `=|\bbearer )[^\s&"]+|(://[^\s/:"]+:)[^\s/@"]+@|\beyJ[\w-]+\.[\w.-]*`)

// excerptWithoutCredentials is [exchange.excerpt] for the body of a request that may have worked. Such a body can hold a
// new credential, which the harness knows only by its looks, or repeat one of the request.
func (e exchange) excerptWithoutCredentials(body []byte) string {
	const maxSearchedBytes = 20 * maxBodyExcerptBytes // the excerpt drops the indentation
	var sent []string
	for name, template := range e.Headers {
		if value, err := manifest.Expand(template, e.addresses); err == nil && credentialPattern.MatchString(name+"=x") {
			words := strings.Fields(value) // the first may be a scheme, such as Basic
			sent = append(sent, words[max(0, len(words)-1):]...)
		}
	}
	// An idempotency key is no secret, and often is the order's name.
	sent = slices.DeleteFunc(sent, func(value string) bool { return value == e.addresses.Order })
	text := maskSecrets(e.mask(string(body)), sent)
	return e.excerpt([]byte(credentialPattern.ReplaceAllString(text[:min(len(text), maxSearchedBytes)], "$1$2$3$4***")))
}
