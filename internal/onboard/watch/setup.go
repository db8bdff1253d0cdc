package watch

import (
	"cmp"
	"context"
	"errors"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// RunSetup runs the steps of [Options.Setup]. For each value that a step needs, such as a login token, it finds the earlier answer
// that has the value, and notes the rule that saves it.
func (w *Watcher) RunSetup(ctx context.Context) (err error) {
	if len(w.Setup) == 0 {
		return nil
	}
	if w.Found.Setup, err = w.setupWithRecipients(ctx); err != nil {
		return err
	}
	for i := range w.Found.Setup {
		step := &w.Found.Setup[i]
		if unbound := w.bindVariables(&step.Request, nil); unbound != nil {
			return unbound
		}
		answer, err := w.runSetupStep(ctx, step)
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		w.setupExchanges = append(w.setupExchanges, exchange{&step.Request, answer})
	}
	return nil
}

func (w *Watcher) runSetupStep(ctx context.Context, step *manifest.SetupStep) (request.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, outlook.AnswerTime)
	defer cancel()
	app := w.app()
	if step.SQL != "" {
		row, err := w.Live.Instances.RunSetupSQL(ctx, app, *step, w.Live.DB)
		if failed, ok := errors.AsType[*target.TargetError](err); ok {
			w.traffic.withLock(func() { w.traffic.noteError(failed.What) }) // this SQL passes no proxy
			failed.Stage, failed.What = target.StageSetup, "the SQL of --setup failed: "+failed.What
		}
		return request.Answer{Request: step.SQL, Message: manifest.Message{Body: row}}, err
	}
	plain := *step
	plain.Request = request.WithSaved(step.Request, valuesOf(w.setupExchanges))
	a := acceptRedirect(&step.Request, w.Live.Instances.SendSetupStep(ctx, app, plain))
	if a.TargetError != nil {
		w.lastReply = Reply{Status: a.Response.Status, IsToSetup: true}
		if step.Role != "" { // an error about an order would get the app's log
			a.TargetError.Stage = target.StageSetup
		}
		return request.Answer{}, a.TargetError
	}
	return request.Answer{Request: step.Name(), Message: messageOf(a)}, nil
}
