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
	root, contentByFile := t.TempDir(), map[string]string{}
	for _, e := range runtimeEdits() {
		contentByFile[e.file] += e.before
		writeFile(t, filepath.Join(root, "src/runtime", e.file), contentByFile[e.file])
	}
	settings, _ := json.Marshal(toolchain{GOROOT: root, GOVERSION: newestVersion, GOOS: runtime.GOOS, GOARCH: runtime.GOARCH})
	program := writeFile(t, filepath.Join(root, "compiled"), "#!/bin/sh\n"+compiled)
	script := fmt.Sprintf("#!/bin/sh\nif [ $1 = env ]; then echo '%s'; else mv %s $5; fi", settings, program)
	return proc.Spec{Argv: []string{writeFile(t, filepath.Join(root, "bin/go"), script), "build"}, Dir: root, Env: os.Environ()}
}

func TestAPassedSelfTestIsNotRepeated(t *testing.T) {
	s := fakeGo(t, "true") // it can compile only once
	first, second := For(t.Context(), s), For(t.Context(), s)
	if first == nil || fmt.Sprint(first) != fmt.Sprint(second) {
		t.Errorf("got %v and then %v", first, second)
	}
}

func TestAToolchainThatFailsGetsNoOverlay(t *testing.T) {
	s := fakeGo(t, "echo too late; false")
	wantReason := func(want string) {
		t.Helper()
		if o, why := For(t.Context(), s), WhyNotFollowing("relay", newestVersion); o != nil || !strings.Contains(why, want) {
			t.Errorf("got %v, and the reason %q", o, why)
		}
	}
	wantReason("the self-test failed: too late")
	writeFile(t, filepath.Join(s.Dir, "src/runtime/proc.go"), "package runtime")
	wantReason("runtime/proc.go differs")
}
