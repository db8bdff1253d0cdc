package secret

import (
	"encoding/base64"
	"slices"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	standInMark = "not-a-secret"
	// StandIn replaces a secret that a trial does not need. It is never taken for one.
	StandIn = standInMark + "-only-for-outboxtest"
)

// nameClass is what a name says about its value. A later class is more likely to be a secret.
type nameClass int

const (
	neverSecret nameClass = iota
	unspecific
	maybeSecret
	surelySecret
)

var (
	wordBoundary = lazyregexp.New(`([a-z0-9])([A-Z])|[^A-Za-z0-9]+`)
	plainName    = lazyregexp.New(`IDEMPOT|^(OLD)?PWD$|(ROUTING|BINDING|PARTITION|STREAM|QUEUE|CACHE|LOCK|MESSAGE|EVENT|ORDER|ORDERING|PRIMARY|PUBLIC|DEDUP\w*)_?KEYS?$|` +
		`(^|_)(TTL|EXPIR\w*|LIFETIME|TIMEOUT|MS|SECONDS|MINUTES|HOURS|DAYS|LENGTH|ROUNDS|ALGORITHM|PREFIX|ISSUER|AUDIENCE|REALM|TOPICS?|QUEUES?|EXCHANGE|STREAM|SUBJECT|` +
		`GROUP|TABLE|HOST|PORT|PATH|FILE|DIR|SOCK|NAME|USER|USERNAME|EMAIL|TYPE|MODE|METHOD|DRIVER|PROVIDER|ENABLED|VERSION|(DE)?SERIALIZER|CONVERTER)$`)
	secretName = lazyregexp.New(`(PASSW(OR)?D(_?(\d|CONFIRM\w*|AGAIN|REPEAT))?|PASSPHRASE|PASSCODE|(^|_)(PASS|PWD?)|SECRET|TOKEN|[CX]SRF|JWT|CREDENTIALS?|AUTHORIZATION|COOKIE|` +
		`(API|ACCESS|SECRET|PRIVATE|AUTH)_?KEYS?|(RECOVERY|BACKUP)_?CODES?)$`)
	possibleName = lazyregexp.New(`SECRET|PASSW|TOKEN|(^|_)(KEYS?|AUTH|AUTHENTICATION|SESSION|SESSIONID|SIG|SIGNATURE|SALT|PEPPER|PRIVATE|PIN|T?OTP)(_|$)`)

	placeholder = lazyregexp.New(`(?i)^(|true|false|null|none|yes|no|on|off|\d{1,3}|\*+|bearer|basic|outboxtest|string!?)$|` + standInMark)
	filePath    = lazyregexp.New(`^(\.{1,2}/|~/|/[a-z._-]+/)\S*$|^[\w./-]+\.(pem|key|json|crt|p12|jks|txt)$`)
	identifier  = lazyregexp.New(`^(?:[A-Z]?[a-z]+\d{0,2}[_.:/ -]?)+$|^[A-Z_]+$`)
	keyLike     = lazyregexp.New(`^[\w.~+/=-]+$`)
	// markerName matches the headers that tell one request or version from another. Their values may name an order or an event.
	markerName   = lazyregexp.New(`(^|_)(REQUEST|TRACE\w*|CORRELATION|MESSAGE|EVENT|ORDER|DELIVERY|MATCH)(_|$)`)
	alphanumeric = lazyregexp.New(`[A-Za-z0-9]{10,}`)
)

// upperSnakeCase returns X_API_KEY for x-apiKey.
func upperSnakeCase(name string) string {
	return strings.ToUpper(strings.Trim(wordBoundary.ReplaceAllString(name, "${1}_$2"), "_"))
}

func classOf(name string) nameClass {
	switch upper := upperSnakeCase(name); {
	case plainName.MatchString(upper) && name != "pwd" && name != "Pwd": // in capitals, it is the shell's folder
		return neverSecret
	case secretName.MatchString(upper):
		return surelySecret
	case possibleName.MatchString(upper):
		return maybeSecret
	}
	return unspecific
}

func isSecretField(name, value string) bool {
	class := classOf(name)
	return class == surelySecret || class == maybeSecret && looksRandom(value)
}

func isSecretSetting(name, value string) bool {
	if strings.Contains(value, "PRIVATE KEY-----") {
		return true
	}
	switch class := classOf(name); {
	case class == neverSecret, filePath.MatchString(value):
		return false
	case class == maybeSecret: // orders.created is the key of something else
		isQualifiedName := identifier.MatchString(value) && strings.ContainsAny(value, ".:")
		return isDistinctive(value) && !isQualifiedName
	case class == unspecific:
		return looksRandom(value) && !strings.Contains(value, " ") && !strings.HasSuffix(upperSnakeCase(name), "_ID")
	}
	return true
}

// isUnnamedKey is false for the usual ids and hashes, whose letters have only one case.
func isUnnamedKey(header, value string) bool {
	if classOf(header) != unspecific || markerName.MatchString(upperSnakeCase(header)) {
		return false
	}
	return keyLike.MatchString(value) && hasBothCases(value) && looksRandom(value)
}

func hasBothCases(text string) bool {
	return text != strings.ToLower(text) && text != strings.ToUpper(text)
}

// isPlaceholder reports whether a value is a switch, or one that outboxtest has made up.
func isPlaceholder(value string) bool {
	password, isLogin := basicPassword(value)
	return placeholder.MatchString(value) || isLogin && strings.Contains(strings.ToLower(password), standInMark)
}

// basicPassword decodes the credentials of HTTP's basic authentication.
func basicPassword(value string) (_ string, isLogin bool) {
	login, err := base64.StdEncoding.DecodeString(value)
	_, password, hasColon := strings.Cut(string(login), ":")
	return password, err == nil && hasColon && !strings.ContainsFunc(string(login), func(r rune) bool { return r < ' ' || r == unicode.ReplacementChar })
}

// looksRandom reports whether a value has a word that nobody would choose as a name.
func looksRandom(value string) bool {
	const longWord, minDigits = 20, 3
	return slices.ContainsFunc(alphanumeric.FindAllString(value, -1), func(word string) bool {
		runsOfLetters := strings.FieldsFunc(word, unicode.IsDigit)
		letters := strings.Join(runsOfLetters, "")
		if len(runsOfLetters) > minDigits && hasBothCases(letters) { // no name has numbers in so many places
			return true
		}
		if len(word) >= longWord {
			return letters != "" && !identifier.MatchString(strings.TrimRight(word, "V0123456789"))
		}
		return len(word)-len(letters) >= minDigits && hasBothCases(letters)
	})
}

// isDistinctive reports whether a value is unlikely to occur by chance. A mask for postgres would garble a report, and would
// give the password away by the places at which it stands.
func isDistinctive(value string) bool {
	const minLength, minLengthOfWords, minDifferentBytes = 6, 12, 4
	if len(slices.Compact(slices.Sorted(slices.Values([]byte(value))))) < minDifferentBytes {
		return false
	}
	isWords := identifier.MatchString(value) && !strings.ContainsFunc(value, unicode.IsDigit)
	if isWords || !strings.ContainsFunc(value, unicode.IsLetter) {
		return len(value) >= minLengthOfWords
	}
	return len(value) >= minLength
}

// IsPlainName reports whether a variable's name says that its value is no secret, as ORDERS_TOPIC does.
func IsPlainName(name string) bool { return classOf(name) == neverSecret }
