package capture

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestGoRunsAPassedTestAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds a test")
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module shop\n", "shop_test.go": "package shop\nimport \"testing\"\nfunc TestShop(*testing.T) {}\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	isCached := func(env []string) bool {
		command := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./...")
		command.Dir, command.Env = dir, env
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return strings.Contains(string(output), "(cached)")
	}
	for range 2 {
		if isCached(withoutCachedResults(nil)) {
			t.Error("a test command has got a cached result")
		}
	}
	isCached(nil)
	if !isCached(nil) {
		t.Error("Go caches no result here, so this test shows nothing")
	}
}
