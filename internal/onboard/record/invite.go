package record

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// This file waits for the requests of the user, or of their command.

// invite says where the service is, and starts the command.
func (r *Recorder) invite(ctx context.Context) (err error) {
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
		r.command, err = r.proxy.StartCommand(context.WithoutCancel(ctx), spec, r.svc.Draft.Manifest.Isolate, r.session.RoleCommand)
	}
	if err != nil {
		return Error{err}
	}
	return nil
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
	if r.command != nil {
		select {
		case <-r.command.Done():
		case <-ctx.Done():
		}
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

// commandFailure says how the command has failed, or returns "".
func (r *Recorder) commandFailure() string {
	if r.command == nil {
		return ""
	}
	if state := r.command.State(); state.Exited && state.Code != 0 {
		return fmt.Sprintf("%s has failed (%v)", r.options.Command[0], state)
	}
	return ""
}

// whyUnusable returns nil if a request may have changed something.
func whyUnusable(exchanges []har.Exchange) error {
	if slices.ContainsFunc(exchanges, func(x har.Exchange) bool { return x.MayWrite() && x.Status < http.StatusBadRequest }) {
		return nil
	}
	return fmt.Errorf("none of the %d recorded requests is a write that worked; send one that changes something while you record", len(exchanges))
}
