package target

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/logcause"
)

// TargetError says that the target or its manifest has a problem that prevents a trial. Such an error means bad
// input, and is not a verdict.
type TargetError struct {
	Stage    Stage
	Instance string // may be empty
	// DatabaseOwner is the key of the consumer whose own database cannot be created, or "".
	DatabaseOwner string
	What          string
	// Mend is a text that tells the user how to fix the problem. The text may be empty.
	Mend string
	// Cause is the line of the log that most likely says why the process failed, without colour codes and passwords. It
	// may be empty.
	Cause string
	// Log is the end of the output of the instance or the command. It may be empty.
	Log string
	// LogPath is the file with the whole output. The file goes with the session.
	LogPath string
	// Attempts lists where an isolated instance or command has tried to connect.
	Attempts []isolate.Attempt
	// Refused describes those of the attempts that led nowhere. They need not be the cause. It may be empty.
	Refused string
}

func (e *TargetError) Error() string {
	text := e.Summary()
	if e.Mend != "" {
		text += "; " + e.Mend
	}
	if e.Refused != "" {
		text += "; " + e.Refused
	}
	if e.Log != "" {
		text += "; " + e.Log
	}
	return text
}

// Summary says what failed and quotes the cause. It has neither the fix nor the end of the log.
func (e *TargetError) Summary() string {
	text := e.What
	if e.Instance != "" {
		text = e.Instance + " " + text
	}
	if e.Cause != "" {
		text += "; its log says: " + e.Cause
	}
	return text
}

// withLog adds the end of a log, and the cause that the log names.
func (e *TargetError) withLog(l processLog) *TargetError {
	e.Log, e.LogPath, e.Cause = l.tail(), l.path, logcause.Find(l.text).Text
	return e
}

// Role returns the role of the instance, or an empty string if the error is not about an instance.
func (e *TargetError) Role() string {
	return string(history.RoleOf(e.Instance))
}

// Stage names the step of a trial at which a [TargetError] happened, such as the build or the start of a process.
type Stage string

// These constants list the stages in the order in which a trial reaches them.
const (
	StageManifest  Stage = "manifest"  // a part of the manifest does not compile
	StageBuild     Stage = "build"     // a build command fails
	StageServices  Stage = "services"  // a side service does not start, or exits
	StageSchema    Stage = "schema"    // the template database cannot be created
	StageStart     Stage = "start"     // a program cannot be started
	StageReady     Stage = "ready"     // an instance is not ready in time
	StageExit      Stage = "exit"      // an instance exited by itself
	StageRelay     Stage = "relay"     // the app does not accept the request of a scheduled relay
	StageSetup     Stage = "setup"     // a setup step fails
	StageOrder     Stage = "order"     // the app does not accept an order
	StageCommitted Stage = "committed" // the manifest's `committed` query fails
	StagePending   Stage = "pending"   // the manifest's `pending` query fails
	StageGivesUp   Stage = "gives-up"  // the manifest's query limits.gives-up fails
	StageLog       Stage = "log"       // the broker's log is too long
	StageApplied   Stage = "applied"   // the manifest's `applied` query fails
)

// FixRunInForeground is the suggested fix for a role whose child process keeps running after the role's main process
// has ended.
const FixRunInForeground = "start it in the foreground: it must not daemonize, or hand its work to a process outside its process group"

// maxLogTailBytes is how much of the end of a log an error shows.
const maxLogTailBytes = 2000

// extraStackFramesPattern is a pattern for the frames of a stack trace after the first three. These frames would
// push the error message out of the part of the log that is shown.
var extraStackFramesPattern = regexp.MustCompile(`(?m)^((?:[ \t]+at .*\n){3})(?:[ \t]+at .*\n)+`)

// processLog is the output of a process, without colour codes and passwords.
type processLog struct{ path, text string }

// maxSearchedLogBytes limits the search for a cause. It is enough for the longest stack traces of a JVM.
const maxSearchedLogBytes = 256 << 10

func newProcessLog(path, text string) processLog {
	return processLog{path, logcause.Clean(text[max(0, len(text)-maxSearchedLogBytes):])}
}

func readProcessLog(path string) processLog {
	text, _ := os.ReadFile(path) // a missing log counts as empty
	return newProcessLog(path, string(text))
}

func (l processLog) tail() string { return formatLogTail(filepath.Base(l.path), []byte(l.text)) }

func formatLogTail(name string, text []byte) string {
	if len(text) == 0 {
		return "its log is empty"
	}
	lines := bytes.SplitAfter(extraStackFramesPattern.ReplaceAll(text, []byte("$1\t...\n")), []byte("\n"))
	// A process that keeps crashing writes the same line many times, so show that line once. Keep repeated lines
	// that are indented, because they are the stack frames of a recursive function.
	lines = slices.CompactFunc(lines, func(a, b []byte) bool { return bytes.Equal(a, b) && !bytes.ContainsAny(a[:min(1, len(a))], " \t") })
	if text = bytes.Join(lines, nil); len(text) > maxLogTailBytes {
		text = text[len(text)-maxLogTailBytes:]
		if _, wholeLines, ok := bytes.Cut(text, []byte("\n")); ok {
			text = wholeLines
		}
	}
	return fmt.Sprintf("the end of its log (%s):\n%s", name, text)
}

// maskSecrets replaces each secret in the text with asterisks.
func maskSecrets(text string, secrets []string) string {
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return text
}
