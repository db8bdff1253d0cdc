package har

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

var (
	secretName    = regexp.MustCompile(`(?i)auth|token|session|secret|[cx]srf|api.?key`)
	forgeryToken  = regexp.MustCompile(`(?i)[cx]srf|authenticity|verification.?token`)
	loginToken    = regexp.MustCompile(`(?i)^(authorization|(x-)?([a-z]+-)?(access|auth|session|id).?token|x-token|x-session(-id)?)$`)
	sessionCookie = regexp.MustCompile(`(?i)sess|sid$|auth|token|jwt`)
)

// isCredential reports whether a value seems to tell the service who is calling.
func isCredential(v request.Value) bool {
	return v.IsInHeader && secretName.MatchString(v.Name) || !v.IsInPath && (loginToken.MatchString(v.Name) || forgeryToken.MatchString(v.Name))
}

// replaceCredential returns the template for a value that no answer supplies, or "" if the value stays. A given
// login replaces a recorded token. Any other credential stays, because the owner's settings or data may know it.
func (f *flows) replaceCredential(c *call, v request.Value) (template string) {
	switch isToken := loginToken.MatchString(v.Name) && !strings.HasPrefix(c.request.Headers[v.Name], "Basic "); {
	case !isCredential(v):
	case forgeryToken.MatchString(v.Name) && !v.IsInHeader:
		return "none"
	case forgeryToken.MatchString(v.Name): // the whole header is left out
	case isToken && f.hasLogin:
		return savedTemplate("TOKEN", v)
	}
	return ""
}

// cookies returns the cookies that the request sent.
func (e entry) cookies() (cookies []pair) {
	for _, h := range e.Request.Headers {
		for cookie := range strings.SplitSeq(h.Value, ";") {
			if name, value, ok := strings.Cut(strings.TrimSpace(cookie), "="); ok && strings.EqualFold(h.Name, "Cookie") {
				cookies = append(cookies, pair{name, value})
			}
		}
	}
	if cookies == nil {
		return e.Request.Cookies
	}
	return cookies
}

// addCookies gives a call those of its cookies that the service has set, and a session that is older than the recording.
func (f *flows) addCookies(index int) {
	c := f.calls[index]
	var templates []string
	for _, cookie := range c.cookies() {
		from, isSet := f.setterOf(cookie, index)
		switch {
		case isSet:
			templates = append(templates, manifest.Escape(cookie.Name)+"={{.Saved."+f.save(from, c, true)+"}}")
		case !sessionCookie.MatchString(cookie.Name) || c.isLikeLogin():
		case f.hasLogin:
			templates = append(templates, "{{.Saved.COOKIE}}")
		case !slices.ContainsFunc(f.calls, (*call).isLikeLogin) && !slices.ContainsFunc(request.Values(c.request), isCredential):
			templates = append(templates, manifest.Escape(cookie.Name+"="+cookie.Value))
		default:
			f.note("No answer sets the cookie %s, so it is left out. If the service needs it, record the login too, or give it with --setup.", cookie.Name)
		}
	}
	if len(templates) > 0 {
		c.request.Headers["Cookie"] = strings.Join(slices.Compact(templates), "; ")
	}
}

// setterOf returns the answer that has set a cookie. Some services renew the cookie in every answer. The login's value
// stays valid then, and unlike the latest value it does not tie one operation to another.
func (f *flows) setterOf(cookie pair, index int) (_ source, isSet bool) {
	from, isSet := first(f.sourcesByValue[cookie.Value], func(s source) bool { return s.index < index && s.Rule == cookieRule(cookie.Name) })
	if !isSet {
		return from, false
	}
	if setter := f.calls[from.index]; !setter.isLikeLogin() || setter.isRead() {
		if i := slices.IndexFunc(setter.cookies(), func(sent pair) bool { return sent.Name == cookie.Name }); i >= 0 {
			if earlier, ok := f.setterOf(setter.cookies()[i], from.index); ok {
				return earlier, true
			}
		}
	}
	return from, true
}

// templateFromCookie returns the template for a token that the page's script has copied from a cookie, or "".
// Such a script decodes the cookie first.
func (f *flows) templateFromCookie(v request.Value, index int) string {
	if !forgeryToken.MatchString(v.Name) {
		return ""
	}
	for _, cookie := range f.calls[index].cookies() {
		if plain, err := url.PathUnescape(cookie.Value); err != nil || plain != v.Text {
			continue
		}
		from, isSet := f.setterOf(cookie, index)
		if !isSet {
			continue
		}
		name := f.save(from, f.calls[index], true)
		if v.IsEscaped && v.Text != cookie.Value {
			return "{{.Saved." + name + "}}"
		}
		if v.IsEscaped {
			return savedTemplate(name, v)
		}
		return "{{urldecode .Saved." + name + "}}" // the next token may have an escape, even if this one has none
	}
	return ""
}
