package faults

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// faultSyntaxHint is the text that explains the syntax of a fault in an error message.
const faultSyntaxHint = `want FAULT at POINT, such as kill at relay.0/postgres "update outbox" #1 unanswered`

// ParseFault parses the text that [Fault.String] writes. The text may be wrapped over several indented lines, as
// in a report. ParseFault checks only the syntax, and [Fault.Validate] checks the rest. An error says which part
// of the text is wrong and what was expected.
func ParseFault(text string) (Fault, error) {
	l := faultParser{unparsed: joinLines(text)}
	f, err := l.parseFault()
	if err != nil {
		return Fault{}, err
	}
	if l.skipSpace(); l.unparsed != "" {
		return Fault{}, fmt.Errorf("after the fault %s there is %q: it may go on with until POINT, or with a comma and dropping, later by, with, by, lagging, losing slots, one connection, for, or restart", f, l.unparsed)
	}
	return f, nil
}

// ParseFaults reads several faults with "; then " between them.
func ParseFaults(text string) ([]Fault, error) {
	var list []Fault
	l := faultParser{unparsed: joinLines(text)}
	for {
		f, err := l.parseFault()
		if err != nil {
			return nil, err
		}
		list = append(list, f)
		if l.skipSpace(); l.unparsed == "" {
			return list, nil
		}
		if !l.consumeBoth(";", "then ") {
			return nil, fmt.Errorf("after the fault %s there is %q: the next one comes after \"; then \"", f, l.unparsed)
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

// faultParser parses faults and points. It holds the text that has not been parsed yet.
type faultParser struct{ unparsed string }

func (l *faultParser) skipSpace() { l.unparsed = strings.TrimLeftFunc(l.unparsed, unicode.IsSpace) }

// consume skips white space and then the given text, if that text comes next. A space at the end of the given text
// matches any white space.
func (l *faultParser) consume(text string) bool {
	word, spaced := strings.CutSuffix(text, " ")
	rest, ok := strings.CutPrefix(strings.TrimLeftFunc(l.unparsed, unicode.IsSpace), word)
	if !ok {
		return false
	}
	if spaced {
		if first, _ := utf8.DecodeRuneInString(rest); rest == "" || !unicode.IsSpace(first) {
			return false
		}
	}
	l.unparsed = rest
	return true
}

// nextWord reads what comes next up to a space, a comma or a semicolon.
func (l *faultParser) nextWord() string {
	l.skipSpace()
	end := strings.IndexFunc(l.unparsed, func(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == ';' })
	if end < 0 {
		end = len(l.unparsed)
	}
	word := l.unparsed[:end]
	l.unparsed = l.unparsed[end:]
	return word
}

func (l *faultParser) parseFault() (f Fault, err error) {
	f.Do = Kind(l.nextWord())
	if err := f.Do.Validate(); err != nil {
		return f, fmt.Errorf("%w; %s", err, faultSyntaxHint)
	}
	if !l.consume("at ") {
		if err = f.setObject(l.nextWord()); err != nil {
			return f, fmt.Errorf("the target of %s: %w; %s", f.Do, err, faultSyntaxHint)
		}
		if !l.consume("at ") {
			if f.IsDuringPrevious() {
				return f, nil
			}
			return f, fmt.Errorf("%s does not say when it fires: %s", f.Do, faultSyntaxHint)
		}
	}
	if f.Do != Elapse && l.consume("clock ") {
		clock := l.nextWord()
		if f.Clock, err = time.ParseDuration(clock); err != nil {
			return f, fmt.Errorf("clock %q is not a time: want clock 120ms", clock)
		}
	} else {
		p, err := l.parsePoint()
		if err != nil {
			return f, err
		}
		f.At = &p
	}
	return f, l.parseOptions(&f)
}

// parseOptions parses the options that may follow a fault's point, such as ", for 5s".
func (l *faultParser) parseOptions(f *Fault) error {
	if l.consumeBoth(",", "dropping ") {
		for more := true; more; more = l.consume("and ") {
			p, err := l.parsePointWithoutMoment()
			if err != nil {
				return err
			}
			// The proxy must hold back a message before delivery, so that the fault can drop it.
			p.Moment = Before
			f.Drop = append(f.Drop, p)
		}
	}
	if l.consume("until ") {
		p, err := l.parsePoint()
		if err != nil {
			return err
		}
		f.Until = &p
	}
	if l.consumeBoth(",", "later by ") {
		by := l.nextWord()
		var err error
		if f.Later, err = time.ParseDuration(by); err != nil {
			return fmt.Errorf("later by %q is not a time: want later by 5s", by)
		}
	}
	if l.consumeBoth(",", "with ") {
		f.With = Refusal(l.nextWord())
	}
	if l.consumeBoth(",", "by ") {
		f.By = Shutdown(l.nextWord())
	}
	f.Lagging = l.consumeBoth(",", "lagging")
	f.LosesSlots = l.consumeBoth(",", "losing slots")
	f.OneConnection = l.consumeBoth(",", "one connection")
	if l.consumeBoth(",", "for ") {
		duration := l.nextWord()
		for duration == "the" || duration == "the first" {
			duration += " " + l.nextWord()
		}
		if err := f.SetDuration(duration); err != nil {
			return fmt.Errorf("for %w", err)
		}
	}
	if l.consumeBoth(",", "restart ") {
		return l.parseRestart(f)
	}
	return nil
}

// consumeBoth consumes two texts if both come next. Otherwise it consumes nothing.
func (l *faultParser) consumeBoth(first, second string) bool {
	before := l.unparsed
	if l.consume(first) && l.consume(second) {
		return true
	}
	l.unparsed = before
	return false
}

func (l *faultParser) parseRestart(f *Fault) error {
	for _, r := range []Restart{Immediately, BackendsGone, BackendsLinger, Never} {
		before, all := l.unparsed, true
		for word := range strings.FieldsSeq(string(r)) {
			all = all && l.nextWord() == word
		}
		if all {
			if r != Immediately {
				f.Then.Restart = r
			}
			return nil
		}
		l.unparsed = before
	}
	return fmt.Errorf("restart%s: use %q, %q, %q or %q", l.unparsed, Immediately, BackendsGone, BackendsLinger, Never)
}

func (l *faultParser) parsePoint() (Point, error) {
	p, err := l.parsePointWithoutMoment()
	if err != nil {
		return p, err
	}
	moment := l.nextWord()
	switch p.Moment = Moment(moment); p.Moment {
	case Before, Unanswered, After:
		return p, nil
	}
	return p, fmt.Errorf("point %s %q #%d: the moment is before, unanswered or after, not %q", p.Link, p.Label, p.N, moment)
}

// parsePointWithoutMoment parses a link, a label and a number, such as relay.0/postgres "commit" #1.
func (l *faultParser) parsePointWithoutMoment() (p Point, err error) {
	p.N = 1
	if p.Link, err = ParseLink(l.nextWord()); err != nil {
		return p, err
	}
	l.skipSpace()
	quoted, err := strconv.QuotedPrefix(l.unparsed)
	if err != nil || quoted[0] != '"' {
		return p, fmt.Errorf("after %s comes the label in double quotes: %s", p.Link, faultSyntaxHint)
	}
	if p.Label, err = strconv.Unquote(quoted); err != nil || p.Label == "" {
		return p, fmt.Errorf("the label %s after %s cannot be read: %s", quoted, p.Link, faultSyntaxHint)
	}
	l.unparsed = l.unparsed[len(quoted):]
	if err := l.parseMeaning(&p); err != nil || !l.consume("#") {
		return p, err
	}
	number := l.nextWord()
	if p.N, err = strconv.Atoi(number); err != nil || p.N < 1 {
		return p, fmt.Errorf("point %s %q: the occurrence #%s is not a whole number from 1", p.Link, p.Label, number)
	}
	return p, nil
}

// parseMeaning parses what may stand between a point's label and its number.
func (l *faultParser) parseMeaning(p *Point) error {
	if l.consume("of ") {
		l.skipSpace()
		quoted, _ := strconv.QuotedPrefix(l.unparsed)
		text, err := strconv.Unquote(quoted)
		if err != nil {
			return errors.New(`after of come a verb and a table in double quotes, such as of "insert orders"`)
		}
		if p.Of, err = parseAccess(text); err != nil {
			return err
		}
		l.unparsed = l.unparsed[len(quoted):]
	}
	if l.consume("for ") {
		if p.For = l.nextWord(); p.For == "" || p.For[0] == '#' {
			return errors.New("after for comes an order or an operation, such as for o1 or for pay(o1)")
		}
	}
	return nil
}

// parseInstanceOrLink reads the instance or the link that a fault acts on.
func parseInstanceOrLink(text string) (l Link, err error) {
	if strings.Contains(text, "/") {
		return ParseLink(text)
	}
	l.Instance, err = ParseInstance(text)
	return l, err
}
