package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// terminal is a pseudo terminal that a command runs on.
type terminal struct {
	cmd    *exec.Cmd
	master *os.File
	said   lockedBuffer
	read   chan struct{} // closed when the command's end has been read
}

// onTerminal starts the command with a terminal for its input and outputs. See ptmx(4)
// and ioctl_tty(2).
func onTerminal(t *testing.T, dir string, args ...string) *terminal {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { master.Close() })
	if err := unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	slave, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer slave.Close()
	x := &terminal{cmd: command(t, args...), master: master, read: make(chan struct{})}
	x.cmd.Dir = dir
	x.cmd.Env = append(x.cmd.Env, "TERM=xterm")
	x.cmd.Stdin, x.cmd.Stdout, x.cmd.Stderr = slave, slave, slave
	x.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := x.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(x.read)
		_, _ = io.Copy(&x.said, master) // it ends with EIO when the last one closes the terminal
	}()
	return x
}

// answer waits for the question after what was said so far, and types.
func (x *terminal) answer(t *testing.T, question, text string) {
	t.Helper()
	x.said.waitFor(t, question)
	x.said.mu.Lock()
	_, after, _ := strings.Cut(x.said.text.String(), question)
	x.said.text.Reset()
	x.said.text.WriteString(after)
	x.said.mu.Unlock()
	x.said.waitFor(t, "  > ")
	if _, err := x.master.WriteString(text); err != nil {
		t.Fatal(err)
	}
}

// ends waits for the command's end and returns its exit status.
func (x *terminal) ends(t *testing.T) int {
	t.Helper()
	err := x.cmd.Wait()
	<-x.read
	var exitErr *exec.ExitError
	if err != nil && !errors.As(err, &exitErr) {
		t.Fatal(err)
	}
	return x.cmd.ProcessState.ExitCode()
}

func TestInitAsksForTheStartCommandAndTheRequest(t *testing.T) {
	dir := shop(t)
	if err := os.WriteFile(filepath.Join(dir, "Procfile"), []byte("web: python3 service.py\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	x := onTerminal(t, dir, "init", "--no-trial", "--committed", "SELECT reference FROM orders", "--event-order", "body:$.order", "--event-id", "header:Event-Id")
	x.answer(t, "Press Enter for: python3 service.py", "\n")
	x.answer(t, "Which request leads to an event?", "curl localhost:8080/orders \\\n -d '{\"reference\":\"{{.Order}}\"}'\r\n")
	if status := x.ends(t); status != 0 {
		t.Fatalf("it ends with %d:\n%s", status, x.said.get())
	}
	text := textOf(t, filepath.Join(dir, "outbox.yaml"))
	for _, want := range []string{"start: [python3, service.py]\n", "http: POST /orders\n", `{"reference":"{{.Order}}"}`} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %q in\n%s", want, text)
		}
	}
}

func TestCtrlCAtAQuestionWritesNothing(t *testing.T) {
	dir := t.TempDir()
	x := onTerminal(t, dir, "init")
	x.answer(t, "Which command starts the service?", "\x03")
	if status := x.ends(t); status != statusInterrupted {
		t.Errorf("it ends with %d:\n%s", status, x.said.get())
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("it left %v (%v)", left, err)
	}
}
