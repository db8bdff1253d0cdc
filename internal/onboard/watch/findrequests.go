package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the requests of a service for which the user has given none.

// ProposeRequests reads the folder's OpenAPI document, and says where the requests would come from.
func (in *Init) ProposeRequests() Proposed {
	const maxFiles = 20
	for _, name := range in.nearAppFirst(in.Folder.APIDocuments, maxFiles) {
		document, err := openapi.Read(manifest.Folder(in.dir), name)
		if err == nil {
			in.survey = SurveyOptions{Document: document, DocumentName: name}
			return Proposed{string(Requests), fmt.Sprintf("each of %d writing routes", len(document.Uncovered(nil))), name}
		}
		if !errors.Is(err, openapi.ErrNoDocument) {
			in.Tell(string(Requests), fmt.Sprintf("%s is left out: %v", name, err))
		}
	}
	text := "each writing route of the OpenAPI document, if the service serves one"
	if files := in.nearAppFirst(in.Folder.RequestFiles, 1); len(files) > 0 {
		text += ", or else those of " + files[0]
	}
	return Proposed{Label: string(Requests), Text: text}
}

// nearAppFirst returns the first files of a list, and prefers those below the app's own folder.
func (in *Init) nearAppFirst(names []string, limit int) []string {
	isNear := func(name string) bool { return strings.HasPrefix(name, in.Draft.Manifest.App.Dir+"/") }
	near := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isNear(name) })
	return append(near, slices.DeleteFunc(slices.Clone(names), isNear)...)[:min(len(names), limit)]
}

// HasGivenDocument reports whether --requests has named an OpenAPI document.
func (in *Init) HasGivenDocument() bool { return in.survey.IsGiven }

// parseDocument reads the file of --requests, and reports whether it is an OpenAPI document.
func (in *Init) parseDocument(path string) (isDocument bool, _ error) {
	if !slices.Contains([]string{".json", ".yaml", ".yml"}, strings.ToLower(filepath.Ext(path))) {
		return false, nil
	}
	document, err := openapi.Read(os.DirFS(filepath.Dir(path)), filepath.Base(path))
	if errors.Is(err, openapi.ErrNoDocument) {
		return false, nil
	} else if err != nil {
		return true, fmt.Errorf("%s: %w", path, err)
	}
	in.survey = SurveyOptions{Document: document, DocumentName: filepath.Base(path), IsGiven: true}
	return true, nil
}

func (in *Init) hasOrder() bool {
	app := in.Draft.Manifest.App
	return len(app.Place)+len(app.SQL) > 0 || app.Stdio
}

func (in *Init) lacksRequests() bool { return !in.hasOrder() && !in.HasList() }

// HasNoSourceOfRequests reports whether neither the user nor the folder has any. Call it after [Init.ProposeRequests].
func (in *Init) HasNoSourceOfRequests() bool {
	return in.lacksRequests() && in.survey.DocumentName == "" && len(in.Folder.RequestFiles) == 0
}

// surveyOptions returns nil if the requests are known.
func (in *Init) surveyOptions() *SurveyOptions {
	if !in.lacksRequests() {
		return nil
	}
	o, env := in.survey, in.envOf(manifest.RoleApp)
	// The keys of other services have longer names, such as STRIPE_API_KEY.
	if names := slices.DeleteFunc(slices.Sorted(maps.Keys(env)), func(name string) bool { return !openapi.IsKeyName(name) }); len(names) > 0 {
		o.APIKey = env[slices.MinFunc(names, func(a, b string) int { return len(a) - len(b) })].value
	}
	return &o
}

// takePlan takes the requests that a survey has found, or else those of a file or of the user. It returns why the service is
// started again, or "". A list is left to a [Recorder].
func (in *Init) takePlan(ctx context.Context, f *Findings) (why string, _ error) {
	if in.Plan = *f.Plan; len(in.Plan.Requests) == 0 {
		return in.tryOtherRequests(ctx)
	}
	m := &in.Draft.Manifest
	m.Setup, in.list = append(m.Setup, in.Plan.Setup...), in.Plan.Requests
	return "", nil
}

// tryOtherRequests follows a survey in which no route has worked.
func (in *Init) tryOtherRequests(ctx context.Context) (why string, _ error) {
	// Without isolation, the command might fill the user's own database.
	if m, seed := in.Draft.Manifest, in.Folder.Seed; m.Isolate && len(m.Setup) == 0 && len(in.Plan.Refused) > 0 {
		if seed != "" && in.parse(Setup, seed) == nil {
			return "The request may need the rows of " + seed + ".", nil
		}
	}
	const maxFiles = 5
	for _, name := range in.nearAppFirst(in.Folder.RequestFiles, maxFiles) {
		err := in.parseRecording(filepath.Join(in.dir, name))
		if err == nil {
			in.Plan = survey.Plan{}
			in.Tell(LabelRetry, name+" has requests.")
			return "", nil
		}
		in.Tell(string(Requests), err.Error())
	}
	if err := in.Ask(ctx, Request); err != nil || in.lacksRequests() {
		return "", err
	}
	in.Plan = survey.Plan{}
	return "You have given a request.", nil
}

// LearnedFlags returns the flags with which another attempt begins where this one has ended.
func (in *Init) LearnedFlags(f *Findings) (words []string) {
	m := in.Draft.Manifest
	add := func(part Part, isKnown bool, text string) {
		if isKnown && text != "" && !in.isGiven[part.Key()] {
			words = append(words, "--"+string(part), text)
		}
	}
	add(Broker, in.hasSeenBroker, m.Broker.Kind)
	add(Schema, f.Committed.Why != "" && len(m.Schema.Run) == 0, strings.Join(m.Schema.Files, " "))
	if in.hasSeenDatabase {
		words = append(words, "--database", string(in.Database().Kind))
	}
	return words
}

// TriedRequests returns the likeliest request of a survey in which none has worked, after those that it needs. --setup and --request take each.
func (in *Init) TriedRequests() (texts []string) {
	for _, step := range in.Plan.Refused {
		text := "sql " + step.SQL
		if step.SQL == "" {
			text = request.AsCurl(step.Request, cmp.Or(in.Draft.Manifest.App.Port, usualPort))
		}
		texts = append(texts, text)
	}
	return texts
}
