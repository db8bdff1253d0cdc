package report

import (
	"bytes"
	"errors"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAnnotations(t *testing.T) {
	r := failed()
	r.Properties[0].Violations = r.Properties[0].Violations[:1]
	r.Properties[0].Violations[0].Summary = "100% lost:\r\n::set-output name=a::b, c"
	const text = "::100%25 lost:%0D%0A::set-output name=a::b, c%0Afault: kill at app.0/postgres \"commit\" #1 unanswered" +
		"%0Areplay it: outboxtest replay .outboxtest/failures/save-then-send-no-lost-event-1.yaml"
	for file, want := range map[string]string{
		"":                 "::error title=outboxtest%3A no-lost-event" + text,
		"a,b/50%:\nx.yaml": "::error file=a%2Cb/50%25%3A%0Ax.yaml,line=1,title=outboxtest%3A no-lost-event" + text,
	} {
		// What the target does not claim is no error.
		if got := Annotations(r, func(string) string { return file }); !slices.Equal(got, []string{want}) {
			t.Errorf("%q:\n%q, want\n%q", file, got, want)
		}
	}
	if got := Annotations(passed(), path.Clean); len(got) > 0 {
		t.Errorf("a pass is annotated: %q", got)
	}
}

func TestWriteMarkdown(t *testing.T) {
	for name, r := range map[string]Result{"fail.md": failed(), "unknown.md": unknown(), "pass.md": passed()} {
		var b bytes.Buffer
		if err := WriteMarkdown(&b, r); err != nil {
			t.Fatal(err)
		}
		golden(t, name, b.String())
	}
	if err := WriteMarkdown(full{}, passed()); !errors.Is(err, errFull) {
		t.Errorf("got %v, want the writer's error", err)
	}
}

// markup is what is left of Markdown without its code, as far as this package writes any.
func markup(text string) string {
	var out strings.Builder
	fence := ""
	for line := range strings.Lines(text) {
		ticks := line[:len(line)-len(strings.TrimLeft(line, "`"))]
		switch {
		case fence != "":
			if len(ticks) >= len(fence) && strings.TrimSpace(line[len(ticks):]) == "" {
				fence = ""
			}
			continue
		case len(ticks) >= 3 && !strings.Contains(line[len(ticks):], "`"):
			fence = ticks
			continue
		}
		for {
			from := strings.IndexByte(line, '`')
			if from < 0 {
				break
			}
			rest := strings.TrimLeft(line[from:], "`")
			ticks := line[from : len(line)-len(rest)]
			end := 0
			for end < len(rest) && !(strings.HasPrefix(rest[end:], ticks) && !strings.HasPrefix(rest[end+len(ticks):], "`") && rest[end-1] != '`') {
				end++
			}
			if end == len(rest) {
				break
			}
			out.WriteString(line[:from] + "CODE")
			line = rest[end+len(ticks):]
		}
		out.WriteString(line)
	}
	return out.String() + fence
}

// Whatever targets and servers said, the markup of a summary is the same.
func TestTextStaysTextInMarkdown(t *testing.T) {
	text := func(r Result) string {
		var b bytes.Buffer
		if err := WriteMarkdown(&b, r); err != nil {
			t.Fatal(err)
		}
		return markup(b.String())
	}
	with := func(text string) Result {
		r := failed()
		r.Target, r.Why, r.Properties[1].Name = text, []string{text}, text
		r.Properties[0].Violations = []Violation{{Summary: text, Evidence: []string{text}, Fault: text, Places: []Place{{Action: text, Then: text, Lines: []SourceLine{{File: text, Text: text}}}}}}
		return r
	}
	want := text(with("plain"))
	if strings.Contains(want, "plain") {
		t.Fatalf("a text is markup:\n%s", want)
	}
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SliceOf(rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"`", "``", "```", "\n", "# a", "|", "<script>", "[a](b)", "**", "~~~", " ", "\\", "@a", "\x1b[1m"})))
		hostile := strings.Join(parts.Draw(t, "parts"), "")
		if got := text(with(hostile)); got != want {
			t.Fatalf("%q became markup:\n%s\nwant:\n%s", hostile, got, want)
		}
	})
}

// GitHub refuses a summary that is too long.
func TestASummaryIsBounded(t *testing.T) {
	r := failed()
	r.Properties[0].Violations[0].Evidence = slices.Repeat([]string{strings.Repeat("x", 50)}, 1<<15)
	var b bytes.Buffer
	if err := WriteMarkdown(&b, r); err != nil {
		t.Fatal(err)
	}
	if text := b.String(); len(text) > 2*maxCodeBlockBytes || !strings.Contains(text, "\n... the HTML report has the rest\n```\n") {
		t.Errorf("%d bytes", len(text))
	}
}
