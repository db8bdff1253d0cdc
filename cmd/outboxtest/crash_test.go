package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
)

const crashEnvVar = "OUTBOXTEST_TEST_CRASH"

func TestAPanicHasItsOwnExitStatus(t *testing.T) {
	if ending := os.Getenv(crashEnvVar); ending != "" {
		checkInputThatEndsWith(t, ending)
	}
	for ending, want := range map[string]int{"a panic": exit.StatusCrashed, "no history": exit.StatusBadInput} {
		// The shell turns the signal into the status that a pipeline sees.
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -c 0; "$0" -test.run "$1"; exit $?`, os.Args[0], t.Name())
		cmd.Env = append(os.Environ(), crashEnvVar+"="+ending)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != want || strings.Contains(string(out), "panic: a bug") != (want == exit.StatusCrashed) {
			t.Errorf("%s: %v, want status %d\n%s", ending, err, want, out)
		}
	}
}

// checkInputThatEndsWith runs "outboxtest check -" in this process. Another goroutine writes the input, and then
// panics or closes it.
func checkInputThatEndsWith(t *testing.T, ending string) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	os.Stdin, os.Args = r, []string{"outboxtest", "check", "-"}
	go func() {
		// This is more than a pipe holds, so the write returns only when the command is at work.
		_, _ = w.Write(bytes.Repeat([]byte("x"), 200_000))
		if ending == "a panic" {
			panic("a bug")
		}
		_ = w.Close()
	}()
	main()
}
