package supply

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/request/survey"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// takePlan takes the requests that a survey has found, or else those of a file or of the user. It returns why the service is
// started again, or "". A list is left to a [record.Recorder].
func (sup *Supplier) takePlan(ctx context.Context, f *watch.Findings) (why string, _ error) {
	if sup.Plan = *f.Plan; len(sup.Plan.Requests) == 0 {
		return sup.tryOtherRequests(ctx)
	}
	m := &sup.Draft.Manifest
	m.Setup, sup.List = append(m.Setup, sup.Plan.Setup...), sup.Plan.Requests
	return "", nil
}

// tryOtherRequests follows a survey in which no route has worked.
func (sup *Supplier) tryOtherRequests(ctx context.Context) (why string, _ error) {
	// Without isolation, the command might fill the user's own database.
	if m, seed := sup.Draft.Manifest, sup.Folder.Seed; m.Isolate && len(m.Setup) == 0 && len(sup.Plan.Refused) > 0 {
		if seed != "" && sup.Parse(service.Setup, seed) == nil {
			return "The request may need the rows of " + seed + ".", nil
		}
	}
	const maxFiles = 5
	for _, name := range sup.NearAppFirst(sup.Folder.RequestFiles, maxFiles) {
		err := sup.ParseRecording(filepath.Join(sup.Dir, name))
		if err == nil {
			sup.Plan = survey.Plan{}
			sup.Tell(service.LabelRetry, name+" has requests.")
			return "", nil
		}
		sup.Tell(string(service.Requests), err.Error())
	}
	if err := sup.Ask(ctx, service.Request); err != nil || sup.LacksRequests() {
		return "", err
	}
	sup.Plan = survey.Plan{}
	return "You have given a request.", nil
}

// LearnedFlags returns the flags with which another attempt begins where this one has ended.
func (sup *Supplier) LearnedFlags(f *watch.Findings) (words []string) {
	m := sup.Draft.Manifest
	add := func(part service.Part, isKnown bool, text string) {
		if isKnown && text != "" && !sup.IsGiven(part.Key()) {
			words = append(words, "--"+string(part), text)
		}
	}
	add(service.Broker, sup.hasSeenBroker, m.Broker.Kind)
	add(service.Schema, f.Committed.Why != "" && len(m.Schema.Run) == 0, strings.Join(m.Schema.Files, " "))
	if sup.hasSeenDatabase {
		words = append(words, "--database", string(sup.Database().Kind))
	}
	return words
}

// TriedRequests returns the likeliest request of a survey in which none has worked, after those that it needs. --setup and --request take each.
func (sup *Supplier) TriedRequests() (texts []string) {
	for _, step := range sup.Plan.Refused {
		text := "sql " + step.SQL
		if step.SQL == "" {
			text = request.AsCurl(step.Request, cmp.Or(sup.Draft.Manifest.App.Port, service.UsualPort))
		}
		texts = append(texts, text)
	}
	return texts
}
