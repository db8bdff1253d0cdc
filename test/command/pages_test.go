package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
)

// shownCommand matches a command on its own line, or a command with arguments between backticks.
var shownCommand = regexp.MustCompile("(?m)^ *(?:[-$] |\\./)?((?:outboxtest (?:run|incidents|replay|merge|demo|doctor|init|check|list)\\b|make [a-z-]+(?:$|  )).*)|`(outboxtest [a-z]+ [^`]+|make [^`]+)`")

// This test only parses the commands. The test in pages_whole_test.go executes them.
func TestTheCommandsOfThePagesParse(t *testing.T) {
	forEachPage(t, func(t *testing.T, lines []string) {
		for _, line := range lines {
			if goal, ok := strings.CutPrefix(line, "make "); ok {
				inShell(t, "../..", "make -n "+goal, statusPass)
			} else {
				parses(t, line)
			}
		}
	})
}

// TestTheTutorial executes the tutorial's init, and so also covers the README's command for the shop.
func TestTheREADMEHasTheInitOfTheTutorial(t *testing.T) {
	line := regexp.MustCompile(`outboxtest init --yes --record .*\n`).FindString(textOf(t, "../../README.md"))
	if line == "" || !strings.Contains(textOf(t, tutorial), "$ "+line) {
		t.Errorf("the tutorial lacks the README's command %q", line)
	}
}

// forEachPage runs a parallel subtest for each page of the docs that shows commands.
func forEachPage(t *testing.T, test func(t *testing.T, lines []string)) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil || len(commandsOf(t, "../../README.md")) < 5 {
		t.Fatalf("the pages or their commands are not found: %v", err)
	}
	for _, page := range append(pages, "../../README.md", "../../targets/thirdparty/findings.md", "../../targets/thirdparty/recall.md") {
		if lines := commandsOf(t, page); len(lines) > 0 {
			t.Run(filepath.Base(page), func(t *testing.T) {
				t.Parallel()
				test(t, lines)
			})
		}
	}
}

func commandsOf(t *testing.T, page string) (lines []string) {
	t.Helper()
	text := strings.ReplaceAll(textOf(t, page), "\\\n", "") // a command may go on in the next line
	for _, m := range shownCommand.FindAllStringSubmatch(text, -1) {
		if line, _, _ := strings.Cut(m[1]+m[2], "  #"); !slices.Contains(lines, line) {
			lines = append(lines, strings.ReplaceAll(line, "\n", " "))
		}
	}
	return lines
}

func textOf(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// narrowed is a shell function that adds flags to outboxtest run, so that a run takes only seconds. A quick run
// refuses other orders and points.
const narrowed = `outboxtest() {
	case "$*" in
	incidents*--list*|incidents*--from*|incidents*--only*) ;;
	incidents*) set -- "$@" --only big-ids/32-bit ;;
	demo*http|demo*smtp) set -- "$@" --only polling,mark-on-any-status,new-id-for-each-retry ;;
	run*--quick*) set -- "$@" --depth 1 --replays 1 --faults kill ;;
	run*) set -- "$@" --orders 1 --depth 1 --jobs 1 --replays 1 --faults kill,cut --points 'broker "publish" #1 before' --explore-trials 1 ;;
	esac
	command outboxtest "$@"
}
`

func inShell(t *testing.T, dir, script string, want int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", narrowed+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "TMPDIR=", "MAKEFLAGS=")
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
		t.Errorf("%s: %v, want status %d\n%s", script, err, want, out)
	}
}

// parses checks a command's flags, and the files of the checkout that it names.
func parses(t *testing.T, line string) {
	t.Helper()
	words, err := shellwords.Parse(line)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	// With --help, the command parses its flags and does nothing else.
	rest := words[1:]
	if end := slices.Index(rest, "--"); end >= 0 { // the user's own command follows
		rest = rest[:end]
	}
	if out, err := command(t, append(rest, "--help")...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
	for _, word := range rest {
		if strings.HasPrefix(word, "targets/") {
			textOf(t, "../../"+word)
		}
	}
}
