//go:build containers

package command

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// outerFlags keep the outer container from asking a registry for its default image. It then takes that of the database.
var outerFlags = []string{"--pull", "never"}

// moveToMachineThatCannotIsolate starts each command in a network that reaches no container, and forbids it user namespaces.
// An ordinary user cannot prepare that, and asks for the outer container instead.
func (p *project) moveToMachineThatCannotIsolate() {
	if os.Geteuid() != 0 {
		p.env = append(p.env, "OUTBOXTEST_OUTER="+pgvectorImage())
		return
	}
	p.wrap = func(cmd *exec.Cmd) {
		script := `echo 0 >/proc/sys/user/max_user_namespaces && /usr/bin/env PATH=/usr/sbin:/usr/bin ip link set lo up && exec "$@"`
		if u := p.user; u != nil {
			script = strings.Replace(script, "exec", fmt.Sprintf("exec setpriv --reuid=%d --regid=%d --groups=%d", u.Uid, u.Gid, u.Groups[0]), 1)
		}
		all := []syscall.SysProcIDMap{{Size: math.MaxInt32}}
		cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", script, "sh"}, cmd.Args...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET, UidMappings: all, GidMappings: all, GidMappingsEnableSetgroups: true}
	}
}

func TestContainerOuterFindsTheBug(t *testing.T) {
	for _, way := range []string{"the user of the test", "an ordinary user without tproxy"} {
		t.Run(way, func(t *testing.T) {
			p, owner := newMarket(t), uint32(os.Geteuid())
			if way != "the user of the test" {
				p.giveToOrdinaryUser()
				p.env = append(p.env, "OUTBOXTEST_NO_TPROXY=1")
			}
			if p.moveToMachineThatCannotIsolate(); p.user != nil {
				owner = p.user.Uid
			}
			p.findBugAndPassTwin("so the command runs in a container of ", outerFlags...)
			var report syscall.Stat_t
			if err := syscall.Stat(filepath.Join(p.dir, ".outboxtest/report.html"), &report); err != nil || report.Uid != owner {
				t.Errorf("the report belongs to %d (%v), want %d", report.Uid, err, owner)
			}
		})
	}
}

func outerContainersOf(p *project) []string {
	said, err := exec.Command("docker", "ps", "--all", "--quiet", "--filter", "volume="+p.dir).Output()
	if err != nil {
		p.Fatal(err)
	}
	return strings.Fields(string(said))
}

func TestContainerOuterRecordsAndEndsAsOutside(t *testing.T) {
	p := newMarket(t)
	p.moveToMachineThatCannotIsolate()
	mark := "LEFTOVER_OF=" + p.home
	p.env = append(p.env, mark)
	t.Cleanup(func() { killAll(marked(mark, "")) })
	// No image has curl, so this command runs on the host.
	p.expect(statusPass, []string{"init", "--yes", "--pull", "never", "--no-quick", "--record", "--", "curl", "--fail", "localhost:18000/orders", "-d", `{"ref":"a1"}`}, "POST /orders")
	const statusBadInput = 3
	p.expect(statusBadInput, append([]string{"run", "outbox.yaml", "--faults", "none-such"}, outerFlags...), "none-such")
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		var said bytes.Buffer
		cmd := p.command(append([]string{"run", "outbox.yaml", "--jobs", "1"}, outerFlags...)...)
		cmd.Stderr = &said
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		soon(t, "the servers to start in the container", func() bool { return len(marked(mark, "OUTBOXTEST_KEEPER=1\x00")) > 1 && len(outerContainersOf(p)) == 1 })
		_, _ = cmd.Process.Signal(signal), cmd.Wait()
		if signal == syscall.SIGINT && (cmd.ProcessState.ExitCode() != statusInterrupted || strings.Count(said.String(), "stopping and cleaning up") != 1) {
			t.Errorf("Ctrl-C gives %v: %s", cmd.ProcessState, &said)
		}
		soon(t, "the container and all processes to end", func() bool { return len(marked(mark, ""))+len(outerContainersOf(p)) == 0 })
	}
}
