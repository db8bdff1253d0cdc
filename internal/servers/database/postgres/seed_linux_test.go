package postgres

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// The backend of initdb keeps shared memory in /dev/shm, whatever the server is told later.
func TestAStartThatIsGivenUpLeavesNoSharedMemory(t *testing.T) {
	o := serverOptions(t)
	dir := filepath.Join(t.TempDir(), "seed")
	makeTraversable(t, dir)
	o.Seed = NewSeed(dir)
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	found := make(chan []string)
	var gaveUp time.Time
	go func() {
		segment := regexp.MustCompile(`/dev/shm/PostgreSQL\.\d+`)
		var files []string
		for ; len(files) == 0 && ctx.Err() == nil; time.Sleep(time.Millisecond) {
			if _, err := os.Stat(filepath.Join(dir, "global", "pg_control")); err != nil {
				continue // initdb only tries settings yet
			}
			text, _ := os.ReadFile(filepath.Join(dir, "postmaster.pid"))
			pid, _, _ := strings.Cut(strings.TrimPrefix(string(text), "-"), "\n")
			maps, _ := os.ReadFile("/proc/" + pid + "/maps")
			files = segment.FindAllString(string(maps), -1)
		}
		gaveUp = time.Now()
		giveUp()
		found <- files
	}()
	if s, err := Start(ctx, o); err == nil {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	giveUp()
	files := <-found
	if len(files) == 0 {
		t.Fatal("no backend of initdb was seen with shared memory")
	}
	slow := time.Since(gaveUp) >= helperProgramGracePeriod
	for _, file := range files {
		if err := os.Remove(file); !errors.Is(err, os.ErrNotExist) && !slow { // on a busy machine initdb is killed after all
			t.Errorf("%s was left", file)
		}
	}
}
