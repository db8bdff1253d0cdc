package hints

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

const (
	portTemplate = "{{.Port}}"
	// secretName is wider than the names of package secret. A needless stand-in rarely does harm, but a needless mask garbles a report.
	secretName = `(?i)secret|pass|pwd|token|key|credential|salt|pepper|private|auth$`
	// aboutSecretName matches a name that has such a word, and whose value is no secret.
	aboutSecretName = `(?i)(routing|binding|partition).?key|serializer$|[_.-](ttl|expir[a-z]*(_in|_time)?|lifetime|timeout|ms|seconds|minutes|hours|days|length|rounds|algorithm|header|prefix|issuer|audience|realm|topic|queue|url|uri|host|port|path|file)$`
	// credentialName matches the names that need a long enough stand-in, whatever their example is.
	credentialName = `(?i)secret|passw|pass$|pwd|token$|credential|salt|pepper|private|auth$|jwt|crypt|fernet|sign|hmac|(^|api|access|auth|app|master|license|session)_?key$`
	numberOrName   = `^(-?\d{1,19}|[A-Za-z]+\d{0,2}([_.:/-]([A-Za-z]+\d{0,2}|\d{1,2}))*:?)$`
	toFillIn       = `(?i)change|your|replace|example|secret|placeholder|todo|xxx|here$`
)

// PublicValue returns the template for the setting's value. A secret is replaced, because the manifest will be committed.
func (s Setting) PublicValue() string { return escapeExceptPort(s.withoutSecrets(patterns{})) }

// IsPlain reports whether neither the name nor the form of the value shows a secret.
func (s Setting) IsPlain() bool { return s.withoutSecrets(patterns{}) == s.Value }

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
	case s.hasSecretName(p), s.isPrivate && !strings.Contains(value, "://"):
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

// hasSecretName is false for the key of a lock or a stream. Its name says so, or else an example that is a number or a name.
func (s Setting) hasSecretName(p patterns) bool {
	if !p.matches(secretName, s.Name) || p.matches(aboutSecretName, s.Name) {
		return false
	}
	isPlainValue := p.matches(numberOrName, s.Value) && !p.matches(toFillIn, s.Value)
	isPublic := secret.IsPlainName(s.Name) || s.Origin.IsExample
	return !isPlainValue || !isPublic || p.matches(credentialName, s.Name)
}

// standInFor keeps the length and the encoding of a key, which a service checks when it starts. An example that is still to fill
// in shows neither. A key for signing or encrypting then gets Base64, which serves as plain text too.
func (p patterns) standInFor(name, value string) string {
	fill := func(text string, length int) string { return strings.Repeat(text, length/len(text)+1)[:length] }
	decoded, err := base64.StdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(value))
	const usualKeySize = 32
	isToFillIn := p.matches(`(?i)^$|^<|generate|base64|openssl|fernet`, value) && p.matches(`(?i)jwt|crypt|fernet|sign`, name)
	switch {
	case isToFillIn && strings.Contains(value, "hex"):
		return fill("0123456789abcdef", 2*usualKeySize)
	case isToFillIn && p.matches(`(?i)jwt`, name): // HS512 needs this much
		return base64.StdEncoding.EncodeToString([]byte(fill(secret.StandIn, 2*usualKeySize)))
	case isToFillIn:
		return base64.StdEncoding.EncodeToString([]byte(fill(secret.StandIn, usualKeySize)))
	case len(value) < len(secret.StandIn):
		return secret.StandIn
	case p.matches(`^[0-9a-fA-F]+$`, value):
		return fill("0123456789abcdef", len(value))
	case err == nil:
		return base64.StdEncoding.EncodeToString([]byte(fill(secret.StandIn, len(decoded))))
	}
	return fill(secret.StandIn, len(value))
}

// notePrivateValues notes the secrets of a file of variables, because a compose file may put them into any variable or argument.
func (r *reader) notePrivateValues(file string) {
	if r.originOf(file).IsExample {
		return
	}
	example := r.text(r.exampleOf(file))
	for _, s := range r.dotenvSettings(file) {
		mayBeSecret := len(secret.InSetting(s.Name, manifest.Escape(s.Value))) > 0
		isKnown := strings.Contains(example, s.Value) || slices.Contains(r.privateValues, s.Value)
		if mayBeSecret && len(s.Value) > 5 && !isKnown {
			r.privateValues = append(r.privateValues, s.Value)
		}
	}
}

func (r *reader) hasPrivateValue(text string) bool {
	return slices.ContainsFunc(r.privateValues, func(value string) bool { return strings.Contains(text, value) })
}
