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
	// nameByForm has each form in which a secret may be written.
	nameByForm map[string]string
}

// Add takes a secret, unless it is too plain to be told from other text.
func (s *Set) Add(name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nameByForm == nil {
		s.nameByForm = map[string]string{}
	}
	for _, part := range partsOf(value) {
		if !isDistinctive(part) || isPlaceholder(part) {
			continue
		}
		inJSON, _ := json.Marshal(part) // a string never fails
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(part)
		for _, form := range []string{part, url.QueryEscape(part), url.PathEscape(part), string(inJSON[1 : len(inJSON)-1]), quoted, strings.ReplaceAll(quoted, "/", `\/`)} {
			s.nameByForm[form] = cmp.Or(s.nameByForm[form], name)
		}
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

// DropNames forgets each secret that is also the name of something, such as a table. Reports and scenarios need that name.
func (s *Set) DropNames(isName func(string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.nameByForm, func(form, _ string) bool { return identifier.MatchString(form) && isName(form) })
}

// Forms returns all texts that are masked, the longest first.
func (s *Set) Forms() []string {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Keys(s.nameByForm), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
}

// Find returns the places of the known secrets in a text.
func (s *Set) Find(text string) (spans []Span) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for form, name := range s.nameByForm {
		spans = append(spans, occurrences(text, form, name)...)
	}
	return spans
}

// occurrences includes the beginning of a secret at which a long text was cut off.
func occurrences(text, form, name string) (spans []Span) {
	const minBeginning = 8
	beginning := form[:min(len(form), minBeginning)]
	for start := 0; ; start++ {
		i := strings.Index(text[start:], beginning)
		if i < 0 {
			return spans
		}
		start += i
		rest := text[start:min(len(text), start+len(form)+len("..."))]
		if strings.HasPrefix(rest, form) {
			spans = append(spans, Span{name, start, start + len(form)})
		} else if cut := strings.Index(rest, "..."); cut >= minBeginning && strings.HasPrefix(form, rest[:cut]) {
			spans = append(spans, Span{name, start, start + cut})
		}
	}
}

// Mask returns the text with asterisks in place of each secret.
func (s *Set) Mask(text string) string {
	return Replace(text, s.Find(text), func(_, _ string) string { return mask })
}

// Masked returns v with all of its texts masked. Masking comes before encoding, so it cannot damage a format.
func Masked[T any](s *Set, v T) T {
	if len(s.Forms()) == 0 {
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
