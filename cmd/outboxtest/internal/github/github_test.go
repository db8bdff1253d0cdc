package github

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"unicode"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// isCommand reports whether GitHub's runner takes a line for a command: one that begins with "::",
// or that has "##[" anywhere. It compares as people read, so what cannot be seen does not count.
func isCommand(line string) bool {
	seen := strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.M, unicode.C) {
			return -1
		}
		return r
	}, line)
	return strings.HasPrefix(strings.TrimSpace(seen), "::") || strings.Contains(seen, "##[")
}

func TestTextInAJobsLogIsNoCommand(t *testing.T) {
	for line, want := range map[string]string{
		"  ::add-mask::a":      "  : :add-mask::a",
		"see ::add-mask::a":    "see ::add-mask::a",
		"at 12:30:05 ##[a] b":  "at 12:30:05 ## [a] b",
		"\u0301:\u200b:stop::": "\u0301:\u200b :stop::",
		"a::b, ###, [x]":       "a::b, ###, [x]",
	} {
		var b bytes.Buffer
		if _, err := (&Log{w: &b}).Write([]byte(line)); err != nil || b.String() != want {
			t.Errorf("%q became %q (%v), want %q", line, b.String(), err, want)
		}
	}
	parts := rapid.SliceOf(rapid.SampledFrom([]string{":", "::", "#", "##[", "[", "]", "add-mask", " ", "\t", "\n", "\r", "\u200b", "\u0301", "é", "x", "\x1b[0m"}))
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(parts.Draw(t, "parts"), "")
		var b bytes.Buffer
		log := &Log{w: &b}
		// In two writes it is the same text.
		cut := rapid.SampledFrom(append([]int{0}, starts(text)...)).Draw(t, "cut")
		for _, part := range []string{text[:cut], text[cut:]} {
			if n, err := log.Write([]byte(part)); err != nil || n != len(part) {
				t.Fatalf("%d of %d bytes written: %v", n, len(part), err)
			}
		}
		for _, line := range strings.FieldsFunc(b.String(), func(r rune) bool { return r == '\n' || r == '\r' }) {
			if isCommand(line) {
				t.Fatalf("%q is a command", line)
			}
		}
		if strings.ReplaceAll(b.String(), " ", "") != strings.ReplaceAll(text, " ", "") {
			t.Fatalf("%q became %q", text, b.String())
		}
	})
}

func starts(text string) (list []int) {
	for i := range text {
		list = append(list, i)
	}
	return list
}

// JSON that is printed into a job's log is the same object.
func TestJSONInAJobsLog(t *testing.T) {
	var b bytes.Buffer
	r := report.Result{Target: "##[error]a", Look: "::add-mask::b"}
	if err := json.NewEncoder(ForJSON(&Log{w: &b})).Encode(r); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(b.String()) {
		if isCommand(line) {
			t.Errorf("%q is a command", line)
		}
	}
	var got report.Result
	if err := json.Unmarshal(b.Bytes(), &got); err != nil || got.Target != r.Target || got.Look != r.Look {
		t.Errorf("it became %+v: %v", got, err)
	}
}

func TestAWriteErrorIsReturned(t *testing.T) {
	broken := errors.New("the pipe is gone")
	for name, w := range map[string]interface{ Write([]byte) (int, error) }{"text": &Log{w: failing{broken}}, "JSON": ForJSON(&Log{w: failing{broken}})} {
		if _, err := w.Write([]byte("a")); !errors.Is(err, broken) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

type failing struct{ err error }

func (f failing) Write([]byte) (int, error) { return 0, f.err }
