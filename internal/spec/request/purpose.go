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

// FirstWriteAfterLogin skips the reads and logins with which a list begins, and a registration before a login. If nothing
// else follows, it returns that registration, or 0.
func FirstWriteAfterLogin(list []manifest.Request) (index int) {
	isFound := false
	for i, r := range list {
		switch method, _, _ := strings.Cut(r.HTTP, " "); {
		case !IsWrite(method, r.Body):
			continue
		case HasLoginPath(r), SendsPassword(r) && suppliesHeader(r, list[i+1:]):
			isFound = false
			continue
		case !isFound:
			index, isFound = i, true
		}
		if !SendsPassword(r) && !matches(`(?i)/(register|sign[_-]?up)\b`, r.HTTP) {
			break
		}
	}
	return index
}

func suppliesHeader(r manifest.Request, later []manifest.Request) bool {
	return slices.ContainsFunc(later, func(other manifest.Request) bool {
		return slices.ContainsFunc(SavedNames(manifest.Request{Headers: other.Headers}), func(name string) bool { return r.Save[name] != "" })
	})
}
