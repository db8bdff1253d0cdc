package proc

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// DefaultMaxLog is the size of a log when [Spec.MaxLog] is zero, in bytes.
const DefaultMaxLog = 1 << 20

// MaxLine is the longest line [Process.ReadLine] returns whole, in bytes.
const MaxLine = 1 << 20

// The harness recognizes its processes and its guard by these environment variables.
const (
	runVariable     = "OUTBOXTEST_RUN"
	processVariable = "OUTBOXTEST_PROCESS"
	guardVariable   = "OUTBOXTEST_GUARD"
)

// Credential is the user that a process runs as. Only root can choose a different user.
type Credential struct {
	UID, GID uint32
}

// Spec says what to start.
type Spec struct {
	// Name is for people: relay.0, postgres.
	Name string
	// Argv is the program and its arguments. A program name without a slash is looked up in the PATH of Env. A
	// relative path starts at Dir.
	Argv []string
	// Dir is the working directory. Empty means that of the harness.
	Dir string
	// Env is the whole environment, as NAME=value. Nil means that of the harness. Start adds the tokens that
	// identify the process.
	Env []string
	// Log is the file that standard error is appended to, and standard output too unless Stdout is set. If Log is
	// empty, only [Process.Tail] has the output. The output is always read, so a flood never blocks the process.
	Log string
	// MaxLog limits how many bytes of this process's output go to the file. The first and the last half of that
	// size are kept, and a line between them says how much was left out. Zero means DefaultMaxLog.
	MaxLog int64
	// Secrets are replaced by *** in the log and in Tail.
	Secrets []string
	// Stdin gives the caller the standard input, through [Process.Stdin]. Otherwise the input is empty.
	Stdin bool
	// Stdout gives the caller the standard output, see [Process.ReadLine].
	Stdout bool
	// Watch, if set, is called with each line of standard output and standard error as it arrives. The line has no
	// line ending, is cut to MaxLine bytes, and still contains secrets. Two goroutines may call Watch
	// concurrently, and the process's output waits until Watch returns.
	Watch func(line string)
	// User runs the process as another user. Nil means the current user.
	User *Credential
	// Guard kills the process if the harness dies. If it is nil, the process survives.
	Guard *Guard
	// Tree makes Kill list the descendants before it kills. Set it for programs whose children start a new session
	// and wipe their environment. It costs a scan of /proc before the kill.
	Tree bool
}

// findProgram finds the program, with an error that a user can act on.
func (s Spec) findProgram(env []string) (string, error) {
	if len(s.Argv) == 0 || s.Argv[0] == "" {
		return "", errors.New("no command given")
	}
	program := s.Argv[0]
	if s.Dir != "" {
		if info, err := os.Stat(s.Dir); err != nil {
			return "", fmt.Errorf("its working directory: %w", err)
		} else if !info.IsDir() {
			return "", fmt.Errorf("its working directory %s is not a directory", s.Dir)
		}
	}
	if strings.ContainsRune(program, filepath.Separator) {
		if filepath.IsAbs(program) {
			return program, nil
		}
		absolute, err := filepath.Abs(filepath.Join(s.Dir, program))
		if err != nil {
			return "", fmt.Errorf("the path of %s: %w", program, err)
		}
		return absolute, nil
	}
	search := os.Getenv("PATH")
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, "PATH="); ok {
			search = value
		}
	}
	for _, dir := range filepath.SplitList(search) {
		// An empty or relative PATH entry would run whatever is in the working directory.
		if !filepath.IsAbs(dir) {
			continue
		}
		if found, err := exec.LookPath(filepath.Join(dir, program)); err == nil {
			return found, nil
		}
	}
	return "", fmt.Errorf("%s is not on the PATH: install it, or give its path", program)
}

// environment returns Env with this process's tokens, which replace any inherited tokens.
func (s Spec) environment(token string) []string {
	env := s.Env
	if env == nil {
		env = os.Environ()
	}
	env = slices.DeleteFunc(slices.Clone(env), isToken)
	if s.Guard != nil {
		env = append(env, runVariable+"="+s.Guard.Token())
	}
	return append(env, processVariable+"="+token)
}

func isToken(entry string) bool {
	return strings.HasPrefix(entry, runVariable+"=") || strings.HasPrefix(entry, processVariable+"=") ||
		strings.HasPrefix(entry, guardVariable+"=")
}
