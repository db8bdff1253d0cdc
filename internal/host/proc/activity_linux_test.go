package proc

import (
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestAFamilySleepsOnlyIfNoDescendantWorks(t *testing.T) {
	for child, want := range map[string]bool{"sleep 600": true, "sh -c 'while :; do :; done'": false} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", child+" & echo; wait")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		output, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_, _ = output.Read(make([]byte, 1)) // the child exists now
		family, isAsleep := SleepingFamilies([]int{cmd.Process.Pid})
		for tries := 1; !isAsleep && (want || tries < 5) && t.Context().Err() == nil; tries++ {
			time.Sleep(time.Millisecond)
			family, isAsleep = SleepingFamilies([]int{cmd.Process.Pid})
		}
		if isAsleep != want || want && len(family) != 2 {
			t.Errorf("%s: the family %v sleeps: %t", child, family, isAsleep)
		}
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	}
}

func TestAWatchNoticesChildrenThatComeAndGo(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "read x; sh -c 'echo; read x'; echo; read x")
	input, _ := cmd.StdinPipe()
	output, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var watch FamilyWatch
	defer watch.Close()
	for _, want := range []int{1, 2, 1} {
		family, isAsleep := watch.Sleeping([]int{cmd.Process.Pid})
		for ; !isAsleep; family, isAsleep = watch.Sleeping([]int{cmd.Process.Pid}) {
			time.Sleep(time.Millisecond)
		}
		if len(family) != want {
			t.Errorf("the family is %v, want %d processes", family, want)
		}
		_, _ = input.Write([]byte("\n"))
		_, _ = output.Read(make([]byte, 1)) // the shell has taken its next step
	}
	_ = cmd.Wait()
}

func TestAWatchNoticesANewThreadAndClosesItsFiles(t *testing.T) {
	const script = "import threading\nprint(flush=True)\ninput()\nthreading.Thread(target=exec, args=['print(flush=True)\\n' + input()]).start()\ninput()"
	for _, maxOpen := range []int{1, 100} {
		for work, want := range map[string]bool{"import time; time.sleep(600)": true, "while True: pass": false} {
			cmd := exec.CommandContext(t.Context(), "python3", "-c", script)
			input, _ := cmd.StdinPipe()
			output, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			watch := FamilyWatch{files: openFiles{maxCount: maxOpen}}
			_, _ = output.Read(make([]byte, 1))
			awaitThreads(&watch, cmd.Process.Pid, 1, true)
			_, _ = input.Write([]byte("\n" + work + "\n"))
			_, _ = output.Read(make([]byte, 1))
			awaitThreads(&watch, cmd.Process.Pid, 2, want)
			open := watch.files.count
			if watch.Close(); open > maxOpen || watch.files.count != 0 {
				t.Errorf("%d of at most %d files were open, and %d still are", open, maxOpen, watch.files.count)
			}
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	}
}

func awaitThreads(w *FamilyWatch, pid, count int, areAsleep bool) {
	for ; ; time.Sleep(time.Millisecond) {
		if _, isAsleep := w.Sleeping([]int{pid}); isAsleep == areAsleep && len(w.threadsByPID[pid]) == count {
			return
		}
	}
}
