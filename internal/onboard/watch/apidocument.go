package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/request/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/request/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// findAPIDocument asks the app for an OpenAPI document at the usual paths, and says why one could not be read.
func (w *Watcher) findAPIDocument(ctx context.Context) (unread error) {
	ctx, cancel := context.WithTimeout(ctx, EventPatience) // a framework builds the document when it is first asked for
	defer cancel()
	// The document may be behind the login.
	headers := maps.Clone(request.WithSaved(w.Found.Place, w.savedValues).Headers)
	maps.DeleteFunc(headers, func(name, value string) bool {
		return !slices.Contains([]string{"authorization", "cookie", "host"}, strings.ToLower(name)) || manifest.SavedNamesIn(value) != nil
	})
	for _, path := range openapi.UsualPaths() {
		r := manifest.Request{HTTP: "GET " + path, Headers: headers}
		request.KeepHost(&r, "localhost:{{.Port}}")
		text, _ := w.Live.Instances.Get(faults.App.Instance(0)).Download(ctx, r, openapi.MaxBytes+1) // no answer is no document
		switch document, err := openapi.Parse(text); {
		case err == nil:
			w.Found.apiDocument, w.Found.APIDocumentPath = document, path
			return nil
		case !errors.Is(err, openapi.ErrNoDocument):
			unread = fmt.Errorf("%s: %w", path, err)
		}
	}
	return unread
}

const fixForNoRequest = "record your requests with --record, or give one that places an order with --request"

// surveyRoutes tries the routes of the service's OpenAPI document.
func (w *Watcher) surveyRoutes(ctx context.Context) (err error) {
	f, app := w.Found, w.Live.Instances.Get(faults.App.Instance(0))
	if f.apiDocument, f.APIDocumentPath = w.Survey.Document, w.Survey.DocumentName; !w.Survey.IsGiven {
		if unread := w.findAPIDocument(ctx); f.APIDocumentPath == "" {
			if ctx.Err() != nil { // the service is to start again
				return ctx.Err()
			}
			f.Plan = &survey.Plan{}
			return &target.TargetError{Stage: target.StageOrder, Mend: fixForNoRequest,
				What: cmp.Or(unread, errors.New("the service serves no OpenAPI document at a usual path")).Error()}
		}
	}
	w.OnProgress(fmt.Sprintf("trying the writing routes of %s, for at most %.0f minutes", f.APIDocumentPath, survey.MaxTime.Minutes()))
	service := survey.Service{Document: f.apiDocument, APIKey: w.Survey.APIKey, Send: func(r manifest.Request) (reply survey.Reply) {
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
	return app.NewError(target.StageOrder, cmp.Or(plan.Refusal, "changed no row for any route of "+f.APIDocumentPath), fixForNoRequest)
}

// promote is [survey.Service.Promote].
func (w *Watcher) promote(ctx context.Context, names []string) string {
	seen, err := w.Read(ctx, nil)
	sql := manifest.Escape(seen.Promotion(names...))
	if err != nil || sql == "" {
		return ""
	}
	w.OnProgress("giving the new account more rights in the trial's database: " + sql)
	if _, err := w.runSetupStep(ctx, &manifest.SetupStep{SQL: sql}); err != nil { // the service has no such role
		return ""
	}
	return sql
}

func (w *Watcher) tryRoute(ctx context.Context, r manifest.Request) (reply survey.Reply, _ error) {
	if err := w.Live.Instances.UsePlace([]manifest.Request{r}); err != nil {
		return survey.Reply{Refusal: "was not asked, because " + err.Error()}, nil //nolint:nilerr // the other routes may still work
	}
	order := w.newOrder()
	refusal, err := w.addStep(ctx, order, func() (target.Answer, error) {
		a := w.call(ctx, order.Token, manifest.OperationPlace)
		reply = survey.Reply{Message: messageOf(a), Status: a.Response.Status}
		return a, nil
	})
	if refusal != nil {
		reply.Refusal = refusal.What
	}
	if refusal != nil || err != nil || strings.HasPrefix(r.HTTP, http.MethodGet) {
		return reply, err
	}
	order.Steps[0].IsAcceptedForLater = false // a survey has no time to wait for that
	seen, hasEvent, err := w.awaitSignOfEvent(ctx, order, QuietTime)
	reply.HasEvent, reply.HasRows = hasEvent, len(seen.Changes) > order.Steps[0].Start
	return reply, err
}

// UncoveredRoutes returns the writing routes of the service's OpenAPI document that no request of the manifest takes.
func (f *Findings) UncoveredRoutes(m manifest.Manifest) []string {
	requests := slices.Concat(m.App.Place, f.Operations.Others)
	for _, step := range m.Setup {
		requests = append(requests, step.Request)
	}
	for _, o := range m.Operations {
		requests = append(requests, o.Request...)
	}
	var lines []string
	for _, r := range requests {
		lines = append(lines, r.HTTP)
	}
	return f.apiDocument.Uncovered(lines)
}
