package proc

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// DefaultMaxLogBytes is the size limit of a log when [Spec.MaxLogBytes] is zero.
const DefaultMaxLogBytes = 1 << 20

// MaxLineBytes is the length above which [Process.ReadLine] truncates a line.
const MaxLineBytes = 1 << 20

// The harness uses these environment variables to recognize the processes that it has started, including the guard
// process.
const (
	runTokenEnvVar     = "OUTBOXTEST_RUN"
	processTokenEnvVar = "OUTBOXTEST_PROCESS"
	guardEnvVar        = "OUTBOXTEST_GUARD"
)

// Credential is the user that a process runs as. Only root can choose a different user.
type Credential struct {
	UID, GID uint32
}

// Root is another root folder than this machine's, such as that of an image.
type Root struct {
	// Path is the folder as [Spec.Launch] sees it.
	Path string
	// User is nil if the process keeps its user.
	User   *Credential
	Groups []uint32
	// FindProgram returns a path below the root, for a working directory and a value of PATH.
	FindProgram func(program, dir, searchPath string) (string, error)
}

func (r *Root) applyTo(a *syscall.SysProcAttr) {
	if a.Chroot = r.Path; r.User != nil {
		a.Credential = &syscall.Credential{Uid: r.User.UID, Gid: r.User.GID, Groups: r.Groups}
	}
}

// Spec describes a process to start.
type Spec struct {
	// Name identifies the process in messages, for example "relay.0" or "postgres".
	Name string
	// Argv is the program and its arguments. A program name without a slash is looked up in the PATH variable of
	// Env. A relative program path is resolved from Dir.
	Argv []string
	// Dir is the working directory. If Dir is empty, the process uses the harness's working directory.
	Dir string
	// Env is the whole environment, as NAME=value entries. If Env is nil, the process inherits the harness's
	// environment. Start adds the variables OUTBOXTEST_RUN and OUTBOXTEST_PROCESS, which identify the process.
	Env []string
	// LogPath is the file to which standard error is appended. Standard output goes to the same file, unless
	// PipeStdout is set. If LogPath is empty, the output is available only from [Process.Tail]. The harness always
	// reads the logged output, so a process that logs a lot never blocks.
	LogPath string
	// MaxLogBytes is the maximum number of output bytes that are written to the log file. If the output is longer,
	// its middle part is left out, and a line in the file says how many bytes are missing. Zero means
	// DefaultMaxLogBytes.
	MaxLogBytes int64
	// Secrets are replaced by *** in the log and in Tail.
	Secrets []string
	// PipeStdin lets the caller write to the standard input through [Process.Stdin]. If PipeStdin is false, the
	// standard input is empty.
	PipeStdin bool
	// PipeStdout lets the caller read the standard output through [Process.ReadLine].
	PipeStdout bool
	// OnLine, if set, is called with each line of standard output and standard error as it arrives. The line has
	// no line ending, and is truncated to MaxLineBytes. Secrets in the line are not masked. Two goroutines may
	// call OnLine concurrently. No further output is read from a stream until the call returns.
	OnLine func(line string)
	// User is the user that the process runs as. Nil means the current user.
	User *Credential
	// Guard is the guard process that kills this process if the harness dies. If Guard is nil, this process
	// survives the harness.
	Guard *Guard
	// KillsTree makes Kill list the process's descendants first, and kill them too. Set KillsTree for programs
	// whose children call setsid and clear their environment variables. Listing the descendants costs one scan of
	// /proc.
	KillsTree bool
	// Launch, if set, is called in place of the command's Start method. It must set the command's Process to a child
	// of the harness that leads its own process group. The command's standard streams are files or nil.
	Launch func(*exec.Cmd) error
	// Root is nil for a program of this machine. Otherwise the program and Dir are below it.
	Root *Root
	// StopSignal is what [Process.RequestStop] sends. Zero means SIGTERM.
	StopSignal syscall.Signal
}

// Program returns the path of the program that the spec would start.
func (s Spec) Program() (string, error) { return s.findProgram(s.Env) }

// findProgram returns the path of the program to start. An error tells the user what to fix.
func (s Spec) findProgram(env []string) (string, error) {
	if len(s.Argv) == 0 || s.Argv[0] == "" {
		return "", errors.New("no command given")
	}
	program, search := s.Argv[0], os.Getenv("PATH")
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, "PATH="); ok {
			search = value
		}
	}
	if s.Root != nil {
		return s.Root.FindProgram(program, s.Dir, search)
	}
	return s.findOnMachine(program, search)
}

func (s Spec) findOnMachine(program, search string) (string, error) {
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

// environment returns Env with OUTBOXTEST_RUN and OUTBOXTEST_PROCESS set for this process. Inherited values of
// these variables are removed.
func (s Spec) environment(token string) []string {
	env := s.Env
	if env == nil {
		env = os.Environ()
	}
	env = slices.DeleteFunc(slices.Clone(env), isTrackingEnvEntry)
	if s.Guard != nil {
		env = append(env, runTokenEnvVar+"="+s.Guard.Token())
	}
	return append(env, processTokenEnvVar+"="+token)
}

func isTrackingEnvEntry(entry string) bool {
	return strings.HasPrefix(entry, runTokenEnvVar+"=") || strings.HasPrefix(entry, processTokenEnvVar+"=") ||
		strings.HasPrefix(entry, guardEnvVar+"=")
}
