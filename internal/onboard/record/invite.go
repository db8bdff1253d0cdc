package record

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file waits for the requests of the user, or of their command.

// invite says where the service is, and starts the command.
func (r *Recorder) invite(ctx context.Context) error {
	switch r.offerCount++; {
	case r.hasEnded.Load():
	case r.offerCount > 1:
		r.tell("record", "The service is back, and has got the earlier requests again. The recording goes on.")
	case len(r.options.Command) == 0:
		r.tell("record", "The service is at http://localhost:%d. Do all that should be tested, then press Enter here.", r.proxy.Port)
	default:
		r.tell("record", "The service is at http://localhost:%d until %s has ended.", r.proxy.Port, r.options.Command[0])
		spec := proc.Spec{Name: "the command after --", Argv: r.options.Command, Guard: r.session.Guard, OnLine: r.showOutput}
		// The command outlives this start of the service.
		command, err := r.proxy.StartCommand(context.WithoutCancel(ctx), spec, r.svc.Draft.Manifest.Isolate, r.session.RoleCommand)
		if err != nil {
			return Error{err}
		}
		r.command.Store(command)
	}
	return nil
}

func (r *Recorder) killCommand() {
	if command := r.command.Load(); command != nil {
		_ = command.Kill() // the guard ends what is left
	}
}

// forgetCommand lets [Recorder.invite] start the command again.
func (r *Recorder) forgetCommand() {
	r.command.Store(nil)
	r.hasEnded.Store(false)
	r.offerCount = 0
}

func (r *Recorder) showOutput(line string) {
	r.printing.Lock()
	defer r.printing.Unlock()
	r.options.ShowOutput(line)
}

// awaitEnd returns when the user has ended the recording, or the context has ended.
func (r *Recorder) awaitEnd(ctx context.Context) {
	if r.hasEnded.Load() {
		return
	}
	defer func() { r.hasEnded.Store(ctx.Err() == nil) }()
	if command := r.command.Load(); command != nil {
		r.awaitCommand(ctx, command)
		return
	}
	for r.options.AwaitEnter(ctx) == nil {
		unusable := whyUnusable(r.proxy.Exchanges())
		if unusable == nil {
			return
		}
		r.tell("record", "So far, %v. Then press Enter again, or give up with Ctrl-D.", unusable)
	}
}

// awaitCommand says now and then that it still waits, because a test runner may be watching for changed files.
func (r *Recorder) awaitCommand(ctx context.Context, command *proc.Process) {
	const firstReminder = time.Minute
	for begin, pause := time.Now(), firstReminder; ; pause = time.Since(begin) {
		select {
		case <-command.Done():
			return
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		r.tell("record", "%s is still running after %v, with %s so far. init goes on only when it ends, so turn off any watch mode.",
			r.options.Command[0], time.Since(begin).Round(time.Second), lists.Count(len(r.proxy.Exchanges()), "request"))
	}
}

// commandFailure says how the command has failed, or returns "".
func (r *Recorder) commandFailure() string {
	command := r.command.Load()
	if command == nil {
		return ""
	}
	if refusal := r.proxy.Refusal(); refusal != "" {
		return r.options.Command[0] + " " + refusal
	}
	if state := command.State(); state.Exited && state.Code != 0 {
		return fmt.Sprintf("%s has failed (%v)", r.options.Command[0], state)
	}
	return ""
}
