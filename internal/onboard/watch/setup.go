package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// RunSetup runs the steps of [Options.Setup], which come before the first order. For each value that a request needs, such as a login
// token, it finds the earlier answer that has the value, and notes the rule that saves it.
func (w *Watcher) RunSetup(ctx context.Context) error {
	if len(w.Setup) == 0 {
		return nil
	}
	steps, err := w.setupWithRecipients(ctx)
	if err != nil {
		return err
	}
	w.Found.Setup, w.savedValues = slices.Clone(steps), map[string]string{}
	var answers []infer.Answer
	if len(w.Requests) == 0 { // several requests may also use each other's answers, see [Watcher.bindVariables]
		for _, r := range w.Target.App.Place {
			steps = append(steps, manifest.SetupStep{Request: r})
		}
	}
	for i, next := range steps {
		if next.Request, err = w.saveValuesFor(i, next.Request, answers); err != nil {
			return err
		}
		if i >= len(w.Setup) {
			continue
		}
		answer, err := w.runSetupStep(ctx, &next)
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		w.Found.Setup[i].Accepted = next.Accepted
		answers, w.setupExchanges = append(answers, answer), append(w.setupExchanges, exchange{&w.Found.Setup[i].Request, answer})
		maps.Copy(w.savedValues, valuesOf(w.setupExchanges[i:])) // a step from a recording has its rules already
	}
	return nil
}

// saveValuesFor notes a rule for each value that a request takes from the earlier answers. It returns the request, in which a
// quoted name that no answer has is text again. The index is that of [Watcher.keepAsText].
func (w *Watcher) saveValuesFor(index int, r manifest.Request, answers []infer.Answer) (manifest.Request, error) {
	for _, name := range request.SavedNames(r) {
		if w.savedValues[name] != "" {
			continue
		}
		step, field, ok := infer.SavedValue(name, answers)
		// A name in capitals is meant as a variable, so the user has to learn that it has no value.
		if !ok && slices.Contains(w.QuotedNames, name) && name != strings.ToUpper(name) {
			r = w.keepAsText(index, name)
			continue
		}
		if !ok {
			return r, &target.TargetError{Stage: target.StageOrder, What: fmt.Sprintf("no earlier answer has a field that is named like $%s", name),
				Mend: "name the variable after the field of the answer that has its value; to load rows, give --setup an SQL file in place of a " + w.databaseKind().Client + " command"}
		}
		saves := map[string]string{name: field.Rule}
		maps.Copy(saves, w.Found.Setup[step].Save)
		w.Found.Setup[step].Save, w.savedValues[name] = saves, field.Value
	}
	return r, nil
}

// keepAsText puts the text $name back into a request, and returns that request. The index counts the steps of the setup,
// and then the requests of an order.
func (w *Watcher) keepAsText(index int, name string) manifest.Request {
	var r *manifest.Request
	if index < len(w.Found.Setup) {
		r = &w.Found.Setup[index].Request
	} else {
		w.Target.App.Place = slices.Clone(w.Target.App.Place)
		r = &w.Target.App.Place[index-len(w.Found.Setup)]
	}
	*r = request.WithSaved(*r, map[string]string{name: "$" + name})
	return *r
}

func (w *Watcher) runSetupStep(ctx context.Context, step *manifest.SetupStep) (infer.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, outlook.AnswerTime)
	defer cancel()
	app := w.Live.Instances.Get(faults.App.Instance(0))
	if step.SQL != "" {
		row, err := w.Live.Instances.RunSetupSQL(ctx, app, *step, w.Live.DB)
		if failed, ok := errors.AsType[*target.TargetError](err); ok {
			w.traffic.withLock(func() { w.traffic.noteError(failed.What) }) // this SQL passes no proxy
			failed.Stage, failed.What = target.StageSetup, "the SQL of --setup failed: "+failed.What
		}
		return infer.Answer{Request: step.SQL, Message: manifest.Message{Body: row}}, err
	}
	plain := *step
	plain.Request = request.WithSaved(step.Request, w.savedValues)
	a := acceptRedirect(&step.Request, w.Live.Instances.SendSetupStep(ctx, app, plain))
	if a.TargetError != nil {
		w.lastReply = Reply{Status: a.Response.Status, IsToSetup: true}
		if step.Role != "" { // an error about an order would get the app's log
			a.TargetError.Stage = target.StageSetup
		}
		return infer.Answer{}, a.TargetError
	}
	return infer.Answer{Request: step.Name(), Message: manifest.Message{Header: a.Response.Header, Body: a.Response.Body}}, nil
}
