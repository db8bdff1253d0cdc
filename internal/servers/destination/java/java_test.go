package java

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestClasses: the archive is made once for a Java and its archives, and a failed training
// leaves none.
func TestClasses(t *testing.T) {
	cache, libs := t.TempDir(), t.TempDir()
	program := filepath.Join(t.TempDir(), "java")
	write := func(path string) {
		if err := os.WriteFile(path, []byte(path), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(program)
	write(filepath.Join(libs, "a.jar"))
	if archive, err := ensureClassArchive(program, libs, cache, func(string) error { return errors.New("it fell over") }); err == nil || archive != "" {
		t.Errorf("a training that failed made %q", archive)
	}
	trained := 0
	train := func(flag string) error {
		trained++
		_, partial, _ := strings.Cut(flag, "=")
		write(partial)
		return nil
	}
	made := map[string]bool{}
	for _, more := range []string{"", "", "b.jar"} {
		if more != "" {
			write(filepath.Join(libs, more))
		}
		archive, err := ensureClassArchive(program, libs, cache, train)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(archive); err != nil {
			t.Error(err)
		}
		made[archive] = true
	}
	if trained != 2 || len(made) != 2 {
		t.Errorf("trained %d times for %d archives; want 2 and 2", trained, len(made))
	}
}

func TestProject(t *testing.T) {
	got := pomFileText([]Jar{{"g", "a", "1"}, {"h", "b", "2"}})
	if strings.Count(got, "<dependency>") != 2 || !strings.Contains(got, "<groupId>h</groupId><artifactId>b</artifactId><version>2</version>") {
		t.Errorf("got %s", got)
	}
}
