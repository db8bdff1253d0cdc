package hints

import (
	"fmt"
	"os"
	"runtime/debug"
	"testing"
	"testing/fstest"
)

func TestAGoBinaryIsRebuiltAsItWasBuilt(t *testing.T) {
	f, err := readCopy(t, fstest.MapFS{
		"shop/go.mod":              {Data: []byte("module example.com/shop\n")},
		"shop/cmd/billing/main.go": {Data: []byte("package main\nfunc main() {}")},
	})
	if err != nil {
		t.Fatal(err)
	}
	const own = "path\texample.com/shop/cmd/billing\nbuild\t-buildmode=exe\n"
	for recorded, want := range map[string]string{
		own + "build\tCGO_ENABLED=1\n":                     "shop map[] [go build -o ../.outboxtest/rebuilt/bin/x ./cmd/billing]",
		own + "build\t-tags=kafka\nbuild\tCGO_ENABLED=0\n": "shop map[CGO_ENABLED:0] [go build -tags=kafka -o ../.outboxtest/rebuilt/bin/x ./cmd/billing]",
		own + "build\t-ldflags=-X=main.version=1\n":        "shop map[] [go build -ldflags=-X=main.version=1 -o ../.outboxtest/rebuilt/bin/x ./cmd/billing]",
		own + "build\t-ldflags=-X=main.token=1\n":          "",
		own + "build\t-trimpath=true\n":                    "",
		"path\texample.com/other/cmd/billing\n":            "",
	} {
		info, err := debug.ParseBuildInfo(recorded)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if c, isFound := f.rebuildFrom(info, "bin/x"); isFound {
			got = fmt.Sprintf("%s %v %v", c.Dir, c.Env, c.Run)
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", recorded, got, want)
		}
	}
}

func readCopy(t *testing.T, files fstest.MapFS) (Folder, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return Read(t.Context(), dir)
}
