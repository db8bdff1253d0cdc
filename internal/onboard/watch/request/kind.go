package request

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var (
	digit          = lazyregexp.New(`\d`)
	idInPath       = lazyregexp.New(`/(\d|[^v/?][^/?]*\d|\{\{)`)
	orderIDName    = lazyregexp.New(`(?i)^(order_?)?id$`)
	transitionName = lazyregexp.New(`(?i)(status|state|stage|action|command|transition|event|decision|operation)(e?s|_?(id|code|type|name))?$|^(op|to|type|value)$`)
	passwordName   = lazyregexp.New(`(?i)passw|passphrase|^pwd?$|client_?secret`)
)

// Kind returns what two HTTP requests have in common if they do the same to different orders.
func Kind(r manifest.Request) string {
	method, _, _ := strings.Cut(r.HTTP, " ")
	path, _, _ := strings.Cut(r.HTTP, "?")
	words, values := []string{method, OperationName(r, nil)}, Values(r)
	isTransitionRoute := transitionName.MatchString(path[strings.LastIndexByte(path, '/')+1:])
	// A new order's state may be a part of its address, and makes no other kind.
	isChange := method != "POST" || idInPath.MatchString(path) || slices.ContainsFunc(values, func(v Value) bool { return orderIDName.MatchString(v.Name) })
	for _, v := range values {
		switch {
		case v.IsInHeader, v.IsInPath && digit.MatchString(v.Text):
		case v.IsInPath:
			words = append(words, v.Text)
		case (isChange || isTransitionRoute) && v.choosesTransition():
			words = append(words, v.Name+"="+v.Text)
		default:
			words = append(words, v.Name)
		}
	}
	if isTransitionRoute && !strings.ContainsAny(r.Body, ":=") { // the whole body is the new status
		words = append(words, r.Body)
	}
	return strings.Join(words, " ")
}

func (v Value) choosesTransition() bool {
	const maxCodeLength = 3 // a longer number is an id or an amount
	if v.Text == "true" || v.Text == "false" {
		return true
	}
	return transitionName.MatchString(v.Name) && (plainWord.MatchString(v.Text) || len(v.Text) <= maxCodeLength)
}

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
