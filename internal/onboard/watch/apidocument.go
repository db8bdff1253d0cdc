package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/onboard/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// findAPIDocument asks the app for an OpenAPI document at the usual paths. If the path is empty, unread may say why.
func (w *Watcher) findAPIDocument(ctx context.Context) (_ openapi.Document, path string, unread error) {
	ctx, cancel := context.WithTimeout(ctx, EventPatience) // a framework builds the document when it is first asked for
	defer cancel()
	for _, path := range openapi.UsualPaths() {
		r := manifest.Request{HTTP: "GET " + path}
		request.KeepHost(&r, "localhost:{{.Port}}")
		text, _ := w.app().Download(ctx, r, openapi.MaxBytes+1) // no answer is no document
		switch document, err := openapi.Parse(text); {
		case err == nil:
			return document, path, nil
		case !errors.Is(err, openapi.ErrNoDocument):
			unread = fmt.Errorf("%s: %w", path, err)
		}
	}
	return openapi.Document{}, "", unread
}

const fixForNoRequest = "record your requests with --record, or give one with --request"

// SurveyRoutes tries the routes of the service's OpenAPI document, and sets [Findings.Plan].
func (w *Watcher) SurveyRoutes(ctx context.Context) (err error) {
	f, document := w.Found, w.Survey.Document
	f.APIDocumentPath = w.Survey.DocumentName
	if !w.Survey.IsGiven {
		served, path, unread := w.findAPIDocument(ctx)
		switch {
		case ctx.Err() != nil: // the service is to start again
			return ctx.Err()
		case path != "":
			document, f.APIDocumentPath = served, path
		case f.APIDocumentPath == "":
			f.Plan = &survey.Plan{}
			return &target.TargetError{Stage: target.StageOrder, Mend: fixForNoRequest,
				What: cmp.Or(unread, errors.New("the service serves no OpenAPI document at a usual path")).Error()}
		}
	}
	w.OnProgress(fmt.Sprintf("trying the writing routes of %s, for at most %.0f minutes", f.APIDocumentPath, survey.MaxTime.Minutes()))
	service := survey.Service{Document: document, APIKey: w.Survey.APIKey, Send: func(r manifest.Request) (reply survey.Reply) {
		if err == nil {
			reply, err = w.tryRoute(ctx, r)
		}
		return reply
	}}
	service.Promote = func(names ...string) string { return w.promote(ctx, names) }
	for _, e := range w.setupExchanges {
		service.Logins = append(service.Logins, e.answer)
	}
	plan := survey.Run(service)
	if err != nil {
		return err
	}
	if f.Plan = &plan; len(plan.Requests) > 0 {
		return nil
	}
	if plan.IsRequestWrong {
		return &target.TargetError{Stage: target.StageOrder, What: "the service " + plan.Refusal, Mend: fixForNoRequest}
	}
	return w.app().NewError(target.StageOrder, cmp.Or(plan.Refusal, "changed no row for any route of "+f.APIDocumentPath), fixForNoRequest)
}

// promote is [survey.Service.Promote].
func (w *Watcher) promote(ctx context.Context, names []string) string {
	changes, err := w.ChangesSince(ctx, 0)
	sql := manifest.Escape(survey.Promotion(changes, names...))
	if err != nil || sql == "" {
		return ""
	}
	w.OnProgress("giving the new account more rights in the trial's database: " + sql)
	if _, err := w.runSetupStep(ctx, &manifest.SetupStep{SQL: sql}); err != nil { // the service has no such role
		return ""
	}
	return sql
}

func (w *Watcher) tryRoute(ctx context.Context, r manifest.Request) (survey.Reply, error) {
	begin := w.Live.Elapsed()
	a, err := w.send(ctx, r)
	if stopped := cmp.Or(ctx.Err(), w.Live.Err()); err != nil && stopped == nil { // the other routes may still work
		return survey.Reply{Refusal: "was not asked, because " + err.Error()}, nil
	}
	reply := survey.Reply{Message: messageOf(a), Status: a.Response.Status}
	if a.Outcome != properties.OK && err == nil {
		reply.Refusal = a.TargetError.What
	}
	if reply.Refusal != "" || err != nil || strings.HasPrefix(r.HTTP, http.MethodGet) {
		return reply, err
	}
	for end := begin + QuietTime; err == nil; err = w.Live.Pause(ctx, QuietTime/4) {
		changes, err := w.ChangesSince(ctx, begin)
		reply.HasRows, reply.HasEvent = len(changes) > 0, w.hasSignOfEvent(begin, changes)
		if err != nil || reply.HasEvent || w.Live.Elapsed() >= end {
			return reply, err
		}
	}
	return reply, err
}

// hasSignOfEvent only orders the survey. What a route owes is learned later.
func (w *Watcher) hasSignOfEvent(begin time.Duration, changes []outboxrow.Change) bool {
	isStored := slices.ContainsFunc(changes, func(c outboxrow.Change) bool { return c.Adds() && eventpath.IsNamedLikeOutbox(c.Table) })
	isSent := slices.ContainsFunc(w.Live.Sent(), func(m route.Message) bool { return m.At >= begin && !route.IsControlTopic(m.Topic) })
	return isStored || isSent && len(changes) > 0
}
