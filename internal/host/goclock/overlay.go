package goclock

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"strings"
)

//go:embed source/runtime.go
var runtimeSource string

// The tests have passed with these versions of Go and with those between them. A newer runtime may wait in a way that neither
// the edits nor the self-test know.
const oldestVersion, newestVersion = "go1.21", "go1.27"

// isKnownVersion takes a text such as "go1.25.1 X:jsonv2".
func isKnownVersion(text string) bool {
	name, _, _ := strings.Cut(text, " ")
	language := version.Lang(name)
	return version.Compare(language, oldestVersion) >= 0 && version.Compare(language, newestVersion) <= 0
}

// edit replaces a text that stands exactly once in a file of the runtime. It moves no line, so stack traces stay true.
type edit struct{ file, before, after string }

func runtimeEdits() []edit {
	const declaration, renamed = "//go:linkname time_now time.now\nfunc time_now(", "//\nfunc sharedClockRealNow("
	return []edit{
		{"proc.go", "\tgoenvs()\n", "\tgoenvs(); sharedClockMap()\n"},
		{"proc.go", ":= netpoll(delay)", ":= netpoll(sharedClockSlice(delay)); sharedClockWakeSysmon(pollUntil)"},
		{"time_nofake.go", "return nanotime1()", "return nanotime1() + sharedClockOffset()"},
		// time.now for amd64
		{"timeasm.go", declaration, renamed},
		{"time_linux_amd64.s", "TEXT time·now<", "TEXT runtime·sharedClockRealNow<"},
		// time.now for arm64
		{"timestub.go", declaration, renamed},
		{"timestub.go", "nsec, nanotime()", "nsec, nanotime1()"},
	}
}

// editedRuntime returns the content of the changed and the new files, by their paths below the GOROOT root.
func editedRuntime(root string) (map[string]string, error) {
	dir := filepath.Join(root, "src", "runtime")
	contentByPath := map[string]string{filepath.Join(dir, "sharedclock.go"): strings.TrimPrefix(runtimeSource, "//go:build ignore")}
	for _, e := range runtimeEdits() {
		path := filepath.Join(dir, e.file)
		if contentByPath[path] == "" {
			original, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			contentByPath[path] = string(original)
		}
		if strings.Count(contentByPath[path], e.before) != 1 {
			return nil, fmt.Errorf("its runtime/%s differs from that of the Go releases", e.file)
		}
		contentByPath[path] = strings.Replace(contentByPath[path], e.before, e.after, 1)
	}
	return contentByPath, nil
}

// writeOverlay returns the file for Go's flag -overlay.
func (c cache) writeOverlay(root string) (string, error) {
	contentByPath, err := editedRuntime(root)
	if err != nil {
		return "", err
	}
	replacements := map[string]string{}
	for path, content := range contentByPath {
		if replacements[path], err = c.store(filepath.Base(path), content); err != nil {
			return "", err
		}
	}
	encoded, err := json.Marshal(map[string]any{"Replace": replacements})
	if err != nil {
		return "", err
	}
	return c.store("overlay.json", string(encoded))
}
