package main

import (
	"os"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
)

// enterProgram changes into a program that links a library on macOS alone. The library gets the given files.
func enterProgram(t *testing.T, libraryFiles map[string]string) {
	t.Helper()
	files := fstest.MapFS{
		"go.mod":            {Data: []byte("module program.test\ngo 1.26\nrequire lib.test v1.0.0\nreplace lib.test => ./lib\n")},
		"main.go":           {Data: []byte("package main\n")},
		"main_darwin.go":    {Data: []byte("package main\nimport _ \"lib.test/copied/a\"\n")},
		"lib/go.mod":        {Data: []byte("module lib.test\n")},
		"lib/copied/a/a.go": {Data: []byte("package a\n")},
	}
	for name, text := range libraryFiles {
		files["lib/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
}

func buildOf(path, system string) *debug.BuildInfo {
	return &debug.BuildInfo{Path: path, GoVersion: "go1", Settings: []debug.BuildSetting{{Key: "GOOS", Value: system}, {Key: "CGO_ENABLED", Value: "0"}}}
}

// moduleLicenses leaves out Go's own, which some distributions move out of GOROOT.
func moduleLicenses(t *testing.T, build *debug.BuildInfo) (string, error) {
	t.Helper()
	components, err := linkedComponents(build)
	if err != nil {
		return "", err
	}
	if folders := components["Go@go1"].folders; !folders["src/runtime"] || folders[".."] {
		t.Errorf("Go has the folders %v", folders)
	}
	delete(components, "Go@go1")
	return licenseText(components)
}

func TestOnlyTheLicensesOfLinkedCodeAreListed(t *testing.T) {
	enterProgram(t, map[string]string{"LICENSE": "own", "NOTICE.txt": "notice", "copied/COPYING": "copied", "unused/LICENSE": "unused", "notice.go": "package lib"})
	for system, want := range map[string]string{
		"linux": "",
		"darwin": "\n======== lib.test@v1.0.0: LICENSE ========\n\nown\n" +
			"\n======== lib.test@v1.0.0: NOTICE.txt ========\n\nnotice\n" +
			"\n======== lib.test@v1.0.0: copied/COPYING ========\n\ncopied\n",
	} {
		if text, err := moduleLicenses(t, buildOf("program.test", system)); err != nil || text != preface+want {
			t.Errorf("on %s: %v\n%s", system, err, text)
		}
	}
}

func TestAModuleWithoutALicenseFails(t *testing.T) {
	enterProgram(t, map[string]string{"LICENSE": "", "NOTICE": "notice", "copied/LICENSE": "copied", "check_license.sh": "true"})
	if _, err := moduleLicenses(t, buildOf("program.test", "darwin")); err == nil || !strings.Contains(err.Error(), "lib.test@v1.0.0: there is no licence") {
		t.Errorf("the error is %v", err)
	}
}

func TestABinaryWithOtherModulesFails(t *testing.T) {
	enterProgram(t, nil)
	for version, shouldFail := range map[string]bool{"v1.0.0": false, "v1.1.0": true} {
		build := buildOf("program.test", "darwin")
		build.Deps = []*debug.Module{{Path: "lib.test", Version: version}}
		if _, err := linkedComponents(build); (err != nil) != shouldFail {
			t.Errorf("with %s, the error is %v", version, err)
		}
	}
}

// A new dependency without a licence fails its pull request, and not only the next release.
func TestEveryModuleOfTheCommandHasALicense(t *testing.T) {
	// Go's test cache does not see what "go list" reads.
	if _, err := os.Stat("../../go.mod"); err != nil {
		t.Fatal(err)
	}
	for _, system := range []string{"linux", "darwin"} {
		text, err := moduleLicenses(t, buildOf("../../cmd/outboxtest", system))
		if err != nil || !strings.Contains(text, "== github.com/jackc/pgx/") {
			t.Errorf("on %s, the text has %d bytes: %v", system, len(text), err)
		}
	}
}
