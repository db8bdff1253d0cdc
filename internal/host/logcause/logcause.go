// Package logcause finds the line of a program's log that most likely says why the program failed. It knows the
// shapes of common runtimes and loggers, and returns nothing if no line looks like an error.
package logcause

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const (
	// MaxBytes is the maximum length of a cause.
	MaxBytes = 400
	// maxLineBytes is how much of a line is searched, unless it is JSON.
	maxLineBytes = 4000
	// maxLinesAfterTrace is how many lines a program may log after the exception that ends it. An exception that is
	// further from a later error was survived.
	maxLinesAfterTrace = 25
)

var (
	escapePattern      = lazyregexp.New(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(\x07|\x1b\\)|\([0-~])`)
	urlPasswordPattern = lazyregexp.New(`(://[^\s:/@]*:)[^\s/]+@`)
	passwordPattern    = lazyregexp.New(`(?i)((?:password|passwd|pwd|secret|secret_?(?:access_?)?key|api_?key)\\?["']?(?:=|: ?))(?:\\?"[^"\n]*"|'[^'\n]*'|\*\*\*|[^\s,;&"')]+)`)

	// fatalPattern matches an exception, a panic, a fatal log level, or the complaint of a shell or of PostgreSQL.
	fatalPattern = lazyregexp.New(`^(Caused by: |panic: |fatal error: |Exception in thread |Unhandled exception|ERROR: |error: |FAILED: |psql:.*ERROR: )` +
		`|^([\w$]+\.)*[\w$]*(Error|Exception)( \[\w+\])?(:|$)|^[a-z_][\w$]*(\.[\w$]+)+: \S` +
		`|\b(FATAL|CRITICAL|PANIC|FTL)\b|level=(fatal|panic)|: (command )?not found$|: (No such file or directory|Permission denied)$`)
	errorPattern = lazyregexp.New(`\b(ERROR|ERRO|ERR|SEVERE)\b|(?i:level=error|\[error\])|\w(Error|Exception): `)
	// complaintPattern matches a line without a log level, such as that of Go's log.Fatal.
	complaintPattern = lazyregexp.New(`(?i)\b(error|fail(s|ed|ure)?|cannot|can't|could not|couldn't|unable|refused|denied|invalid|missing|required|must|unknown|no such|not (set|found)|does not exist|in use|timed out|timeout)\b`)
	harmlessPattern  = lazyregexp.New(`\b(INFO|INF|DEBUG|DBG|TRACE)\b|level=(info|debug)`)
	// epiloguePattern matches what launchers and servers add after the error that matters.
	epiloguePattern = lazyregexp.New(`^(npm (ERR!|error)|exit status \d|make(\[\d+\])?: \*\*\*|Node\.js v|error Command failed|\(Background on this error|gunicorn\.errors\.HaltServer)` +
		`|ELIFECYCLE|Application startup failed|Worker failed to boot|Worker \(pid:\d+\) exited|Shutting down: Master` +
		`|^\[ERROR\] *($|-> \[Help|\[Help|To see the full|Re-run Maven|For more information)`)
)

// Clean returns a log without colour codes, other control characters, and whatever looks like a password.
func Clean(log string) string {
	log = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, escapePattern.ReplaceAllString(strings.ToValidUTF8(log, "?"), ""))
	return maskPasswords(log)
}

func maskPasswords(text string) string {
	return passwordPattern.ReplaceAllString(urlPasswordPattern.ReplaceAllString(text, "$1***@"), "$1***")
}

// Cause is what a log says about a failure.
type Cause struct {
	// Text is one line of at most [MaxBytes], or "" if the log names no error.
	Text string
	// Line is the log's line from which Text begins.
	Line string
}

type severity int

const (
	harmless severity = iota
	complaint
	severe
	fatal
)

// Find returns the cause in a log that [Clean] has returned. That is the last exception or fatal line, or else the
// last error, or else the last line if it is a complaint.
func Find(log string) Cause {
	lines := strings.Split(log, "\n")
	var latestError Cause
	distance, isLast := 0, true
	for i, line := range slices.Backward(lines) {
		if strings.TrimSpace(line) == "APPLICATION FAILED TO START" {
			if report := springReport(lines[i+1:]); report.Text != "" {
				return report
			}
		}
		if strings.TrimSpace(line) == "" || isFrame(line) || IsEpilogue(line) {
			continue
		}
		text, level := readLine(line)
		switch {
		case level == fatal:
			return newCause(text+continuation(text, lines[i+1:]), line)
		case latestError.Text != "":
			if distance++; distance > maxLinesAfterTrace {
				return latestError
			}
		case level == severe, level == complaint && isLast:
			latestError = newCause(text+continuation(text, lines[i+1:]), line)
		}
		isLast = false
	}
	return latestError
}

// IsEpilogue reports whether a line is one that a launcher or a server adds after every error.
func IsEpilogue(line string) bool { return epiloguePattern.MatchString(line) }

// isFrame reports whether a line is indented as a part of a stack trace, or of the source that a runtime shows.
func isFrame(line string) bool { return line[0] == '\t' || strings.HasPrefix(line, "  ") }

// readLine returns what a line says, and how bad that is.
func readLine(line string) (string, severity) {
	if text, level, isJSON := readJSONLine(line); isJSON {
		return text, level
	}
	line = line[:min(len(line), maxLineBytes)]
	switch {
	case harmlessPattern.MatchString(line[:min(len(line), 60)]):
		return line, harmless
	case fatalPattern.MatchString(line):
		return line, fatal
	case errorPattern.MatchString(line):
		return line, severe
	case complaintPattern.MatchString(line):
		return line, complaint
	}
	return line, harmless
}

// readJSONLine returns the message and the error of a structured log's record.
func readJSONLine(line string) (text string, level severity, isJSON bool) {
	var record map[string]any
	if !strings.HasPrefix(line, "{") || json.Unmarshal([]byte(line), &record) != nil {
		return "", harmless, false
	}
	first := func(names ...string) string {
		for _, name := range names {
			value := record[name]
			if nested, ok := value.(map[string]any); ok {
				value = nested["message"]
			}
			if text, ok := value.(string); ok && text != "" {
				return text
			}
		}
		return ""
	}
	const pinoWarning, pinoError, pinoFatal = 40, 50, 60
	message, detail := first("msg", "message", "event"), first("error", "err", "error.message", "exception")
	number, _ := record["level"].(float64)
	switch name := strings.ToLower(first("level", "severity", "levelname", "log.level", "lvl")); {
	case name == "fatal", name == "panic", name == "critical", number == pinoFatal:
		level = fatal
	case name == "error", number == pinoError:
		level = severe
	case detail != "" && (strings.HasPrefix(name, "warn") || number == pinoWarning): // a relay logs an error that it will retry as a warning
		level = complaint
	}
	if message != "" && detail != "" && !strings.Contains(message, detail) {
		message += ": " + detail
	}
	return Clean(cmp.Or(message, detail, line)), level, true // the record's escapes may have hidden a password
}

// continuation returns the next line of a message whose first line ends with a colon.
func continuation(text string, following []string) string {
	next := slices.IndexFunc(following, func(line string) bool { return strings.TrimSpace(line) != "" })
	if !strings.HasSuffix(strings.TrimSpace(text), ":") || next < 0 || strings.HasPrefix(strings.TrimSpace(following[next]), "at ") {
		return ""
	}
	return " " + following[next]
}

// springReport returns the description in the report that follows Spring Boot's banner of failure.
func springReport(lines []string) Cause {
	begin, end := slices.Index(lines, "Description:")+1, slices.Index(lines, "Action:")
	if end < begin {
		end = min(len(lines), begin+2)
	}
	description := slices.DeleteFunc(slices.Clone(lines[begin:end]), func(line string) bool { return strings.TrimSpace(line) == "" })
	if begin == 0 || len(description) == 0 {
		return Cause{}
	}
	return newCause(strings.Join(description, " "), description[0])
}

func newCause(text, line string) Cause {
	// Joining two lines can put a password behind its name.
	text = maskPasswords(strings.Join(strings.Fields(text), " "))
	if len(text) > MaxBytes {
		const gap, tailBytes = " ... ", MaxBytes / 3 // the reason often comes last, after a long statement
		text = text[:MaxBytes-len(gap)-tailBytes] + gap + text[len(text)-tailBytes:]
	}
	return Cause{strings.ToValidUTF8(text, ""), line}
}
