package hints

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

const (
	portTemplate = "{{.Port}}"
	standIn      = "not-a-secret-only-for-outboxtest"
	secretName   = `(?i)secret|pass|pwd|token|key|credential|salt|pepper|private|auth$`
	// aboutSecretName matches a name that has such a word, and whose value is no secret.
	aboutSecretName = `(?i)(routing|binding|partition).?key|serializer$|[_.-](ttl|expir[a-z]*(_in|_time)?|lifetime|timeout|ms|seconds|minutes|hours|days|length|rounds|algorithm|header|prefix|issuer|audience|realm|topic|queue|url|uri|host|port|path|file)$`
	// plainValue matches words, small numbers and bare addresses.
	plainValue = `^([a-z._/*,-]*|[A-Z_]*\d{0,3}|True|False|[\d.]{1,7}[a-z]{0,2}|[a-z._-]+v\d|(\w+://)?[\w.-]*:\d+[a-z/]*\d?)$`
)

// PublicValue returns the template for the setting's value. A secret is replaced, because the manifest will be committed.
func (s Setting) PublicValue() string { return escapeExceptPort(s.withoutSecrets(patterns{})) }

// IsPlain reports whether neither the name nor the form of the value shows a secret.
func (s Setting) IsPlain() bool {
	s.isPrivate = false
	return s.withoutSecrets(patterns{}) == s.Value
}

// HasRedisLogin reports whether the setting has a password, which a trial's Redis would refuse.
func (s Setting) HasRedisLogin() bool { return redisLoginPattern.MatchString(s.Name + "=" + s.Value) }

var redisLoginPattern = regexp.MustCompile(`(?i)^\w*(REDIS|VALKEY)_PASS\w*=.|=rediss?://.*@`)

func escapeExceptPort(text string) string {
	return strings.ReplaceAll(manifest.Escape(text), manifest.Escape(portTemplate), portTemplate)
}

func (s Setting) withoutSecrets(p patterns) string {
	value := s.Value
	replace := func(pattern, by string) { value = p.compiled(pattern).ReplaceAllString(value, by) }
	switch {
	case p.matches(`^(?i:true|false)$`, value):
	case p.matches(`(?i)(REDIS|VALKEY)_PASS`, s.Name): // a trial's Redis would refuse a password
		return ""
	case p.matches(secretName, s.Name) && !p.matches(aboutSecretName, s.Name), s.isPrivate && !strings.Contains(value, "://"):
		return p.standInFor(s.Name, value)
	case strings.Contains(value, "@tcp("):
		replace(`^((?:mysql://)?[^:@]*):.*@tcp\(`, "${1}:outboxtest@tcp(")
	case p.matches(`^[\w:]*postgres[\w+]*://[^:/@]`, value): // the role may have settings
		replace(`://([^:/@]+)(?::[^?]*|:[^/]*)?@`, "://${1}:outboxtest@")
	case p.matches(`^rediss?://`, value):
		replace(`://.*@`, "://")
	default:
		replace(`://[^/]*@`, "://outboxtest:outboxtest@")                                         // a broker's user may be a token
		if s.isPrivate || p.matches(`(?i)hook`, s.Name) && strings.HasPrefix(value, "https://") { // the path of a webhook is its key
			replace(`(://[^/?]*)[/?].*`, "${1}/")
		}
	}
	replace(`(?i)(password|pwd|secret|token|key|\bsig)=("[^"]*"|'[^']*'|[^&; ]*)`, "$1=outboxtest")
	return value
}

// standInFor keeps the length and the encoding of a key, which a service checks when it starts. An example that is still to fill
// in shows neither. A key for signing or encrypting then gets Base64, which serves as plain text too.
func (p patterns) standInFor(name, secret string) string {
	fill := func(text string, length int) string { return strings.Repeat(text, length/len(text)+1)[:length] }
	decoded, err := base64.StdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(secret))
	const usualKeySize = 32
	isToFillIn := p.matches(`(?i)^$|^<|generate|base64|openssl|fernet`, secret) && p.matches(`(?i)jwt|crypt|fernet|sign`, name)
	switch {
	case isToFillIn && strings.Contains(secret, "hex"):
		return fill("0123456789abcdef", 2*usualKeySize)
	case isToFillIn && p.matches(`(?i)jwt`, name): // HS512 needs this much
		return base64.StdEncoding.EncodeToString([]byte(fill(standIn, 2*usualKeySize)))
	case isToFillIn:
		return base64.StdEncoding.EncodeToString([]byte(fill(standIn, usualKeySize)))
	case len(secret) < len(standIn):
		return standIn
	case p.matches(`^[0-9a-fA-F]+$`, secret):
		return fill("0123456789abcdef", len(secret))
	case err == nil:
		return base64.StdEncoding.EncodeToString([]byte(fill(standIn, len(decoded))))
	}
	return fill(standIn, len(secret))
}

// notePrivateValues notes the values that may be secret under any name: those that are in a file of variables, and not in its example.
func (r *reader) notePrivateValues(file string) {
	if r.originOf(file).IsExample {
		return
	}
	example := r.text(r.exampleOf(file))
	for _, s := range r.dotenvSettings(file) {
		mayBeSecret := !r.matches(plainValue, s.Value) || r.matches(`(?i)(secret|token|api_?key)$`, s.Name)
		isKnown := strings.Contains(example, s.Value) || slices.Contains(r.privateValues, s.Value)
		if mayBeSecret && len(s.Value) > 5 && !isKnown {
			r.privateValues = append(r.privateValues, s.Value)
		}
	}
}

func (r *reader) hasPrivateValue(text string) bool {
	return slices.ContainsFunc(r.privateValues, func(value string) bool { return strings.Contains(text, value) })
}
