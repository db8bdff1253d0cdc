package proc

import (
	"slices"
	"testing"
	"time"
)

func TestProcessorTimeIncludesDescendants(t *testing.T) {
	const enough = 100 * time.Millisecond
	sleeper := begin(t, Spec{Name: "sleeper", Argv: []string{"sh", "-c", "sleep 1000 & wait"}})
	for name, script := range map[string]string{
		"a child that still runs": "(while :; do :; done) & wait",
		// Each child ends after a few milliseconds, and the parent uses far less time than its children.
		"children that have ended": "while :; do (i=0; while [ $i -lt 5000 ]; do i=$((i+1)); done); done",
	} {
		p := begin(t, Spec{Name: "spinner", Argv: []string{"sh", "-c", script}})
		eventually(t, name, func() bool { return ProcessorTime(p.Pid()) > enough })
		if own := timeOfThreads(p.Pid()); own <= 0 || own > enough/2 {
			t.Errorf("%s: the parent itself has used %v", name, own)
		}
		if err := p.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	if used := ProcessorTime(sleeper.Pid()); used > enough/2 {
		t.Errorf("a process that sleeps has used %v", used)
	}
}

func TestProgramsWithLibrary(t *testing.T) {
	// A copy of bash stands in for the library, because a program is mapped in the same way.
	p := begin(t, Spec{Name: "wrapper", Argv: []string{"sh", "-c", `cp "$(command -v bash)" libmark.so; MARK=1 ./libmark.so -c 'sleep 1000; :' marked; :`}, Dir: t.TempDir()})
	eventually(t, "the wrapped program is found", func() bool {
		found, isKnown := ProgramsWithLibrary(p.Pid(), "libmark.so")
		return isKnown && len(found) == 1 && slices.Contains(found[0].Argv, "marked") && slices.Contains(found[0].Env, "MARK=1")
	})
	if found, isKnown := ProgramsWithLibrary(p.Pid(), "libother.so"); len(found) > 0 || !isKnown {
		t.Errorf("a library that nobody has loaded: got %v and %v", found, isKnown)
	}
}
