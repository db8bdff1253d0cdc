package target

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

type silentProcess struct{ Process }

func (silentProcess) Tail() string { return "" }

func TestARestartDoesNotEmptyTheLog(t *testing.T) {
	in := &Instance{process: silentProcess{}}
	in.Spec.LogPath = filepath.Join(t.TempDir(), "relay.0.log")
	for text, want := range map[string]string{"": "its log is empty", "no such table\n": "no such table"} {
		if err := os.WriteFile(in.Spec.LogPath, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := in.LogTail(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
