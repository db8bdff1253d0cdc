package main

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func (a *app) doctor() *cobra.Command {
	var f flags
	var clean bool
	cmd := &cobra.Command{
		Use:   "doctor [TARGET]",
		Short: "What is installed, what would be used, what is missing; is the manifest sound",
		Long: `doctor starts the servers that a run would use and says which they are, or what
is missing. With a TARGET it tries the manifest step by step, without any fault:
the build, the schema, the app's start, one order, that it is seen committed, the
relay's start, one event in the broker, that it is understood, one effect of each
consumer, and that everything passed the proxies. It stops at the first step that
is wrong, and says how to mend it. Then it makes the fault-free runs: what they do
not show, no fault can be judged by. At last it says how fast the target is, how
long a sweep will take, and which settings to lower.
Without a TARGET it does the same with a built-in reference.

With --clean it does none of this: it removes the processes and folders on this machine,
and the containers, networks and images, that runs have left which were killed together
with their guard.`,
		Example: `  outboxtest doctor
  outboxtest doctor my-outbox.yaml
  outboxtest doctor --postgres postgres://me:secret@localhost:5432/postgres
  outboxtest doctor --clean`,
		Args: args(cobra.MaximumNArgs(1)),
	}
	f.servers(cmd)
	f.machine(cmd)
	cmd.Flags().BoolVar(&clean, "clean", false, "remove the processes, folders and containers that dead runs have left, and do nothing else")
	cmd.RunE = a.does(func(cmd *cobra.Command, args []string) (properties.Verdict, error) {
		if clean {
			return a.clean(cmd, args)
		}
		name := ""
		if len(args) == 1 {
			name = args[0]
		}
		return concluded(a.examination(cmd, name, f))
	})
	return cmd
}

// concluded is the verdict of an examination; one that ended with an error has none.
func concluded(found harness.Examination, err error) (properties.Verdict, error) {
	if err != nil {
		return "", err
	}
	return found.Verdict(), nil
}

// examination examines a target and tells what it finds. A step that an error told is
// the target's: bad input, and returned with what was found until then.
func (a *app) examination(cmd *cobra.Command, name string, f flags) (found harness.Examination, err error) {
	o, err := f.options(a, cmd)
	if err != nil {
		return found, err
	}
	out, err := a.output(f.json)
	if err != nil {
		return found, err
	}
	say := notes{out.text, out.color}
	say.note("harness", "%s, %s/%s, %d processors", version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
	target, err := examined(name, say)
	if err != nil {
		return found, errors.Join(err, unsound(name, err, say, out))
	}
	o.Progress = a.meter.of(target.Ref)
	one := o // a trial at a time: nothing is measured beside others
	one.Jobs = cmp.Or(o.Jobs, 1)
	err = a.session(cmd.Context(), one, func(s *harness.Session) error {
		found, err = s.Examine(cmd.Context(), target, o, func(step diagnosis.Step) {
			a.meter.clear()
			say.step(step)
			if step.Name == diagnosis.Links && step.State == diagnosis.OK {
				say.note("next", "the runs without faults, which measure how fast it is")
			}
		})
		return err
	})
	a.meter.clear()
	if err != nil {
		return found, err
	}
	say.told(target.Ref, found)
	if err := out.object(objectOf(target.Ref, found)); err != nil {
		return found, err
	}
	if wrong := found.Wrong(); wrong != nil && !wrong.Seen {
		return found, badInput("%s is not ready: the step %s is wrong, see its mend", target.Ref, wrong.Name)
	}
	return found, nil
}

// unsound tells of a manifest with mistakes, which are the error itself; of any other
// error it tells nothing.
func unsound(name string, err error, say notes, out output) error {
	problems, ok := errors.AsType[targets.Problems](err)
	if !ok {
		return nil
	}
	step := diagnosis.Step{Name: diagnosis.Manifest, State: diagnosis.Wrong, What: "1 mistake"}
	if n := len(problems); n > 1 {
		step.What = fmt.Sprintf("%d mistakes", n)
	}
	say.step(step)
	for _, p := range problems {
		step.Evidence = append(step.Evidence, p.String())
	}
	return out.object(objectOf(name, harness.Examination{Steps: []diagnosis.Step{step}}))
}

// examined is the target that doctor runs: the user's own, or a reference that
// is known to pass.
func examined(name string, say notes) (targets.Target, error) {
	if name != "" {
		return findTarget(name)
	}
	for _, b := range builtin.All() {
		if b.Expected == "" {
			say.note("target", "%s, built in: name a target to have it examined instead", b.Name)
			return b.Target, nil
		}
	}
	return targets.Target{}, fmt.Errorf("there is no built-in reference")
}
