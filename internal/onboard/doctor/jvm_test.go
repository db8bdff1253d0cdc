package doctor

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	compilerFlag = "-XX:TieredStopAtLevel=1"
	bothFlags    = compilerFlag + " -XX:+UseSerialGC"
)

// fakeJVM plays a role in the dry runs of a comparison.
type fakeJVM struct {
	argv string
	// without and with hold the processor time of each start in milliseconds. The last value is repeated.
	without, with []int
	// refuses is a flag at which the JVM exits. If survivesRefusal is true, its launcher goes on without it.
	refuses         string
	survivesRefusal bool
	dropsVariables  bool
}

// compareFakes returns the result for each role, and one letter for each dry run: F with flags, and A as it is.
func compareFakes(t targets.Target, inherited []string, fakes map[faults.Role]*fakeJVM) (map[faults.Role]JVM, string) {
	var turns string
	dryRun := func(variant targets.Target) startSample {
		s, turn := startSample{costByRole: map[faults.Role]StartCost{}, jvmsByRole: map[faults.Role][]proc.Program{}}, "A"
		for _, role := range faults.Roles() {
			f, env := fakes[role], variant.Process(string(role)).Env
			if s.jvmsByRole[role] = nil; f == nil {
				continue
			}
			jvm, times := proc.Program{Argv: strings.Fields(f.argv)}, &f.without
			if !maps.Equal(env, t.Process(string(role)).Env) {
				turn, times = "F", &f.with
			}
			for name, value := range env {
				if !f.dropsVariables {
					jvm.Env = append(jvm.Env, name+"="+value)
				}
			}
			if f.refuses != "" && strings.Contains(optionsOf(jvm), f.refuses) {
				s.costByRole[role] = StartCost{Ready: 1, Processor: 1}
				if !f.survivesRefusal {
					s.hasFailed, s.failedRole = true, role
				}
				continue
			}
			s.jvmsByRole[role], s.costByRole[role] = []proc.Program{jvm}, StartCost{Ready: time.Second, Processor: time.Duration((*times)[0]) * time.Millisecond}
			*times = (*times)[min(1, len(*times)-1):]
		}
		turns += turn
		return s
	}
	c, byRole := flagComparison{target: t, inherited: inherited, dryRun: dryRun}, map[faults.Role]JVM{}
	for _, jvm := range c.compare(dryRun(t)) {
		byRole[jvm.Role] = jvm
	}
	return byRole, turns
}

func TestFlagsAreAdvisedOnlyIfTheyHelp(t *testing.T) {
	slow, quick := []int{4000}, []int{2000}
	for name, c := range map[string]struct {
		jvm          fakeJVM
		state        JVMState
		flags, turns string
	}{
		"they help":                  {fakeJVM{without: slow, with: quick}, FlagsHelp, bothFlags, "AFAF"},
		"they save a tenth":          {fakeJVM{without: slow, with: []int{3600}}, FlagsDoNotHelp, bothFlags, "AF"},
		"they halve next to nothing": {fakeJVM{without: []int{120}, with: []int{60}}, FlagsDoNotHelp, bothFlags, "AF"},
		"the first start was cold":   {fakeJVM{without: []int{4000, 2000}, with: quick}, FlagsDoNotHelp, bothFlags, "AFA"},
		"one start was lucky":        {fakeJVM{without: slow, with: []int{2000, 3900}}, FlagsDoNotHelp, bothFlags, "AFAF"},
		"the role has them":          {fakeJVM{argv: "java " + bothFlags, without: slow}, FlagsAlreadySet, "", "A"},
		"the role has chosen others": {fakeJVM{argv: "java -XX:-TieredCompilation -XX:+UseZGC", without: slow}, FlagsAlreadySet, "", "A"},
		"the role has a collector":   {fakeJVM{argv: "java -XX:+UseG1GC", without: slow, with: quick}, FlagsHelp, compilerFlag, "AFAF"},
		"a file hides its collector": {fakeJVM{refuses: "SerialGC", without: slow, with: quick}, FlagsHelp, compilerFlag, "AFFAF"},
		"it refuses all flags":       {fakeJVM{refuses: "Tiered", without: slow}, FlagsFailed, compilerFlag, "AFF"},
		"its launcher goes on":       {fakeJVM{refuses: "Tiered", survivesRefusal: true, without: slow}, FlagsFailed, compilerFlag, "AFF"},
		"its launcher sets its own":  {fakeJVM{dropsVariables: true, without: slow, with: quick}, FlagsNotPassed, bothFlags, "AF"},
	} {
		got, turns := compareFakes(targets.Target{}, nil, map[faults.Role]*fakeJVM{faults.App: &c.jvm})
		app := got[faults.App]
		if len(got) != 1 || app.State != c.state || strings.Join(app.Flags, " ") != c.flags || turns != c.turns || app.What == "" {
			t.Errorf("%s: got %+v after the turns %s, want %q with %q after %s", name, got, turns, c.state, c.flags, c.turns)
		}
		if (app.Line != "") != (c.state == FlagsHelp) {
			t.Errorf("%s: the line is %q", name, app.Line)
		}
	}
	if got, turns := compareFakes(targets.Target{}, nil, nil); len(got) > 0 || turns != "A" {
		t.Errorf("without a JVM: got %+v after the turns %s", got, turns)
	}
}

