package secret

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"html"
	"net/url"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// This file knows the ways in which a program may write a secret.

// escapedForms returns a secret as it is, and with the commonest escapes.
func escapedForms(value string) []string {
	inJSON, _ := json.Marshal(value) // a string never fails
	inASCII, quoted := strconv.QuoteToASCII(value), strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value)
	return []string{
		value, url.QueryEscape(value), url.PathEscape(value), strings.ReplaceAll(value, " ", "+"),
		string(inJSON[1 : len(inJSON)-1]), inASCII[1 : len(inASCII)-1], quoted, strings.ReplaceAll(quoted, "/", `\/`),
	}
}

// binaryForms returns what stands for the text in the hexadecimal or base64 form of any message that contains it.
func binaryForms(text string) []string {
	const groupBytes, bitsInLetter, minLetters = 3, 6, 8
	forms := []string{hex.EncodeToString([]byte(text))}
	for before := range groupBytes {
		// The letters at both ends also have bits of the neighbours.
		from, to := (8*before+bitsInLetter-1)/bitsInLetter, 8*(before+len(text))/bitsInLetter
		if message := append(make([]byte, before), text...); to-from >= minLetters {
			forms = append(forms, base64.StdEncoding.EncodeToString(message)[from:to], base64.URLEncoding.EncodeToString(message)[from:to])
		}
	}
	return forms
}

// escape matches one character as a string literal, a URL, a mail, HTML or SQL writes it, and the soft line break of a mail.
var escape = lazyregexp.New(`\\u[dD][89abAB]\w\w\\u[[:xdigit:]]{4}|\\u[[:xdigit:]]{4}|(?:\\x|%)[[:xdigit:]]{2}|\\[\\'"/]|` +
	`=(?:3D|[89A-F][0-9A-F]|\r?\n)|&#?\w{2,7};|''`)

func unescapeOne(written string) string {
	switch {
	case strings.HasPrefix(written, `\u`):
		var plain string
		_ = json.Unmarshal([]byte(`"`+written+`"`), &plain) // a broken pair stands for nothing
		return plain
	case written[0] == '&':
		return html.UnescapeString(written)
	case strings.HasSuffix(written, "\n"):
		return ""
	case len(written) == 2:
		return written[1:]
	}
	plain, _ := hex.DecodeString(written[len(written)-2:]) // the pattern has checked the digits
	return string(plain)
}

// unescaped returns the text without one layer of escapes. Each byte of the result, and its end, has its place in the text.
// Languages differ in the characters that they escape, so no list of forms could be complete. The places are nil if nothing was escaped.
func unescaped(text string) (_ string, places []int) {
	if !strings.ContainsAny(text, `\%=&'`) {
		return text, nil
	}
	var plain strings.Builder
	copied := 0
	copyUntil := func(end int) {
		for plain.WriteString(text[copied:end]); copied < end; copied++ {
			places = append(places, copied)
		}
	}
	for _, at := range escape.FindAllStringIndex(text, -1) {
		copyUntil(at[0])
		n, _ := plain.WriteString(unescapeOne(text[at[0]:at[1]]))
		for range n {
			places = append(places, at[0])
		}
		copied = at[1]
	}
	if copied == 0 {
		return text, nil
	}
	copyUntil(len(text))
	return plain.String(), append(places, len(text))
}
