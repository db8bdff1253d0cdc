package har

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

const (
	seemsSanitized = "The file has no cookie and no Authorization header, as in a sanitized export."
	exportWhole    = "If the service refuses the requests, export the HAR file with sensitive data."
)

var (
	credentialHeader = lazyregexp.New(`(?i)^(authorization|cookie|set-cookie)$`)
	redactedValue    = lazyregexp.New(`(?i)redacted|obfuscated|\*{3}|^$`)
	accessTokenName  = lazyregexp.New(`(?i)^((access|auth|bearer|jwt|id)_?)?token$|^(jwt|access)$`)
)

func isRedacted(h pair) bool {
	return credentialHeader.MatchString(h.Name) && redactedValue.MatchString(h.Value)
}

func (c *call) sendsCredentials() bool {
	return len(c.cookies()) > 0 || c.request.Headers["Authorization"] != ""
}

func (c *call) isFromChromium() bool {
	return slices.ContainsFunc(c.Request.Headers, func(h pair) bool { return strings.EqualFold(h.Name, "Sec-Ch-Ua") })
}

func (c *call) isLogin() bool {
	return !c.isRead() && request.HasLoginPath(c.request) && request.SendsPassword(c.request)
}

// restoreCredentials repairs a file from which the browser has removed the credentials, as Chrome does by default.
// The requests after a login then send what clients usually do: the login's token, or else its cookie.
func (f *flows) restoreCredentials() {
	if slices.ContainsFunc(f.calls, (*call).sendsCredentials) || slices.ContainsFunc(f.credentialSuppliers, (*call).isLogin) {
		return
	}
	login := -1
	for i, c := range f.calls {
		if c.isLogin() {
			login = i
		} else if c.isKept && login >= 0 {
			f.note("%s So the requests send the login's %s. %s", seemsSanitized, f.addCredential(c, login), exportWhole)
		}
	}
	if login < 0 && (f.hasLogin || slices.ContainsFunc(f.calls, (*call).isFromChromium)) {
		f.note("%s %s", seemsSanitized, exportWhole)
	}
}

// addCredential lets a call use the login with that index, and returns what it sends.
func (f *flows) addCredential(c *call, login int) string {
	for _, field := range fieldsOf(f.calls[login].answer()) {
		if accessTokenName.MatchString(field.Name) {
			c.request.Headers["Authorization"] = "Bearer {{.Saved." + f.save(source{field, login}, c, true) + "}}"
			return "token"
		}
	}
	c.request.Headers["Cookie"] = "{{.Saved.COOKIE}}"
	return "cookie"
}
