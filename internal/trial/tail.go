package trial

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// tailShown is how much of the end of a log a person is shown, in bytes.
const tailShown = 2000

// deepFrames finds the frames of a stack trace behind its first three, which would push the error out of sight.
var deepFrames = regexp.MustCompile(`(?m)^((?:[ \t]+at .*\n){3})(?:[ \t]+at .*\n)+`)

// tail is the end of the instance's log, for an error that a person reads.
func (in *instance) tail() string {
	in.mu.Lock()
	p := in.process
	in.mu.Unlock()
	if p != nil {
		// The file gets the end of a long log only with the process's own.
		return shown(filepath.Base(in.spec.Log), []byte(p.Tail()))
	}
	return logTail(in.spec.Log)
}

func logTail(path string) string {
	text, _ := os.ReadFile(path) // a log that is not there is empty
	return shown(filepath.Base(path), text)
}

func shown(name string, text []byte) string {
	if len(text) == 0 {
		return "its log is empty"
	}
	lines := bytes.SplitAfter(deepFrames.ReplaceAll(text, []byte("$1\t...\n")), []byte("\n"))
	// A crash loop writes one line again and again. A recursion's frames are indented, and stay.
	lines = slices.CompactFunc(lines, func(a, b []byte) bool { return bytes.Equal(a, b) && !bytes.ContainsAny(a[:min(1, len(a))], " \t") })
	if text = bytes.Join(lines, nil); len(text) > tailShown {
		text = text[len(text)-tailShown:]
		if _, whole, ok := bytes.Cut(text, []byte("\n")); ok {
			text = whole
		}
	}
	return fmt.Sprintf("the end of its log (%s):\n%s", name, text)
}
