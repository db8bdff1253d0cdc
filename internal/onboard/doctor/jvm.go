package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/targets"
)

// jvmLibrary is loaded by every JVM, whatever its launcher is called.
const jvmLibrary = "libjvm.so"

// JVM says whether the usual flags for a quick start help a role that runs on a JVM.
type JVM struct {
	Role  faults.Role `json:"role"`
	State JVMState    `json:"state"`
	// What says what was seen, and where Line belongs.
	What string `json:"what"`
	// Flags are the flags that were tried last.
	Flags []string `json:"flags,omitempty"`
	// Without is the best start without the flags, and With is the worst start with them. Both are set only if the
	// starts were compared.
	Without StartCost `json:"without,omitzero"`
	With    StartCost `json:"with,omitzero"`
	// Line is the line to add to the manifest. It is set only if the flags help.
	Line string `json:"line,omitempty"`
}

// JVMState is the result of trying the flags on one role.
type JVMState string

// These are the values of [JVM.State].
const (
	FlagsHelp       JVMState = "flags help"
	FlagsDoNotHelp  JVMState = "no gain"
	FlagsAlreadySet JVMState = "already set" // the role chooses its compiler and its garbage collector itself
	FlagsNotPassed  JVMState = "not passed"  // the role's launcher does not pass the variable to the JVM
	FlagsFailed     JVMState = "failed"      // the trial with the flags did not work
)

// StartCost is what one process of a role takes in a trial with one order.
type StartCost struct {
	// Ready is the time until the process is ready.
	Ready time.Duration `json:"ready_ns"`
	// Processor is the processor time of the process and its descendants, or 0 if it is not known.
	Processor time.Duration `json:"processor_ns,omitempty"`
}

// quickStartFlags returns the usual flags that shorten the start of a JVM, without those for which all the given JVMs
// have made a choice of their own. The flag that a JVM is most likely to refuse comes last.
//
// A command that begins with java has the first flag already, from package jvm.
func quickStartFlags(jvms []proc.Program) (flags []string) {
	for _, f := range []struct{ flag, choice string }{
		{"-XX:TieredStopAtLevel=1", `-XX:TieredStopAtLevel=|-XX:-TieredCompilation|-Xint\b`},
		{"-XX:+UseSerialGC", `-XX:\+Use(Serial|Parallel|ParallelOld|ConcMarkSweep|G1|Z|Shenandoah|Epsilon)GC\b`},
	} {
		choice := regexp.MustCompile(f.choice)
		if slices.ContainsFunc(jvms, func(jvm proc.Program) bool { return !choice.MatchString(optionsOf(jvm)) }) {
			flags = append(flags, f.flag)
		}
	}
	return flags
}

// optionVariables lists the environment variables from which a JVM takes options, the most widely supported first.
func optionVariables() []string {
	return []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"}
}

// optionsOf returns the text in which a JVM's options can be seen.
func optionsOf(jvm proc.Program) string {
	words := slices.Clone(jvm.Argv)
	for _, entry := range jvm.Env {
		if name, value, _ := strings.Cut(entry, "="); slices.Contains(optionVariables(), name) {
			words = append(words, value)
		}
	}
	return strings.Join(words, " ")
}

// jvmsInCommand stands in for the process tree where that cannot be seen. It returns the role's command if the
// command names the program java, also inside a line for a shell.
func jvmsInCommand(p targets.Process, inherited []string) []proc.Program {
	argv := slices.Concat(p.Entrypoint, p.Start)
	if !regexp.MustCompile(`(^|[\s/;&])java["']?(\s|$)`).MatchString(strings.Join(argv, " ")) {
		return nil
	}
	env := slices.DeleteFunc(slices.Clone(inherited), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		_, isReplaced := p.Env[name]
		return isReplaced
	})
	for name, value := range p.Env {
		env = append(env, name+"="+value)
	}
	return []proc.Program{{Argv: argv, Env: env}}
}

// variableForFlags returns the environment variable that passes flags to a role's JVM. It avoids a variable that the
// role inherits. The manifest would have to repeat that value, which belongs to one machine and may hold a password.
func variableForFlags(p targets.Process, inherited []string) string {
	names := optionVariables()
	for _, name := range names {
		_, isInManifest := p.Env[name]
		if isInManifest || !slices.ContainsFunc(inherited, func(entry string) bool { return strings.HasPrefix(entry, name+"=") && entry != name+"=" }) {
			return name
		}
	}
	return ""
}

// jvmRole is a role whose start is compared with and without flags.
type jvmRole struct {
	JVM
	process  targets.Process
	variable string
	jvmCount int // the number of JVMs in one instance
}

// value returns the variable's value from the manifest, followed by the flags.
func (r *jvmRole) value() string {
	return strings.TrimSpace(strings.TrimSpace(r.process.Env[r.variable]) + " " + strings.Join(r.Flags, " "))
}

// addFlagsTo changes a copy of the target as the line for the manifest would.
func (r *jvmRole) addFlagsTo(t *targets.Target) {
	env := map[string]string{}
	maps.Copy(env, r.process.Env)
	env[r.variable] = r.value()
	switch r.Role {
	case faults.App:
		t.App.Env = env
	case faults.Relay:
		t.Relay.Env = env
	case faults.Consumer:
		t.Consumer = new(*t.Consumer)
		t.Consumer.Env = env
	}
}

// result returns the role's entry with its texts.
func (r *jvmRole) result() JVM {
	j, flags := r.JVM, strings.Join(r.Flags, " ")
	switch j.State {
	case FlagsAlreadySet:
		j.What = fmt.Sprintf("the %s already chooses its compiler and its garbage collector, so no flags were tried", j.Role)
	case FlagsFailed:
		j.What = fmt.Sprintf("a trial did not work when the %s had %s, so leave its flags as they are", j.Role, flags)
	case FlagsNotPassed:
		j.What = fmt.Sprintf("the %s's JVM does not get the variable %s from its launcher, so doctor could not try %s", j.Role, r.variable, flags)
	case FlagsDoNotHelp:
		j.What = fmt.Sprintf("no clear gain for the %s from %s: %s", j.Role, flags, r.describeStarts())
	case FlagsHelp:
		place := "Add this line to " + string(j.Role) + ".env in the manifest"
		j.Line = r.variable + ": " + strconv.Quote(r.value())
		if _, isSet := r.process.Env[r.variable]; isSet {
			place = "Replace " + r.variable + " in " + string(j.Role) + ".env of the manifest by this line"
		} else if len(r.process.Env) == 0 {
			place, j.Line = "Add this line to "+string(j.Role)+" in the manifest", "env: {"+j.Line+"}"
		}
		if r.process.InContainer() {
			place += ", and keep the image's own value of that variable if it has one"
		}
		j.What = fmt.Sprintf("flags for a quick start help the %s: %s. %s:", j.Role, r.describeStarts(), place)
	}
	return j
}

func (r *jvmRole) describeStarts() string {
	text := fmt.Sprintf("it is ready after %.2f s with them and %.2f s without", r.With.Ready.Seconds(), r.Without.Ready.Seconds())
	if r.With.Processor > 0 {
		text = fmt.Sprintf("one start takes %.2f s of processor time with them and %.2f s without, and %s", r.With.Processor.Seconds(), r.Without.Processor.Seconds(), text)
	}
	return text
}

// time returns the figure by which starts are compared. Other programs disturb the processor time less than the clock.
func (c StartCost) time() time.Duration { return cmp.Or(c.Processor, c.Ready) }