func TestARoleThatRefusesFlagsDoesNotAffectAnother(t *testing.T) {
	target := targets.Target{}
	target.Consumer = &targets.Consumer{}
	got, _ := compareFakes(target, nil, map[faults.Role]*fakeJVM{
		faults.Relay:    {refuses: "Tiered", without: []int{4000}},
		faults.Consumer: {without: []int{4000, 3000}, with: []int{1500, 2000}},
	})
	consumer := got[faults.Consumer]
	if got[faults.Relay].State != FlagsFailed || consumer.State != FlagsHelp || strings.Join(consumer.Flags, " ") != bothFlags {
		t.Errorf("got %+v", got)
	}
	if consumer.Without.Processor != 3*time.Second || consumer.With.Processor != 2*time.Second {
		t.Errorf("got %+v, want the best start without the flags and the worst with them", consumer)
	}
	if target.Consumer.Env != nil {
		t.Errorf("the comparison has changed the target: %v", target.Consumer.Env)
	}
}

func TestTheLineFitsTheManifest(t *testing.T) {
	for name, c := range map[string]struct {
		env         map[string]string
		inherited   []string
		place, line string
	}{
		"no env":            {nil, []string{"JAVA_TOOL_OPTIONS="}, "Add this line to app in", `env: {JAVA_TOOL_OPTIONS: "` + bothFlags + `"}`},
		"other variables":   {map[string]string{"A": "b"}, nil, "Add this line to app.env in", `JAVA_TOOL_OPTIONS: "` + bothFlags + `"`},
		"its own options":   {map[string]string{"JAVA_TOOL_OPTIONS": `-Dport={{.Port}} -Da="b c"` + "\n"}, nil, "Replace JAVA_TOOL_OPTIONS", `JAVA_TOOL_OPTIONS: "-Dport={{.Port}} -Da=\"b c\" ` + bothFlags + `"`},
		"inherited options": {nil, []string{"JAVA_TOOL_OPTIONS=-Dpassword=secret"}, "Add this line to app in", `env: {JDK_JAVA_OPTIONS: "` + bothFlags + `"}`},
	} {
		var target targets.Target
		target.App.Env = c.env
		got, _ := compareFakes(target, c.inherited, map[faults.Role]*fakeJVM{faults.App: {without: []int{4000}, with: []int{2000}}})
		if app := got[faults.App]; app.Line != c.line || !strings.Contains(app.What, c.place) || !strings.Contains(app.What, "2.00 s of processor time with them and 4.00 s without") {
			t.Errorf("%s: got %+v, want %q and the line %s", name, app, c.place, c.line)
		}
	}
}

func TestWithoutAProcessTreeTheCommandAndTheClockDecide(t *testing.T) {
	for command, want := range map[string][]JVMState{
		"/usr/bin/java|-jar|a.jar":           {FlagsHelp},
		"sh|-c|cd app && exec java -jar a":   {FlagsHelp},
		`sh|-c|"$JAVA_HOME/bin/java" -jar a`: {FlagsHelp},
		"java|" + bothFlags:                  {FlagsAlreadySet},
		"node|javascript/app.js":             nil,
		"./start.sh":                         nil,
	} {
		var target targets.Target
		target.Relay.Start = strings.Split(command, "|")
		dryRun := func(variant targets.Target) startSample {
			return startSample{costByRole: map[faults.Role]StartCost{faults.Relay: {Ready: time.Duration(2-len(variant.Relay.Env)) * time.Second}}}
		}
		var got []JVMState
		for _, jvm := range (&flagComparison{target: target, dryRun: dryRun}).compare(dryRun(target)) {
			got = append(got, jvm.State)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", command, got, want)
		}
	}
}
