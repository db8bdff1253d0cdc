package clock

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
)

//go:embed library/clock.c
var source string

// ShippedName is the name of the compiled library in a release archive, where it stands beside the command.
const ShippedName = "outboxtest-clock.so"

// Library is the compiled library, in a folder that the servers' users can read too.
type Library struct{ dir string }

func (l *Library) path() string { return filepath.Join(l.dir, ShippedName) }

// Install puts the library into dir, and tests it. The error says why this machine has no clock that skips.
func Install(ctx context.Context, dir string) (*Library, error) {
	if runtime.GOOS != "linux" {
		return nil, errors.New("it works only on Linux")
	}
	l := &Library{dir}
	if err := l.write(ctx); err != nil {
		return nil, err
	}
	if err := errors.Join(os.Chmod(l.path(), 0o755), os.Chmod(dir, 0o755)); err != nil {
		return nil, fmt.Errorf("its library cannot be opened to the servers: %w", err)
	}
	if err := l.test(ctx); err != nil {
		return nil, fmt.Errorf("its self-test failed: %w", err)
	}
	return l, nil
}

func (l *Library) write(ctx context.Context) error {
	content, err := ReadLibrary(ctx)
	if err != nil {
		return err
	}
	return os.WriteFile(l.path(), content, 0o600)
}

// ReadLibrary returns the compiled library from a release or from the user's cache. Without either, it compiles the library and fills the cache.
func ReadLibrary(ctx context.Context) (_ []byte, err error) {
	var shipped, cached string
	if command, err := os.Executable(); err == nil {
		shipped = filepath.Join(filepath.Dir(command), ShippedName)
	}
	if dir, err := usercache.Path("clock"); err == nil {
		cached = filepath.Join(dir, fmt.Sprintf("%.8x-%s.so", sha256.Sum256([]byte(source)), runtime.GOARCH))
	}
	for _, path := range []string{shipped, cached} {
		if content, err := os.ReadFile(path); err == nil {
			return content, nil
		}
	}
	if runtime.GOOS != "linux" {
		return nil, errors.New("only Linux can compile its library")
	}
	content, err := compiled(ctx)
	// Without a cache, the next run compiles the library again.
	if err == nil && cached != "" && os.MkdirAll(filepath.Dir(cached), 0o700) == nil {
		_ = atomicfile.WriteBytes(cached, content)
	}
	return content, err
}

func compiled(ctx context.Context) (_ []byte, err error) {
	dir, err := os.MkdirTemp("", "outboxtest-clock-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	path := filepath.Join(dir, ShippedName)
	if err := Compile(ctx, os.Getenv("CC"), path); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// Compile writes the library to path. The compiler is a command with its flags, and defaults to cc.
func Compile(ctx context.Context, compiler, path string) error {
	argv := strings.Fields(compiler)
	if len(argv) == 0 {
		argv = []string{"cc"}
	}
	if _, err := exec.LookPath(argv[0]); err != nil {
		return fmt.Errorf("its library needs a C compiler once, and %s was not found: install gcc, or use an archive from make release", argv[0])
	}
	cmd := exec.CommandContext(ctx, argv[0], append(argv[1:], "-O2", "-shared", "-fPIC", "-nostdlib", "-fno-stack-protector", "-Wl,-Bsymbolic-functions,-z,lazy",
		"-x", "c", "-", "-x", "none", "-o", path, "-ldl", "-lgcc")...)
	cmd.Stdin = strings.NewReader(source)
	if output, err := cmd.CombinedOutput(); err != nil {
		firstLine, _, _ := strings.Cut(string(output), "\n")
		return fmt.Errorf("%s cannot compile its library: %w: %s", argv[0], err, firstLine)
	}
	return nil
}

// test checks that a program which sleeps for a day ends when the clock skips.
func (l *Library) test(ctx context.Context) (err error) {
	const timeout, day = 10 * time.Second, 24 * time.Hour
	c, err := l.NewClock()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sleep", fmt.Sprint(day.Seconds()))
	cmd.Env = c.Env(nil)
	// The loader only warns of a library that it cannot load, as in a folder that is mounted with noexec.
	warnings := cancelOnWrite{cancel: cancel}
	cmd.Stderr = &warnings
	ended := make(chan error, 1)
	go func() { ended <- cmd.Run() }()
	for {
		c.Alert()
		select {
		case err := <-ended:
			if err != nil {
				return fmt.Errorf("sleep did not follow the clock: %s", cmp.Or(strings.TrimSpace(warnings.text), err.Error()))
			}
			return nil
		case <-time.After(shortestSlice):
			c.Advance(day)
		}
	}
}

// cancelOnWrite keeps the first text that a program writes, and ends that program.
type cancelOnWrite struct {
	cancel func()
	text   string
}

func (w *cancelOnWrite) Write(p []byte) (int, error) {
	w.text = cmp.Or(w.text, string(p))
	w.cancel()
	return len(p), nil
}
