package survey

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
)

// The account exists only in a trial's database. Its password meets the usual rules.
const userName, userMail, password = "outboxtest", "outboxtest@example.com", "Not-a-secret-1!"

var (
	registrationPattern = regexp.MustCompile(`(?i)/(regist\w+|sign[-_]?up|users?|accounts?)(/create)?/?$`)
	loginPattern        = lazyregexp.New(`(?i)(log[-_]?in|sign[-_]?in|tokens?|sessions?|authenticate|/auth|jwt/create)/?$`)
	// sessionPattern matches a route that could lock the other requests out.
	sessionPattern = lazyregexp.New(`(?i)log[-_]?out|sign[-_]?out|password|refresh|revoke|shutdown|reset`)
)

// account is the user for whom the requests are sent.
type account struct {
	registration, login *openapi.Route
	isRegistered        bool
	// promotion is the statement that follows the registration, or "".
	promotion string
	// calls supply the values of the headers.
	calls   []*call
	headers map[string]string
}

// logIn finds the headers for all later requests. A login that the user has given comes first.
func (s *survey) logIn() {
	a := &s.account
	if a.headers = map[string]string{}; s.Document.KeyHeader != "" && s.APIKey != "" {
		a.headers[s.Document.KeyHeader] = s.APIKey
	}
	for _, answer := range slices.Backward(s.Logins) {
		if s.takeCredentials(&call{Reply: Reply{Message: answer.Message}}) {
			return
		}
	}
	for _, r := range s.routesWithPassword(registrationPattern) {
		if a.registration = r; s.ensure(callKey{r, 0}).hasWorked() {
			a.isRegistered, a.calls = true, []*call{s.ensure(callKey{r, 0})}
			break
		}
	}
	for _, r := range s.loginRoutes() {
		a.login = r
		if c := s.ensure(callKey{r, 0}); c.hasWorked() && s.takeCredentials(c) {
			a.calls = append(a.calls, c)
			return
		}
	}
	if a.isRegistered && !s.takeCredentials(a.calls[0]) && s.Document.HasBasicLogin {
		a.headers["Authorization"] = "Basic " + base64.StdEncoding.EncodeToString([]byte(userName+":"+password))
	}
}

// promoteIfForbidden gives the account more rights if the service has asked for them, and no order has worked without them.
// Usually only an administrator can create the products, and no route makes the first one. It forgets the refused calls.
func (s *survey) promoteIfForbidden() bool {
	a, isForbidden := &s.account, false
	for key, c := range s.callByKey {
		if s.hasOwnEvent(c) {
			return false
		}
		isLockedOut := key.route == a.login && !c.hasWorked()
		isForbidden = isForbidden || c.Status == http.StatusForbidden || isLockedOut
	}
	if !isForbidden || !a.isRegistered {
		return false
	}
	if a.promotion = s.Promote(userMail, userName); a.promotion == "" {
		return false
	}
	maps.DeleteFunc(s.callByKey, func(key callKey, c *call) bool { return !c.hasWorked() || key.route == a.login }) // a token may hold the role
	s.logIn()
	return true
}

func (s *survey) routesWithPassword(pattern *regexp.Regexp) []*openapi.Route {
	return slices.DeleteFunc(slices.Clone(s.Document.Routes), func(r *openapi.Route) bool {
		if r.Method != http.MethodPost || !pattern.MatchString(r.Path) {
			return true
		}
		return !strings.Contains(letters(r.Request("", openapi.Choice{Fill: func(openapi.Slot) string { return "" }}).Body), "pass")
	})
}

func (s *survey) loginRoutes() []*openapi.Route {
	return slices.DeleteFunc(slices.Clone(s.Document.Routes), func(r *openapi.Route) bool {
		isNamed := r.Path == s.Document.TokenPath || loginPattern.MatchString(r.Path)
		return r.Method != http.MethodPost || !isNamed || sessionPattern.MatchString(r.Path)
	})
}

// credential returns the account's value for a slot of the registration or the login, or "". Without a registration, the examples
// may name a user that the schema has seeded.
func (s *survey) credential(key callKey, slot openapi.Slot, style openapi.Style) string {
	isLogin := key.route == s.account.login && s.account.isRegistered
	switch name := letters(slot.Name); {
	case key.route != s.account.registration && !isLogin:
	case strings.Contains(name, "pass"):
		return password
	case key.nth > 0:
	case strings.Contains(name, "mail"):
		return userMail
	case !slices.Contains([]string{"username", "login", "identifier", "user"}, name):
	case style == openapi.OnlyRequired: // OAuth's form calls a mail address username too
		return userMail
	default:
		return userName
	}
	return ""
}

// takeCredentials sets a header from an answer's token or cookie, and reports whether it has one.
func (s *survey) takeCredentials(c *call) bool {
	for _, name := range []string{"access_token", "access", "token", "jwt", "api_key", "cookie"} {
		_, field, isFound := request.SavedValue(name, []request.Answer{{Message: c.Message}})
		if isProse := field.Rule == "body" && strings.Count(field.Value, ".") != 2; !isFound || isProse {
			continue
		}
		switch value := s.save(c, name, field); {
		case name == "cookie":
			s.account.headers["Cookie"] = value
		case name == "api_key" && s.Document.KeyHeader != "":
			s.account.headers[s.Document.KeyHeader] = value
		default:
			s.account.headers["Authorization"] = cmp.Or(s.Document.TokenPrefix, "Bearer") + " " + value
		}
		return true
	}
	return false
}

// whyNotLoggedIn returns the earlier refusal that explains a missing login, as the end of a sentence, or "".
func (s *survey) whyNotLoggedIn(refused *call) string {
	lacksLogin := refused.Status == http.StatusUnauthorized || refused.Status == http.StatusForbidden
	for _, r := range []*openapi.Route{s.account.registration, s.account.login} {
		if c := s.callByKey[callKey{r, 0}]; c != nil && !c.hasWorked() && lacksLogin {
			return ", after it had " + c.Refusal
		}
	}
	return ""
}
