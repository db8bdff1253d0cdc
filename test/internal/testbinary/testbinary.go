// Package testbinary builds a copy of the running test binary without the race detector. Tests start their own
// binary hundreds of times, as roles and as servers. The race detector would more than double the cost of each of
// these child processes. The harness itself runs in the test process, so it is still checked for races.
package testbinary

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
)

// WithoutRace returns the path of a test binary that has no race detector. If the running binary has no race
// detector, WithoutRace returns the path of the running binary. Otherwise WithoutRace compiles the tests of the
// package in the working directory, and puts the new binary in dir. The caller must remove dir. If the build
// fails, the error includes the output of the go command.
func WithoutRace(dir string) (path string, err error) {
	path = filepath.Join(dir, "plain.test")
	// Vet is turned off, because it would analyze every dependency. Debug information is left out, because nobody
	// debugs this binary.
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
