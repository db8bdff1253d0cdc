package goclock

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o700)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWhichToolchainsTakeTheLinkStep(t *testing.T) {
	for c, want := range map[toolchain]bool{
		{GOVERSION: "go1.25.1"}:                              true,
		{GOVERSION: "go1.25.1 X:jsonv2"}:                     true,
		{GOVERSION: "go1.26.0-X:nodwarf5"}:                   true,
		{GOVERSION: "go1.20.14"}:                             false,
		{GOVERSION: "go1.99.0"}:                              false,
		{GOVERSION: "devel go1.26-abcdef"}:                   false,
		{GOVERSION: "go1.25.1", GOFLAGS: "-toolexec=tracer"}: false,
	} {
		if c.GOOS, c.GOARCH = runtime.GOOS, runtime.GOARCH; c.takesLinkStep() != want {
			t.Errorf("%+v: want %v", c, want)
		}
	}
	if why := WhyNotFollowing("relay", "go1.99.0"); !strings.Contains(why, "go1.99.0, and the clock knows only") {
		t.Error(why)
	}
}

func TestTheUsersFlagsStay(t *testing.T) {
	c := cache{t.TempDir()}
	own := toolchain{GOFLAGS: "-tags=x", GOENV: writeFile(t, filepath.Join(c.dir, "env"), "GOPROXY=off")}
	if got, err := c.variableThatAdds("-toolexec=a b", own, []string{"GOFLAGS=-tags=x"}); got != `GOFLAGS=-tags=x "-toolexec=a b"` {
		t.Errorf("got %s: %v", got, err)
	}
	variable, _ := c.variableThatAdds("-toolexec=a", own, nil)
	if got, err := os.ReadFile(strings.TrimPrefix(variable, "GOENV=")); string(got) != "GOPROXY=off\nGOFLAGS=-tags=x -toolexec=a\n" {
		t.Errorf("got %s: %v", got, err)
	}
}

func TestOnlyAFolderWithGoSourceAsksForAToolchain(t *testing.T) {
	for file, want := range map[string]bool{"go.mod": true, "services/shop/go.mod": true, "main.go": true, "shop_test.go": false, "node_modules/x/x.go": false} {
		dir := t.TempDir()
		if path := writeFile(t, filepath.Join(dir, file), ""); (findGoSource(dir) == filepath.Dir(path)) != want {
			t.Errorf("%s: want %v", file, want)
		}
	}
}

func TestTheFlagCChoosesTheModule(t *testing.T) {
	for command, want := range map[string]string{"go build": "/a", "go build -o b": "/a", "go build -C b": "/a/b", "go -C=/b build": "/b"} {
		if got := workDirOfGo(proc.Spec{Argv: strings.Fields(command), Dir: "/a"}); got != want {
			t.Errorf("%s works in %s, want %s", command, got, want)
		}
	}
}
