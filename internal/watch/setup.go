package watch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/watch/infer"
)

var savedValuePattern = regexp.MustCompile(`\{\{\.Saved\.(\w+)\}\}`)

// runSetup sends the requests that come before the first order. For each value that a request needs, such as a login
// token, it finds the earlier answer that has the value, and notes the rule that saves it.
func (w *watcher) runSetup(ctx context.Context) error {
	if len(w.Setup) == 0 {
		return nil
	}
	w.found.Setup, w.savedValues = slices.Clone(w.Setup), map[string]string{}
	var answers []infer.Answer
	for i, r := range slices.Concat(w.Setup, w.Target.App.Place) {
		for _, name := range savedNames(r) {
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
		a := w.live.Instances.SendSetupRequest(sending, w.live.Instances.Get(faults.App.Instance(0)), withValues(r, w.savedValues))
		if cancel(); a.TargetError != nil {
			return cmp.Or[error](ctx.Err(), a.TargetError)
		}
		answers = append(answers, infer.Answer{Request: r.Name(), Message: manifest.Message{Header: a.Response.Header, Body: a.Response.Body}})
	}
	return nil
}

// savedNames lists the saved values that a request uses.
func savedNames(r manifest.Request) (names []string) {
	text := strings.Join(slices.Concat([]string{r.HTTP, r.Body}, r.Run, slices.Sorted(maps.Values(r.Headers))), " ")
	for _, match := range savedValuePattern.FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// withValues returns the request with the values in place of their templates. Other templates stay.
func withValues(r manifest.Request, values map[string]string) manifest.Request {
	var pairs []string
	for name, value := range values {
		pairs = append(pairs, "{{.Saved."+name+"}}", fmt.Sprintf("{{%q}}", value))
	}
	fill := strings.NewReplacer(pairs...).Replace
	r.HTTP, r.Body, r.Headers, r.Run = fill(r.HTTP), fill(r.Body), maps.Clone(r.Headers), slices.Clone(r.Run)
	for name, value := range r.Headers {
		r.Headers[name] = fill(value)
	}
	for i, word := range r.Run {
		r.Run[i] = fill(word)
	}
	return r
}
