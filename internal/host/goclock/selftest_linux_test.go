package goclock

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// fakeGo returns a build command whose toolchain compiles everything to the given script.
func fakeGo(t *testing.T, compiled string) proc.Spec {
	t.Helper()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root := t.TempDir()
	settings, _ := json.Marshal(toolchain{GOROOT: root, GOVERSION: newestVersion, GOOS: runtime.GOOS, GOARCH: runtime.GOARCH})
	program := writeFile(t, filepath.Join(root, "compiled"), "#!/bin/sh\n"+compiled)
	script := fmt.Sprintf("#!/bin/sh\nif [ $1 = env ]; then echo '%s'; else cp %s $4; fi", settings, program)
	return proc.Spec{Argv: []string{writeFile(t, filepath.Join(root, "bin/go"), script), "build"}, Dir: root, Env: os.Environ()}
}

func TestAPassedSelfTestIsNotRepeated(t *testing.T) {
	s := fakeGo(t, "true")
	first := For(t.Context(), s)
	writeFile(t, filepath.Join(s.Dir, "compiled"), "#!/bin/sh\nfalse")
	second := For(t.Context(), s)
	if first == nil || fmt.Sprint(first) != fmt.Sprint(second) {
		t.Errorf("got %v and then %v", first, second)
	}
}

func TestAToolchainThatFailsGetsNoLinkStep(t *testing.T) {
	s := fakeGo(t, "echo too late; false")
	if step, why := For(t.Context(), s), WhyNotFollowing("relay", newestVersion); step != nil || !strings.Contains(why, "the self-test failed: too late") {
		t.Errorf("got %v, and the reason %q", step, why)
	}
}
