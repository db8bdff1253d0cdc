package har

import (
	"net/url"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

var (
	secretName    = lazyregexp.New(`(?i)auth|token|session|secret|[cx]srf|api.?key`)
	forgeryToken  = lazyregexp.New(`(?i)[cx]srf|authenticity|verification.?token`)
	loginToken    = lazyregexp.New(`(?i)^(authorization|(x-)?([a-z]+-)?(access|auth|session|id).?token|x-token|x-session(-id)?)$`)
	sessionCookie = lazyregexp.New(`(?i)sess|sid$|auth|token|jwt`)
)

// isCredential reports whether a value seems to tell the service who is calling.
func isCredential(v request.Value) bool {
	return v.IsInHeader && secretName.MatchString(v.Name) || !v.IsInPath && (loginToken.MatchString(v.Name) || forgeryToken.MatchString(v.Name))
}

// replaceCredential returns the template for a value that no answer supplies, or "" if the value stays. Unless the user's
// setup logs in, a token stays: it may be in the owner's dump, or signed with their key.
func (f *flows) replaceCredential(c *call, v request.Value) (template string) {
	switch isToken := loginToken.MatchString(v.Name) && !strings.HasPrefix(c.request.Headers[v.Name], "Basic "); {
	case !isCredential(v):
	case f.hasLogin && forgeryToken.MatchString(v.Name): // it belongs to another session
		return "none"
	case f.hasLogin && isToken:
		return savedTemplate("TOKEN", v)
	default:
		f.noteKept(v.Name)
	}
	return ""
}

func (f *flows) noteKept(name string) {
	f.note("No answer supplies %s, so it is kept as it was sent, in the private file. If it expires, record the login too.", name)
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
		case f.hasLogin:
			if sessionCookie.MatchString(cookie.Name) && !c.isLikeLogin() {
				templates = append(templates, "{{.Saved.COOKIE}}")
			}
		case f.mayHoldSession(cookie, c) && !f.isStale(cookie, index):
			templates = append(templates, manifest.Escape(cookie.Name+"="+cookie.Value))
			f.noteKept("the cookie " + cookie.Name)
		}
	}
	if len(templates) > 0 {
		c.request.Headers["Cookie"] = strings.Join(slices.Compact(templates), "; ")
	}
}

// mayHoldSession goes by the cookie's name, or by its length if nothing else says who is calling.
func (f *flows) mayHoldSession(cookie pair, c *call) bool {
	const minSessionLength = 20
	if sessionCookie.MatchString(cookie.Name) || forgeryToken.MatchString(cookie.Name) {
		return true
	}
	return len(cookie.Value) >= minSessionLength && c.request.Headers["Authorization"] == "" && !slices.ContainsFunc(f.calls, (*call).isLogin)
}

// isStale reports whether a browser still had the cookie from an earlier visit: the answer replaces it on the way to a login.
func (f *flows) isStale(cookie pair, index int) bool {
	c := f.calls[index]
	isReplaced := slices.ContainsFunc(c.answer().Header["Set-Cookie"], func(line string) bool { return strings.HasPrefix(line, cookie.Name+"=") })
	// A value from an earlier answer, such as the token of the login form, may be bound to the old cookie.
	return isReplaced && len(c.needs) == 0 && slices.ContainsFunc(f.calls[index:], (*call).isLogin)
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
