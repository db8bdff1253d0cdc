// Package testbinary makes the binary of the tests that run once more, for the processes
// that they start by the hundred: the harness plays its roles and servers with its own
// binary, and the race detector more than doubles what such a process costs. What the
// tests look at for races is the harness, which runs in the tests' own process.
package testbinary

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
)

// WithoutRace returns the path of the running test binary, or where that has the race
// detector, of one without it. It is built in dir, which the caller removes, from the
// package in the working directory, where go test has its tests begin. The error is that
// of the go command, with what it said.
func WithoutRace(dir string) (path string, err error) {
	path = filepath.Join(dir, "plain.test")
	// To vet it would analyse every dependency, and nobody debugs this binary.
	build := []string{"test", "-c", "-vet=off", "-ldflags=-w", "-o", path}
	race := false
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "-race":
				race = s.Value == "true"
			case "-tags":
				build = append(build, "-tags="+s.Value)
			}
		}
	}
	if !race {
		return os.Executable()
	}
	if out, err := exec.Command("go", append(build, ".")...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the tests without the race detector: %w: %s", err, out)
	}
	return path, nil
}
