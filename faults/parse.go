package faults

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// faultSyntax is what a fault looks like on one line.
const faultSyntax = `want FAULT at POINT, such as kill at relay.0/postgres "update outbox" #1 unanswered`

// ParseFault parses the text that [Fault.String] writes. The text may be wrapped over several indented lines, as
// in a report. ParseFault checks only the syntax, and [Fault.Validate] checks the rest. An error says which part
// of the text is wrong and what was expected.
func ParseFault(text string) (Fault, error) {
	l := line{rest: joinLines(text)}
	f, err := l.fault()
	if err != nil {
		return Fault{}, err
	}
	if l.skipSpace(); l.rest != "" {
		return Fault{}, fmt.Errorf("after the fault %s there is %q: it may go on with until POINT, or with a comma and dropping, later by, for, or restart", f, l.rest)
	}
	return f, nil
}

// ParseFaults reads several faults with "; then " between them.
func ParseFaults(text string) ([]Fault, error) {
	var list []Fault
	l := line{rest: joinLines(text)}
	for {
		f, err := l.fault()
		if err != nil {
			return nil, err
		}
		list = append(list, f)
		if l.skipSpace(); l.rest == "" {
			return list, nil
		}
		if !l.takeBoth(";", "then ") {
			return nil, fmt.Errorf("after the fault %s there is %q: the next one comes after \"; then \"", f, l.rest)
		}
	}
}

// FormatFaults writes the line that [ParseFaults] reads.
func FormatFaults(list []Fault) string {
	var texts []string
	for _, f := range list {
		texts = append(texts, f.String())
	}
	return strings.Join(texts, "; then ")
}

// joinLines joins the lines of a text that a report has wrapped. A label never contains a line break, so lines are
// joined inside a label too.
func joinLines(text string) string {
	if !strings.Contains(text, "\n") {
		return text
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, " ")
}

// line is the part of a text that the parser has not read yet.
type line struct{ rest string }

func (l *line) skipSpace() { l.rest = strings.TrimLeftFunc(l.rest, unicode.IsSpace) }

// take consumes text if it comes next, after any white space. A space at the end of text matches any white space.
func (l *line) take(text string) bool {
	word, spaced := strings.CutSuffix(text, " ")
	rest, ok := strings.CutPrefix(strings.TrimLeftFunc(l.rest, unicode.IsSpace), word)
	if !ok {
		return false
	}
	if spaced {
		if first, _ := utf8.DecodeRuneInString(rest); rest == "" || !unicode.IsSpace(first) {
			return false
		}
	}
	l.rest = rest
	return true
}

// word reads what comes next up to a space, a comma or a semicolon.
func (l *line) word() string {
	l.skipSpace()
	end := strings.IndexFunc(l.rest, func(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == ';' })
	if end < 0 {
		end = len(l.rest)
	}
	word := l.rest[:end]
	l.rest = l.rest[end:]
	return word
}

func (l *line) fault() (f Fault, err error) {
	f.Do = Kind(l.word())
	if err := f.Do.Validate(); err != nil {
		return f, fmt.Errorf("%w; %s", err, faultSyntax)
	}
	if !l.take("at ") {
		if f.On, err = parseOn(l.word()); err != nil {
			return f, fmt.Errorf("the target of %s: %w; %s", f.Do, err, faultSyntax)
		}
		if !l.take("at ") {
			return f, fmt.Errorf("%s does not say when it fires: %s", f.Do, faultSyntax)
		}
	}
	if l.take("clock ") {
		clock := l.word()
		if f.Clock, err = time.ParseDuration(clock); err != nil {
			return f, fmt.Errorf("clock %q is not a time: want clock 120ms", clock)
		}
	} else {
		p, err := l.point()
		if err != nil {
			return f, err
		}
		f.At = &p
	}
	return f, l.tail(&f)
}

// tail parses the options that may follow a fault's point, such as ", for 5s".
func (l *line) tail(f *Fault) error {
	if l.takeBoth(",", "dropping ") {
		for more := true; more; more = l.take("and ") {
			p, err := l.exchange()
			if err != nil {
				return err
			}
			// The proxy must hold back a message before delivery, so that the fault can drop it.
			p.Moment = Before
			f.Drop = append(f.Drop, p)
		}
	}
	if l.take("until ") {
		p, err := l.point()
		if err != nil {
			return err
		}
		f.Until = &p
	}
	if l.takeBoth(",", "later by ") {
		by := l.word()
		var err error
		if f.Later, err = time.ParseDuration(by); err != nil {
			return fmt.Errorf("later by %q is not a time: want later by 5s", by)
		}
	}
	if l.takeBoth(",", "for ") {
		long := l.word()
		var err error
		if f.For, err = time.ParseDuration(long); err != nil {
			return fmt.Errorf("for %q is not a time: want for 8s", long)
		}
	}
	if l.takeBoth(",", "restart ") {
		return l.restart(f)
	}
	return nil
}

// takeBoth consumes two texts if both come next. Otherwise it consumes nothing.
func (l *line) takeBoth(first, second string) bool {
	before := l.rest
	if l.take(first) && l.take(second) {
		return true
	}
	l.rest = before
	return false
}

func (l *line) restart(f *Fault) error {
	for _, r := range []Restart{Immediately, BackendsGone, BackendsLinger, Never} {
		before, all := l.rest, true
		for word := range strings.FieldsSeq(string(r)) {
			all = all && l.word() == word
		}
		if all {
			if r != Immediately {
				f.Then.Restart = r
			}
			return nil
		}
		l.rest = before
	}
	return fmt.Errorf("restart%s: use %q, %q, %q or %q", l.rest, Immediately, BackendsGone, BackendsLinger, Never)
}

func (l *line) point() (Point, error) {
	p, err := l.exchange()
	if err != nil {
		return p, err
	}
	moment := l.word()
	switch p.Moment = Moment(moment); p.Moment {
	case Before, Unanswered, After:
		return p, nil
	}
	return p, fmt.Errorf("point %s %q #%d: the moment is before, unanswered or after, not %q", p.Link, p.Label, p.N, moment)
}

// exchange parses a link, a label and a number, such as relay.0/postgres "commit" #1.
func (l *line) exchange() (p Point, err error) {
	p.N = 1
	if p.Link, err = ParseLink(l.word()); err != nil {
		return p, err
	}
	l.skipSpace()
	quoted, err := strconv.QuotedPrefix(l.rest)
	if err != nil || quoted[0] != '"' {
		return p, fmt.Errorf("after %s comes the label in double quotes: %s", p.Link, faultSyntax)
	}
	if p.Label, err = strconv.Unquote(quoted); err != nil || p.Label == "" {
		return p, fmt.Errorf("the label %s after %s cannot be read: %s", quoted, p.Link, faultSyntax)
	}
	l.rest = l.rest[len(quoted):]
	if !l.take("#") {
		return p, nil
	}
	number := l.word()
	if p.N, err = strconv.Atoi(number); err != nil || p.N < 1 {
		return p, fmt.Errorf("point %s %q: the occurrence #%s is not a whole number from 1", p.Link, p.Label, number)
	}
	return p, nil
}

// parseOn reads the instance or the link that a fault acts on.
func parseOn(text string) (l Link, err error) {
	if strings.Contains(text, "/") {
		return ParseLink(text)
	}
	l.Instance, err = ParseInstance(text)
	return l, err
}
