package main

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

	"github.com/outboxtest/outboxtest/internal/cli/exit"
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
	x.said.waitFor(t, "     > ")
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

// shop copies the Python service of testdata/shop into a new folder.
func shop(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestInitAsksFiveQuestions(t *testing.T) {
	dir := shop(t)
	x := onTerminal(t, dir, "init", "--no-trial", "--pending", "SELECT 0")
	x.answer(t, "1/5  How does an order get in?", "\n")
	x.answer(t, "Which command starts the service?", "python3 -u service.py\n")
	x.answer(t, "2/5  How are the tables made?", "missing.sql\n")
	x.answer(t, "there is no file missing.sql", "schema.sql\n")
	x.answer(t, "3/5  What publishes the events?", "\n")
	x.answer(t, "4/5  Which query shows the committed orders?", "\n")
	x.answer(t, "5/5  How is an event read?", "bdy:$.order\n")
	x.answer(t, "bdy", "body:$.order\n")
	x.answer(t, "Where is the event's own id?", "header:Event-Id\r\n")
	if status := x.ends(t); status != 0 {
		t.Fatalf("it ends with %d:\n%s", status, x.said.get())
	}
	text, err := os.ReadFile(filepath.Join(dir, "outbox.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"start: [python3, -u, service.py]\n", "schema: [schema.sql]\n", "relay: app\n", "\npending: SELECT 0\n", "order: 'body:$.order'\n", "NATS_URL: '{{.Broker.URL}}'"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("there is no %q in\n%s", want, text)
		}
	}
}

// TestInitAsksForTheBroker: only where the folder does not show it.
func TestInitAsksForTheBroker(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "compose.yml"), []byte("services: {a: {image: nats}, b: {image: rabbitmq}}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	x := onTerminal(t, dir, "init", "--no-trial", "--order", `POST /orders {"ref":"{{.Order}}"}`, "--start", "./service", "--schema", "none", "--relay", "./relay",
		"--committed", "SELECT ref FROM orders", "--pending", "", "--event-order", "body:$.ref", "--event-id", "header:message-id")
	x.answer(t, "Which broker do the events go to?", "\n")
	x.answer(t, "There is nothing to propose here", "mqtt\n")
	x.answer(t, "no kind of broker that is supported", "rabbitmq\n")
	if status := x.ends(t); status != 0 {
		t.Fatalf("it ends with %d:\n%s", status, x.said.get())
	}
	if text, err := os.ReadFile(filepath.Join(dir, "outbox.yaml")); err != nil || !strings.Contains(string(text), "\n  kind: rabbitmq\n") {
		t.Errorf("the manifest (%v) is\n%s", err, text)
	}
}

// TestCtrlCAtAQuestion: nothing is written.
func TestCtrlCAtAQuestion(t *testing.T) {
	for _, c := range []struct {
		key    string
		status int
		says   string
	}{{"\x03", exit.StatusInterrupted, "outboxtest: interrupted"}, {"\x04", exit.StatusBadInput, "the input ended before the last question: nothing was written"}} {
		dir := shop(t)
		before, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		x := onTerminal(t, dir, "init")
		x.answer(t, "1/5  How does an order get in?", "\n")
		x.answer(t, "Which command starts the service?", c.key)
		if status := x.ends(t); status != c.status || !strings.Contains(x.said.get(), c.says) {
			t.Errorf("it ends with %d, want %d:\n%s", status, c.status, x.said.get())
		}
		if after, err := os.ReadDir(dir); err != nil || len(after) != len(before) {
			t.Errorf("it left %v (%v)", after, err)
		}
	}
}
