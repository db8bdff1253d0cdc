package shellwords

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAShellReadsTheWordsBack(t *testing.T) {
	words := []string{"a/b.yaml", "", "two words", "it's", "$HOME", "*", "~", "A=b", `\"`, "line\n", "#1"}
	got, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '%s|' "+Join(words...)).Output()
	if want := strings.Join(words, "|") + "|"; err != nil || string(got) != want {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}
