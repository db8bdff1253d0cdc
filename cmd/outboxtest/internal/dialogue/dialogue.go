// Package dialogue asks the questions of outboxtest init on a terminal.
package dialogue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// Question is one thing that the user is asked.
type Question struct {
	Text string
	// Help says what the user can type. It may have several paragraphs.
	Help []string
	// Proposal is the answer that Enter gives. Without one, Enter leaves the question open.
	Proposal string
}

// Terminal asks questions and reads the answers.
type Terminal struct {
	answers *lineReader
	out     io.Writer
}

// NewTerminal returns a terminal that reads from in and writes to out.
func NewTerminal(in *os.File, out io.Writer) *Terminal { return &Terminal{&lineReader{file: in}, out} }

// Ask repeats the question until accept takes the answer. It does not call accept if the user leaves the question open,
// or if the input ends.
func (t *Terminal) Ask(ctx context.Context, q Question, accept func(answer string) error) error {
	fmt.Fprintf(t.out, "\n%s\n", q.Text)
	for _, text := range q.Help {
		t.printWrapped(text)
	}
	if q.Proposal != "" {
		fmt.Fprintf(t.out, "  Press Enter for: %s\n", q.Proposal)
	}
	for {
		answer, err := t.readAnswer(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if answer == "" {
			answer = q.Proposal
		}
		if err != nil || answer == "" {
			return err
		}
		if err = accept(answer); err == nil {
			return nil
		}
		t.printWrapped(err.Error())
	}
}

// AwaitEnter waits for a line, and returns io.EOF if the input ends first.
func (t *Terminal) AwaitEnter(ctx context.Context) error {
	_, err := t.answers.readLine(ctx)
	return err
}

// readAnswer reads one line, or several that end with a backslash, as those of a pasted command do.
func (t *Terminal) readAnswer(ctx context.Context) (answer string, err error) {
	for isContinued := true; isContinued && err == nil && len(answer) <= maxLineBytes; {
		var line string
		fmt.Fprint(t.out, "  > ")
		line, err = t.answers.readLine(ctx)
		line, isContinued = strings.CutSuffix(strings.TrimSpace(line), `\`)
		answer += line
	}
	return answer, err
}

func (t *Terminal) printWrapped(text string) { output.PrintLines(t.out, report.Wrap("  ", text)) }
