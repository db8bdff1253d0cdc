package tracer

import (
	"bufio"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func TestATracedProgramCanReactToSIGTERM(t *testing.T) {
	for trap, want := range map[string]int{"trap 'exit 7' TERM": 7, ":": 255} {
		s := proc.Spec{Argv: []string{"sh", "-c", trap + "; echo ready; while :; do sleep 0.05; done"}, Env: os.Environ()}
		self, err := os.Executable()
		check(t, err)
		Wrap(&s, []string{self}, nil)
		cmd := exec.CommandContext(t.Context(), s.Argv[0], s.Argv[1:]...)
		cmd.Env, cmd.SysProcAttr = s.Env, &syscall.SysProcAttr{Setpgid: true}
		output, err := cmd.StdoutPipe()
		check(t, err)
		check(t, cmd.Start())
		_, err = bufio.NewReader(output).ReadString('\n')
		check(t, err)
		check(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM))
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("after %q: %v, want the status %d", trap, err, want)
		}
	}
}
