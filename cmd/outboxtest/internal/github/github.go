// Package github writes to the log and the summary page of a GitHub Actions job.
//
// GitHub's runner executes some log lines as workflow commands. Reports can contain a target's output, so the
// package escapes all text except outboxtest's own annotations.
package github

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Log is a writer for the log of a GitHub Actions job. If a text looks like a workflow command, Log inserts a
// space so that the runner does not execute it.
type Log struct {
	mu sync.Mutex
	w  io.Writer
	// visibleCharsInLine is the number of visible characters in the current line so far.
	visibleCharsInLine  int
	lastTwoVisibleChars [2]rune
}

// Wrap returns a [*Log] around w when this process runs in GitHub Actions, and w itself otherwise.
func Wrap(w io.Writer) io.Writer {
	if os.Getenv("GITHUB_ACTIONS") != "true" {
		return w
	}
	return &Log{w: w}
}

func (l *Log) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make([]byte, 0, len(text))
	for rest := text; len(rest) > 0; {
		r, n := utf8.DecodeRune(rest)
		if l.recordCharAndDetectWorkflowCommand(r) {
			out = append(out, ' ')
		}
		out = append(out, rest[:n]...)
		rest = rest[n:]
	}
	if _, err := l.w.Write(out); err != nil {
		return 0, err
	}
	return len(text), nil
}

// recordCharAndDetectWorkflowCommand records the next character, and reports whether that character turns the line into a workflow
// command. A line is a command if it starts with "::" or contains "##[". The runner ignores invisible characters.
func (l *Log) recordCharAndDetectWorkflowCommand(r rune) bool {
	if r == '\n' || r == '\r' {
		l.visibleCharsInLine, l.lastTwoVisibleChars = 0, [2]rune{}
		return false
	}
	if !unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S) {
		return false
	}
	isCommand := r == ':' && l.visibleCharsInLine == 1 && l.lastTwoVisibleChars[1] == ':' || r == '[' && l.lastTwoVisibleChars == [2]rune{'#', '#'}
	l.visibleCharsInLine++
	l.lastTwoVisibleChars = [2]rune{l.lastTwoVisibleChars[1], r}
	return isCommand
}

// WriteCommands prints workflow commands, such as annotations, without escaping them.
func (l *Log) WriteCommands(lines ...string) error {
	for _, line := range lines {
		if _, err := fmt.Fprintln(l.w, line); err != nil {
			return fmt.Errorf("print the annotations: %w", err)
		}
	}
	return nil
}

// jsonEscapingWriter is a writer for JSON in a job's log. It cannot insert spaces as [Log] does, because that would change
// the data. Instead it replaces the bracket in "##[" with a JSON escape, which is safe because "##[" can only
// occur inside a string. The prefix "::" needs no escaping, because no line of JSON starts with a colon.
type jsonEscapingWriter struct{ w io.Writer }

func (j jsonEscapingWriter) Write(text []byte) (int, error) {
	if _, err := j.w.Write(bytes.ReplaceAll(text, []byte("##["), []byte(`##\u005b`))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// ForJSON returns a writer for JSON that writes to the same stream as w. Unlike [Log], that writer inserts no
// spaces. The argument w must be a writer that [Wrap] returned.
func ForJSON(w io.Writer) io.Writer {
	if log, ok := w.(*Log); ok {
		return jsonEscapingWriter{log.w}
	}
	return w
}

// AppendSummary calls write to add Markdown to the summary page of the job. The runner creates
// the summary file. If the file is missing, as it is inside a container, nothing is written.
func AppendSummary(write func(io.Writer) error) error {
	f, err := os.OpenFile(os.Getenv("GITHUB_STEP_SUMMARY"), os.O_APPEND|os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open the job's summary: %w", err)
	}
	defer f.Close()
	if err := write(f); err != nil {
		return fmt.Errorf("write the job's summary: %w", err)
	}
	return nil
}

// PathInRepository returns the path of a file relative to the root of the job's repository.
// It returns "" if there is no such file in that repository.
func PathInRepository(file string) string {
	root := os.Getenv("GITHUB_WORKSPACE")
	if info, err := os.Stat(file); err != nil || info.IsDir() || root == "" {
		return ""
	}
	if relative, err := filepath.Rel(realPath(root), realPath(file)); err == nil && filepath.IsLocal(relative) {
		return filepath.ToSlash(relative)
	}
	return ""
}

// realPath returns an absolute path without links, because a runner may name its workspace through one.
func realPath(path string) string {
	path, _ = filepath.Abs(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}
