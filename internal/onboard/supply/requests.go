package supply

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/survey"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

// TakePlan takes the requests that a survey has found, or else those of a file or of the user. It returns why the service is
// started again, or "".
func (sup *Supplier) TakePlan(ctx context.Context, plan survey.Plan) (why string, _ error) {
	sup.svc.Plan = plan
	if len(plan.Requests) == 0 {
		return sup.tryOtherRequests(ctx)
	}
	m := &sup.svc.Draft.Manifest
	m.Setup, sup.svc.List = append(m.Setup, plan.Setup...), plan.Requests
	return "The requests that have worked are sent to a new service.", nil
}

// tryOtherRequests follows a survey in which no route has worked.
func (sup *Supplier) tryOtherRequests(ctx context.Context) (why string, _ error) {
	// Without isolation, the command might fill the user's own database.
	if m, seed := sup.svc.Draft.Manifest, sup.svc.Folder.Seed; m.Isolate && len(m.Setup) == 0 && len(sup.svc.Plan.Refused) > 0 {
		if seed != "" && sup.svc.Parse(service.Setup, seed) == nil {
			return "The request may need the rows of " + seed + ".", nil
		}
	}
	const maxFiles = 5
	for _, name := range sup.svc.NearAppFirst(sup.svc.Folder.RequestFiles, maxFiles) {
		err := sup.svc.ParseRecording(filepath.Join(sup.svc.Dir, name))
		if err == nil {
			sup.svc.Plan = survey.Plan{}
			return name + " has requests.", nil
		}
		sup.svc.Tell(string(service.Requests), err.Error())
	}
	if err := sup.svc.Ask(ctx, service.Request); err != nil || sup.svc.LacksRequests() {
		return "", err
	}
	sup.svc.Plan = survey.Plan{}
	return "You have given a request.", nil
}

// LearnedFlags returns the flags with which another attempt begins where this one has ended.
func (sup *Supplier) LearnedFlags(f *watch.Findings) (words []string) {
	m := sup.svc.Draft.Manifest
	add := func(part service.Part, isKnown bool, text string) {
		if isKnown && text != "" && !sup.svc.IsGiven(part.Key()) {
			words = append(words, "--"+string(part), text)
		}
	}
	add(service.Broker, sup.hasSeenBroker, m.Broker.Kind)
	add(service.Schema, len(f.Sent.Requests) > 0 && len(m.Schema.Run) == 0, strings.Join(m.Schema.Files, " "))
	if sup.hasSeenDatabase {
		words = append(words, "--database", string(sup.svc.Database().Kind))
	}
	return words
}

// TriedRequests returns the likeliest request of a survey in which none has worked, after those that it needs. --setup and --request take each.
func (sup *Supplier) TriedRequests() (texts []string) {
	for _, step := range sup.svc.Plan.Refused {
		text := "sql " + step.SQL
		if step.SQL == "" {
			text = request.AsCurl(step.Request, cmp.Or(sup.svc.Draft.Manifest.App.Port, service.UsualPort))
		}
		texts = append(texts, text)
	}
	return texts
}
