package httpfile

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

var (
	// pastedID matches an id from an earlier database, or a place for one such as {id}.
	pastedID     = lazyregexp.New(`^(\d[\w-]*|[\w-]{2,}\d[\w-]*|[^v]\d[\w-]*|\{[\w-]+\}|:\w+|<[\w-]+>|[A-Z_]*ID[A-Z_]*)$`)
	idField      = lazyregexp.New(`(?i)^(.+?)_?ids?$`)
	plural       = lazyregexp.New(`(ies|y|es|e|s)$`)
	creatingVerb = lazyregexp.New(`(?i)/(create|add|new|place)/?$`)
	tokenName    = lazyregexp.New(`(?i)token|jwt`)
)

func (c *call) path() string {
	_, target, _ := strings.Cut(c.request.HTTP, " ")
	path, _, _ := strings.Cut(target, "?")
	return strings.TrimSuffix(path, "/")
}

// stem returns what the singular and the plural of a word share.
func stem(word string) string {
	return plural.ReplaceAllString(strings.ToLower(notInName.ReplaceAllString(word, "")), "")
}

// collection returns the stem of what the call seems to create, or "".
func (c *call) collection() string {
	if !strings.HasPrefix(c.request.HTTP, "POST ") || c.isLogin {
		return ""
	}
	path := creatingVerb.ReplaceAllString(c.path(), "")
	return stem(path[strings.LastIndexByte(path, '/')+1:])
}

// replaceStaleIDs lets the call use the id of what another call creates. A pasted id means nothing in a new database.
func (r *reader) replaceStaleIDs(c *call) {
	const maxIDs = 20 // each is compared with all calls
	var fields []request.Field
	values := slices.DeleteFunc(request.Values(c.request), func(v request.Value) bool { return subjectOf(v) == "" })
	for _, v := range values[:min(len(values), maxIDs)] {
		if creator := r.creatorOf(c, v); creator != nil {
			c.needs = append(c.needs, creator)
			fields = append(fields, v.Becoming("{{.Saved."+savedName(strings.TrimSuffix(subjectOf(v), "s"))+"_id}}"))
		}
	}
	c.request = request.WithFresh(c.request, fields...)
}

// subjectOf returns the word for the thing that a value identifies, or "".
func subjectOf(v request.Value) string {
	switch field := idField.FindStringSubmatch(v.Name); {
	case !pastedID.MatchString(v.Text):
	case v.IsInPath:
		return v.Name
	case field != nil:
		return field[1]
	}
	return ""
}

// creatorOf returns the call whose answer has the id that a value stands for, or nil if the client has chosen the id.
func (r *reader) creatorOf(c *call, v request.Value) *call {
	subject := stem(subjectOf(v))
	if subject == "" || subject == c.collection() && !v.IsInPath {
		return nil
	}
	// The later examples for a route often show what the service refuses.
	i := slices.IndexFunc(r.calls, func(other *call) bool { return other != c && other.collection() == subject })
	if i < 0 || r.calls[i].port() != c.port() || r.calls[i].chooses(v.Text, subject) {
		return nil
	}
	return r.calls[i]
}

// chooses reports whether the call itself gives that id to what it creates.
func (c *call) chooses(id, subject string) bool {
	return slices.ContainsFunc(request.Values(c.request), func(sent request.Value) bool {
		if sent.Text != id || sent.IsInPath {
			return false
		}
		if other := subjectOf(sent); other != "" && !strings.EqualFold(sent.Name, "uuid") {
			return stem(other) == subject
		}
		return request.IsIDName(sent.Name) || strings.Trim(id, "0123456789") != ""
	})
}

// replaceCredentials lets the call use a new login in place of a pasted token or cookie.
func (r *reader) replaceCredentials(c *call) {
	if c.isLogin {
		return
	}
	// As in [reader.creatorOf], the first example is the one that works.
	login := slices.IndexFunc(r.calls, func(other *call) bool { return other.isLogin })
	headers := c.request.Headers
	scheme, _, _ := strings.Cut(headers["Authorization"], " ")
	for _, h := range [][2]string{{"Authorization", scheme + " {{.Saved.TOKEN}}"}, {"Cookie", "{{.Saved.COOKIE}}"}} {
		name, value := h[0], headers[h[0]]
		switch isToken := name == "Cookie" || strings.EqualFold(scheme, "Bearer") || tokenName.MatchString(scheme); {
		case value == "" || slices.ContainsFunc(manifest.SavedNamesIn(value), c.hasRuleFor(r)):
		case isToken && (login >= 0 || r.hasLogin):
			headers[name] = h[1]
		case isUselessWebToken(value) || strings.Contains(value, "{{"):
			delete(headers, name)
			r.note("No login supplies the header %s, so it is left out. If the service needs it, give the login with --setup.", name)
		}
	}
	if login < 0 {
		return
	}
	if c.line > r.calls[login].line && r.reliesOnCookieJar(r.calls[login]) {
		headers["Cookie"] = "{{.Saved.COOKIE}}"
	}
	if slices.ContainsFunc(request.SavedNames(c.request), func(name string) bool {
		return !c.hasRuleFor(r)(name) && (name == "COOKIE" || tokenName.MatchString(name))
	}) {
		c.needs = append(c.needs, r.calls[login])
	}
}

// hasRuleFor returns a function that reports whether a call that is not left out saves a value for this one.
func (c *call) hasRuleFor(r *reader) func(name string) bool {
	return func(name string) bool {
		return slices.ContainsFunc(c.needs, func(supplier *call) bool {
			return supplier.request.Save[name] != "" && slices.Contains(r.calls, supplier)
		})
	}
}

// reliesOnCookieJar reports whether nothing in the file uses the login. Both editors send its cookie by themselves.
func (r *reader) reliesOnCookieJar(login *call) bool {
	return len(login.request.Save)+len(login.expressionByVariable) == 0 && !slices.ContainsFunc(r.calls, func(c *call) bool {
		return slices.ContainsFunc(c.headers, func(h [2]string) bool { return h[0] == "Authorization" || tokenName.MatchString(h[0]) })
	})
}
