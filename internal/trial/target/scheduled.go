package target

import (
	"context"
	"errors"

	"github.com/outboxtest/outboxtest/targets"
)

// ErrRunKilled says that a run of a scheduled relay has ended with its instance.
var ErrRunKilled = errors.New("the instance has ended")

// RunOnce carries out one run of a scheduled relay: the request, or the instance's command if the request is nil. A command
// outlives the context, until its instance is killed. The error is a [*TargetError] if the run fails.
func (in *Instance) RunOnce(ctx context.Context, r *targets.Request) (err error) {
	p, _ := in.Process(false)
	if runs, isCommand := p.(*commandRuns); isCommand {
		err = in.runScheduledCommand(ctx, runs)
	} else if p != nil {
		err = in.sendScheduledRequest(ctx, *r)
	}
	if in.hasLost(p) || ctx.Err() != nil {
		return ErrRunKilled
	}
	return err
}

func (in *Instance) runScheduledCommand(ctx context.Context, runs *commandRuns) error {
	spec := in.Spec
	spec.Argv = in.java.Quicken(spec.Argv)
	run, err := runs.start(ctx, spec)
	if err != nil {
		return &TargetError{Stage: StageStart, Instance: in.ID.String(), What: "does not start: " + err.Error(), Mend: "check relay.start in the manifest"}
	}
	if in.group.OnLaunch != nil {
		in.group.OnLaunch(in.ID, run.Pid())
	}
	if runs.await(run); run.State().Code != 0 {
		return in.NewError(StageExit, "had a run that "+run.State().String(), "fix the error in its log, or write limits: {exits-on-error: true} if a run may fail without a fault")
	}
	return nil
}

func (in *Instance) sendScheduledRequest(ctx context.Context, r targets.Request) error {
	a := in.group.SendSetupRequest(ctx, in, r)
	if a.TargetError == nil {
		return nil
	}
	failed := in.NewError(StageRelay, a.TargetError.What, "correct relay.request, or fix the error in the app's log")
	if (request{Request: r}).wantsLogin(a.Response.Status) {
		failed.Mend = "put the scheduler's secret into the headers of relay.request, and give the same secret to the app"
	}
	return failed
}
