package secret

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
)

const mask = "***"

// Set holds the known secrets. It is safe for concurrent use. The zero Set is empty, and a nil Set masks nothing.
type Set struct {
	mu sync.Mutex
	// nameByForm has each secret as it is, and with its usual escapes.
	nameByForm map[string]string
	// formsByStart also has the binary forms. A test suite may have thousands of tokens, so a text is searched only once for all.
	formsByStart map[string][]form
	isName       func(string) bool
}

// form is a text to search for. Its source is the key in nameByForm from which it was made.
type form struct{ text, source string }

// startBytes is at most the length of the shortest secret.
const startBytes = 6

// Add takes a secret, unless it is too plain to be told from other text.
func (s *Set) Add(name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nameByForm == nil {
		s.nameByForm, s.formsByStart = map[string]string{}, map[string][]form{}
	}
	for _, part := range partsOf(value) {
		if !isDistinctive(part) || isPlaceholder(part) || s.namesSomething(part) {
			continue
		}
		for _, text := range escapedForms(part) {
			s.addForm(name, text)
		}
	}
}

func (s *Set) addForm(name, source string) {
	earlierName, isKnown := s.nameByForm[source]
	if s.nameByForm[source] = cmp.Or(earlierName, name); isKnown {
		return
	}
	for _, text := range append(binaryForms(source), source) {
		s.formsByStart[text[:startBytes]] = append(s.formsByStart[text[:startBytes]], form{text, source})
	}
}

// partsOf returns what a service may show of a value: a line of a key, one cookie, or the value after decoding.
func partsOf(value string) (parts []string) {
	if !strings.Contains(value, "\n") {
		parts = []string{value, scheme.ReplaceAllString(value, "")}
	}
	for line := range strings.Lines(strings.ReplaceAll(value, `\n`, "\n")) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "-----") {
			parts = append(parts, line)
		}
	}
	for _, cookie := range cookieValue.FindAllStringSubmatch(value, -1) {
		parts = append(parts, cookie[2])
	}
	if password, isLogin := basicPassword(value); isLogin {
		parts = append(parts, password)
	}
	if plain, err := url.QueryUnescape(value); err == nil && !strings.Contains(plain, "\n") {
		parts = append(parts, plain)
	}
	var unquoted string
	if json.Unmarshal([]byte(`"`+value+`"`), &unquoted) == nil && !strings.Contains(unquoted, "\n") {
		parts = append(parts, unquoted)
	}
	return parts
}

// AddSpans takes the secrets at some places of a text.
func (s *Set) AddSpans(text string, spans []Span) {
	for _, at := range spans {
		s.Add(at.Name, Unescape(text[at.Start:at.End]))
	}
}

// AddHeader takes the secrets of a request's header. An API may give its key any name, so a value that looks like one counts too.
func (s *Set) AddHeader(name, value string) {
	if s.AddSpans(value, InHeader(name, value)); isUnnamedKey(name, value) {
		s.Add(name, value)
	}
}

// DropNames forgets each secret that is also the name of something, such as a table, and takes no such secret later.
// Reports and scenarios need that name.
func (s *Set) DropNames(isName func(string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isName = isName
	maps.DeleteFunc(s.nameByForm, func(text, _ string) bool { return s.namesSomething(text) })
	for start, forms := range s.formsByStart {
		s.formsByStart[start] = slices.DeleteFunc(forms, func(f form) bool {
			_, isKept := s.nameByForm[f.source]
			return !isKept
		})
	}
}

func (s *Set) namesSomething(text string) bool {
	return s.isName != nil && identifier.MatchString(text) && s.isName(text)
}

// Forms returns the secrets with their usual escapes, the longest first.
func (s *Set) Forms() []string {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Keys(s.nameByForm), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
}

// Find returns the places of the known secrets in a text.
func (s *Set) Find(text string) []Span {
	const maxLayers = 3 // as for a URL in a message in a line of JSON
	if s.isEmpty() {
		return nil
	}
	return s.findBelow(text, maxLayers)
}

func (s *Set) isEmpty() bool {
	if s == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.nameByForm) == 0
}

// findBelow also looks below so many layers of escapes.
func (s *Set) findBelow(text string, layers int) []Span {
	spans := s.findForms(text)
	if layers == 0 {
		return spans
	}
	if plain, places := unescaped(text); places != nil {
		for _, at := range s.findBelow(plain, layers-1) {
			spans = append(spans, Span{at.Name, places[at.Start], places[at.End]})
		}
	}
	return spans
}

func (s *Set) findForms(text string) (spans []Span) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for start := 0; start+startBytes <= len(text); start++ {
		for _, f := range s.formsByStart[text[start:start+startBytes]] {
			if n := f.lengthAt(text[start:]); n > 0 {
				spans = append(spans, Span{s.nameByForm[f.source], start, start + n})
			}
		}
	}
	return spans
}

// lengthAt returns how much of the form a text begins with: all of it, the part at which a long text or a log was cut off, or 0.
func (f form) lengthAt(text string) int {
	const minBeginning, cutMark = 8, "..."
	if strings.HasPrefix(text, f.text) {
		return len(f.text)
	}
	beginning, _, isCut := strings.Cut(text[:min(len(text), len(f.text)+len(cutMark))], cutMark)
	if beginning = strings.TrimSuffix(beginning, "\n"); isCut && len(beginning) >= minBeginning && strings.HasPrefix(f.text, beginning) {
		return len(beginning)
	}
	return 0
}

// Mask returns the text with asterisks in place of each secret.
func (s *Set) Mask(text string) string {
	return Replace(text, s.Find(text), func(_, _ string) string { return mask })
}

// Masked returns v with all of its texts masked. Masking comes before encoding, so it cannot damage a format.
func Masked[T any](s *Set, v T) T {
	if s.isEmpty() {
		return v
	}
	return Rewrite(v, func(_ Place, text string) string { return s.Mask(text) })
}

// Writer masks each write by itself, also the secrets that are added later.
func (s *Set) Writer(w io.Writer) io.Writer { return maskingWriter{s, w} }

type maskingWriter struct {
	secrets *Set
	w       io.Writer
}

func (m maskingWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(m.w, m.secrets.Mask(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// MaskError returns an error with a masked message that wraps err, or err itself if it shows no secret.
func (s *Set) MaskError(err error) error {
	if err == nil || len(s.Find(err.Error())) == 0 {
		return err
	}
	return &maskedError{s.Mask(err.Error()), err}
}

type maskedError struct {
	message string
	cause   error
}

func (e *maskedError) Error() string { return e.message }
func (e *maskedError) Unwrap() error { return e.cause }
