package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/watch/infer"
	"github.com/outboxtest/outboxtest/internal/watch/request"
)

// runSetup sends the requests that come before the first order. For each value that a request needs, such as a login
// token, it finds the earlier answer that has the value, and notes the rule that saves it.
func (w *watcher) runSetup(ctx context.Context) error {
	if len(w.Setup) == 0 {
		return nil
	}
	w.found.Setup, w.savedValues = slices.Clone(w.Setup), map[string]string{}
	var answers []infer.Answer
	for i, r := range slices.Concat(w.Setup, w.Target.App.Place) {
		for _, name := range request.SavedNames(r) {
			if w.savedValues[name] != "" {
				continue
			}
			step, field, ok := infer.SavedValue(name, answers)
			if !ok {
				return &target.TargetError{Stage: target.StageOrder, What: fmt.Sprintf("no earlier answer has a field that is named like $%s", name),
					Mend: "name the variable after the field of the answer that has its value"}
			}
			saves := map[string]string{name: field.Rule}
			maps.Copy(saves, w.found.Setup[step].Save)
			w.found.Setup[step].Save, w.savedValues[name] = saves, field.Value
		}
		if i >= len(w.Setup) {
			continue
		}
		sending, cancel := context.WithTimeout(ctx, outlook.AnswerTime)
		a := w.live.Instances.SendSetupRequest(sending, w.live.Instances.Get(faults.App.Instance(0)), request.WithSaved(r, w.savedValues))
		if cancel(); a.TargetError != nil {
			return cmp.Or[error](ctx.Err(), a.TargetError)
		}
		answers = append(answers, infer.Answer{Request: r.Name(), Message: manifest.Message{Header: a.Response.Header, Body: a.Response.Body}})
	}
	return nil
}
