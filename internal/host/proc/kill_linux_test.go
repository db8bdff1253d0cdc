package proc

import (
	"strings"
	"testing"
)

func FuzzParseStatus(f *testing.F) {
	f.Add([]byte("12 (a) b) S 1 12 12 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 777 9 10"))
	f.Add([]byte("12 (z) Z 1 12 12 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 777 9 10"))
	f.Add([]byte(") "))
	f.Fuzz(func(t *testing.T, line []byte) {
		if s, ok := parseProcStat(12, line); ok && s.pid != 12 {
			t.Errorf("got %+v", s)
		}
	})
}

func TestParseStatus(t *testing.T) {
	line := "12 (a) b) S 3 4 12 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 777 9 10"
	got, ok := parseProcStat(12, []byte(line))
	if want := (procStat{processIdentity: processIdentity{12, 777}, parentPID: 3, processGroupID: 4, hasNoEnvironment: true, endedChildrenTicks: 7 + 8}); !ok || got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for text, dead := range map[string]bool{
		line:                                   false,
		strings.Replace(line, " S ", " Z ", 1): true,
		strings.Replace(strings.Replace(line, " S ", " Z ", 1), " 0 1 0 777", " 0 2 0 777", 1): false,
		strings.Replace(line, " S ", " X ", 1):                                                 true,
	} {
		if got, _ := parseProcStat(12, []byte(text)); got.isDead != dead {
			t.Errorf("%s: dead %v", text, got.isDead)
		}
	}
}

func TestAnEmptyEnvironmentCountsOnlyAfterTheExec(t *testing.T) {
	for startCode, isExecuting := range map[string]bool{"0": true, "4096": false} {
		line := "12 (sh) R" + strings.Repeat(" 1", 22) + " " + startCode + strings.Repeat(" 1", 23) + " 9000 9000 0"
		if got, _ := parseProcStat(12, []byte(line)); got.hasNoEnvironment != isExecuting || got.environmentSize != 0 {
			t.Errorf("with the startcode %s: %+v", startCode, got)
		}
	}
}

// A process in the middle of executing a program has no environment for a
// moment; it must not slip through. Here a tower of programs executes one
// another as fast as it can.
func TestSweepFindsWhoIsExecuting(t *testing.T) {
	for range 30 {
		dir := t.TempDir()
		script := "cd " + dir + `; setsid sh -c 'echo $$ > s.tmp; mv s.tmp s; i=0; exec sh -c "$0" "$0"' 'exec sh -c "$0" "$0"' & while [ ! -e s ]; do :; done`
		p := begin(t, Spec{Name: "leader", Argv: []string{"sh", "-c", script}})
		<-p.Done()
		if pid := members(t, dir, "s")[0]; alive(pid) {
			t.Fatal("it slipped through")
		}
	}
}

func TestOwnEnvironmentIsNotBlank(t *testing.T) {
	var r procReader
	p := begin(t, Spec{Name: "bare", Argv: []string{"env", "-i", "sleep", "1000"}})
	eventually(t, "the end of its start", func() bool {
		name, err := r.read("/proc/" + itoa(p.Pid()) + "/comm")
		if err != nil || string(name) != "sleep\n" {
			return false
		}
		s, ok := r.readProcStat(p.Pid())
		return ok && !s.hasNoEnvironment // or it would be waited for
	})
	if s, ok := r.readProcStat(2); ok && s.parentPID == 0 && s.hasNoEnvironment {
		t.Errorf("a thread of the kernel is waited for: %+v", s)
	}
}
