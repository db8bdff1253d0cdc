package postgres

import (
	"os"
	"path/filepath"
	"testing"
)

// Each seed has another password, so a start also shows that the cached one was replaced.
func TestOnlyAnIntactCacheReplacesInitdb(t *testing.T) {
	cache := t.TempDir()
	runsInitdb := func() bool {
		o, dir := serverOptions(t), filepath.Join(t.TempDir(), "seed")
		makeTraversable(t, dir)
		o.Seed = NewSeed(dir)
		o.Seed.CacheDir = cache
		freshDatabase(t, startServer(t, o))
		_, err := os.Stat(filepath.Join(o.Dir, "initdb.log"))
		return err == nil
	}
	if first, second := runsInitdb(), runsInitdb(); !first || second {
		t.Fatalf("initdb ran for the first start: %v, and for the second: %v", first, second)
	}
	archives, _ := filepath.Glob(filepath.Join(cache, "*.zip"))
	content, err := os.ReadFile(archives[0])
	if err != nil {
		t.Fatal(err)
	}
	clear(content[len(content)/2:][:4096])
	if err := os.WriteFile(archives[0], content, 0o600); err != nil {
		t.Fatal(err)
	}
	if !runsInitdb() {
		t.Error("a damaged cache was used")
	}
}
