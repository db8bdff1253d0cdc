package request

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var passwordName = lazyregexp.New(`(?i)passw|passphrase|^pwd?$|client_?secret`)

// SendsPassword reports whether a field of the request is named like a password.
func SendsPassword(r manifest.Request) bool {
	return slices.ContainsFunc(Fields(r), func(f Field) bool { return passwordName.MatchString(f.Name[strings.LastIndexAny(f.Name, " .")+1:]) })
}

// HasLoginPath reports whether the request's path ends as that of a login does, and not as that of a registration.
func HasLoginPath(r manifest.Request) bool {
	return matches(`(?i)^[^?]*/(log[_-]?in|sign[_-]?in|sessions?|auth|authenticate|(access[_-])?tokens?)/?(\?|$)`, r.HTTP)
}

var graphQLQuery = lazyregexp.New(`"query"\s*:\s*"(?:\s|\\[nt])*(?:query\b|\{)`)

// IsWrite reports whether an HTTP request may change something.
func IsWrite(method, body string) bool {
	return slices.Contains([]string{"POST", "PUT", "PATCH", "DELETE"}, method) && !graphQLQuery.MatchString(body)
}
