package goclock

import (
	"context"
	"debug/buildinfo"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
)

//go:embed clocklink/main.go follow/follow.go follow/*.s source/selftest.go
var sources embed.FS

func sourceByName() map[string][]byte {
	all := map[string][]byte{}
	paths, _ := fs.Glob(sources, "*/*") // embedded files cannot fail
	for _, path := range paths {
		all[filepath.Base(path)], _ = sources.ReadFile(path)
	}
	return all
}

// linkStepTag only marks the build information of clocklink.
const linkStepTag = "outboxtest_clocklink"

// IsLinkStep reports whether a program is the one that a [LinkStep] puts between the go command and its tools.
func IsLinkStep(build *buildinfo.BuildInfo) bool {
	return slices.Contains(build.Settings, debug.BuildSetting{Key: "-tags", Value: linkStepTag})
}

// install returns the path of command clocklink. It gets that path only after a self-test has passed with it.
func (c cache) install(ctx context.Context, t toolchain, env []string) (path string, err error) {
	if path = filepath.Join(c.dir, "clocklink"); exists(path) {
		return path, nil
	}
	dir, err := os.MkdirTemp(c.dir, "selftest-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	for name, content := range sourceByName() {
		if err := atomicfile.WriteBytes(filepath.Join(c.dir, name), content); err != nil {
			return "", err
		}
	}
	// The environment is that of the service's build, so the two share the compiled standard library.
	build := func(program, flag, source string) error {
		cmd := exec.CommandContext(ctx, filepath.Join(t.GOROOT, "bin", "go"), "build", flag, "-o", program, source)
		// Without modules, Go ignores flags such as -mod=vendor in GOFLAGS.
		cmd.Dir, cmd.Env = c.dir, slices.Concat(env, []string{"GOROOT=" + t.GOROOT, "GOTOOLCHAIN=local", "GO111MODULE=off"})
		return run(cmd)
	}
	untested, selfTest := dir+".clocklink", filepath.Join(dir, "selftest")
	defer os.Remove(untested)
	if err := build(untested, "-tags="+linkStepTag, "main.go"); err != nil {
		return "", fmt.Errorf("the link step does not compile: %w", err)
	}
	if err := build(selfTest, toolexecFlag(untested), "selftest.go"); err != nil {
		return "", fmt.Errorf("the self-test does not compile: %w", err)
	}
	if err := runWhileSkipping(ctx, selfTest); err != nil {
		return "", fmt.Errorf("the self-test failed: %w", err)
	}
	return path, os.Rename(untested, path)
}

func toolexecFlag(program string) string { return "-toolexec='" + program + "'" }
