package goclock

import (
	"context"
	"encoding/json"
	"go/version"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// toolchain holds what "go env" says.
type toolchain struct{ GOROOT, GOVERSION, GOFLAGS, GOENV, GOOS, GOARCH string }

// toolchainOf returns the toolchain that a command would use, which depends on the go.mod of its source.
func toolchainOf(ctx context.Context, s proc.Spec) (t toolchain, isFound bool) {
	program, dir := "go", ""
	if isGo(s.Argv[0]) {
		program, dir = s.Argv[0], workDirOfGo(s)
	} else if dir = findGoSource(s.Dir); dir == "" {
		return t, false
	}
	cmd := exec.CommandContext(ctx, program, "env", "-json", "GOROOT", "GOVERSION", "GOFLAGS", "GOENV", "GOOS", "GOARCH")
	cmd.Dir, cmd.Env = dir, s.Env
	output, err := cmd.Output()
	isFound = err == nil && json.Unmarshal(output, &t) == nil
	return t, isFound
}

func isGo(program string) bool { return filepath.Base(program) == "go" }

// workDirOfGo follows the flag -C, which Go accepts only as the first one.
func workDirOfGo(s proc.Spec) string {
	i := slices.IndexFunc(s.Argv, func(word string) bool { return strings.HasPrefix(word, "-") })
	if i < 0 {
		return s.Dir
	}
	flag, dir, hasValue := strings.Cut(s.Argv[i], "=")
	if !hasValue && i+1 < len(s.Argv) {
		dir = s.Argv[i+1]
	}
	switch {
	case flag != "-C":
		return s.Dir
	case filepath.IsAbs(dir):
		return dir
	}
	return filepath.Join(s.Dir, dir)
}

// findGoSource returns the nearest folder at or below dir with Go source, or "". A service in another language must not wait
// for the self-test only because the machine has Go.
func findGoSource(dir string) string {
	const maxDepth = 3
	level := []string{filepath.Clean(dir)}
	for range maxDepth + 1 {
		var below []string
		for _, folder := range level {
			entries, _ := os.ReadDir(folder) // Go cannot build from a folder that is closed to us
			if slices.ContainsFunc(entries, isGoSource) {
				return folder
			}
			for _, e := range entries {
				if e.IsDir() && e.Name() != "node_modules" && !strings.HasPrefix(e.Name(), ".") {
					below = append(below, filepath.Join(folder, e.Name()))
				}
			}
		}
		level = below
	}
	return ""
}

func isGoSource(e fs.DirEntry) bool {
	return e.Name() == "go.mod" || filepath.Ext(e.Name()) == ".go" && !strings.HasSuffix(e.Name(), "_test.go")
}

// takesLinkStep is false if the user has a -toolexec already, because Go reads only one.
func (t toolchain) takesLinkStep() bool {
	isForThisMachine := t.GOOS == runtime.GOOS && t.GOARCH == runtime.GOARCH
	return isForThisMachine && isKnownVersion(t.GOVERSION) && !strings.Contains(t.GOFLAGS, "-toolexec=")
}

// A newer runtime may read the time or wait in a way that neither package follow nor the self-test knows. The build constraints of
// that package name the version after the newest.
const oldestVersion, newestVersion = "go1.21", "go1.27"

// isKnownVersion takes a text such as "go1.25.1 X:jsonv2".
func isKnownVersion(text string) bool {
	name, _, _ := strings.Cut(text, " ")
	language := version.Lang(name)
	return version.Compare(language, oldestVersion) >= 0 && version.Compare(language, newestVersion) <= 0
}
