package har

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

// This file keeps the credentials out of a stored recording.

// requestPart is a text of a request, with the places of its credentials.
type requestPart struct {
	text  string
	spans []secret.Span
}

// withoutBraces keeps all positions. The finders would skip what looks like a template, and a request has none.
func withoutBraces(text string) string { return strings.ReplaceAll(text, "{{", "!!") }

func shifted(spans []secret.Span, by int) []secret.Span {
	for i := range spans {
		spans[i].Start, spans[i].End = max(0, spans[i].Start+by), spans[i].End+by
	}
	return spans
}

// anyOrigin makes an address of a path, so that the finders search it as one.
const anyOrigin = "http://localhost"

func uriPart(uri string) requestPart {
	return requestPart{uri, shifted(secret.InSetting("path", anyOrigin+withoutBraces(uri)), -len(anyOrigin))}
}

var cookiePair = lazyregexp.New(`([^\s;=]+)=([^;]+)`)

func headerPart(name, value string) requestPart {
	part := requestPart{text: value}
	switch name {
	case "Referer":
		part.spans = secret.InSetting("path", withoutBraces(value))
	case "Cookie": // one by one, because the service sets only some of them
		for _, at := range cookiePair.FindAllStringSubmatchIndex(value, -1) {
			cookie, content := value[at[2]:at[3]], withoutBraces(value[at[4]:at[5]])
			mayBeLogin := len(content) >= minUniqueLength || sessionCookie.MatchString(cookie)
			if mayBeLogin && len(secret.InHeader(name, content)) > 0 {
				part.spans = append(part.spans, secret.Span{Name: cookie, Start: at[4], End: at[5]})
			}
		}
	default:
		part.spans = secret.InHeader(name, withoutBraces(value))
	}
	return part
}

// bodyPart searches only the runs of text in an upload. A compressed body with a credential is private as a whole.
func bodyPart(x Exchange) requestPart {
	const minRunOfText = 32
	part := requestPart{text: string(x.Body)}
	if plain := x.plainBody(); !bytes.Equal(plain, x.Body) && len(secret.InText(withoutBraces(string(plain)))) > 0 {
		return requestPart{part.text, []secret.Span{{Name: "body", End: len(x.Body)}}}
	}
	start := 0
	for at, r := range part.text + "\x00" {
		if r != 0 && r != utf8.RuneError {
			continue
		}
		if start == 0 || at-start >= minRunOfText {
			part.spans = append(part.spans, shifted(secret.InText(withoutBraces(part.text[start:at])), start)...)
		}
		start = at + 1
	}
	return part
}

// credentialsOf returns the name of each credential that the requests send.
func credentialsOf(exchanges []Exchange) (nameByValue map[string]string) {
	nameByValue = map[string]string{}
	for _, x := range exchanges {
		parts := []requestPart{uriPart(x.URI), bodyPart(x)}
		for _, h := range pairsOf(x.Header) {
			parts = append(parts, headerPart(h.Name, h.Value))
		}
		for _, part := range parts {
			for _, at := range part.spans {
				value := part.text[at.Start:at.End]
				nameByValue[value] = cmp.Or(nameByValue[value], at.Name)
			}
		}
	}
	return nameByValue
}

// replaceIssuedCredentials gives a stand-in to each credential that an answer supplies. Each play gets a new one, so nobody has to
// keep it. It returns the other credentials.
func replaceIssuedCredentials(exchanges []Exchange) *secret.Set {
	var standIns Renewals
	nameByValue := credentialsOf(exchanges)
	for i, x := range exchanges {
		exchanges[i] = standIns.Apply(x)
		slices.SortFunc(x.Supplies, func(a, b AnswerValue) int { return strings.Compare(a.Rule, b.Rule) })
		for j, v := range x.Supplies {
			escaped := url.QueryEscape(v.Value)
			if cmp.Or(nameByValue[v.Value], nameByValue[escaped], nameByValue[unescape(v.Value)]) == "" || !standIns.isNew(v.Value) {
				continue
			}
			standIn := fmt.Sprintf("issued-%d-not-a-secret", len(standIns.isKnown))
			if escaped != v.Value { // its forms must differ too, to show which of them a request has sent
				standIn += "%21"
			}
			standIns.add(v.Value, standIn)
			x.Supplies[j].Value = standIn
			delete(nameByValue, v.Value)
		}
	}
	others := &secret.Set{}
	for _, value := range slices.Sorted(maps.Keys(nameByValue)) {
		others.Add(nameByValue[value], value)
	}
	return others
}

// hider writes texts with references in place of their credentials. The sets find those where nothing names them.
type hider struct {
	known, sent *secret.Set
	hide        func(name, value string) (placeholder string)
}

func (h hider) publicText(part requestPart) storedText {
	spans := slices.Concat(part.spans, h.sent.Find(part.text), h.known.Find(part.text))
	slices.SortStableFunc(spans, func(a, b secret.Span) int { return cmp.Or(a.Start-b.Start, b.End-a.End) })
	var out strings.Builder
	copied := 0
	for _, at := range spans {
		if at.Start >= copied && at.End > at.Start {
			out.WriteString(manifest.Escape(part.text[copied:at.Start]) + h.hide(at.Name, part.text[at.Start:at.End]))
			copied = at.End
		}
	}
	return storedText(out.String() + manifest.Escape(part.text[copied:]))
}

// revealer undoes what [hider] has done. It keeps the first error.
type revealer struct {
	reveal    func(name string) (string, error)
	byteCount int
	err       error
}

func (r *revealer) plainText(stored storedText) string {
	var out strings.Builder
	text, copied := string(stored), 0
	for _, at := range secret.References(text) {
		value, err := r.reveal(at.Name)
		if r.byteCount += len(value); r.byteCount > MaxStoredBytes {
			err = errStoredTooLarge
		}
		if r.err = cmp.Or(r.err, err); r.err != nil {
			return ""
		}
		out.WriteString(secret.Unescape(text[copied:at.Start]) + value)
		copied = at.End
	}
	return out.String() + secret.Unescape(text[copied:])
}

// RevealFrom returns a function for [Load] that finds a secret as a manifest does: in the environment, or in the folder's private file.
func RevealFrom(dir fs.FS) func(name string) (string, error) {
	readStore := sync.OnceValues(func() (secret.Store, error) { return secret.ReadStore(dir) })
	return func(name string) (string, error) {
		if value := os.Getenv(secret.VariablePrefix + name); value != "" {
			return value, nil
		}
		store, err := readStore()
		if err == nil && store[name] == "" {
			err = fmt.Errorf("the secret %s has no value; set %s%[1]s in the environment or in %[3]s", name, secret.VariablePrefix, secret.File)
		}
		return store[name], err
	}
}
