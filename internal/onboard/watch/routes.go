package watch

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// findAPIDocument asks the app for an OpenAPI document at the usual paths. It comes last, so that it disturbs nothing.
func (w *watcher) findAPIDocument(ctx context.Context) {
	const patience = 10 * time.Second // a framework builds the document when it is first asked for
	if !w.SeeksAPIDocument || w.found.Place.Kind() != manifest.RequestHTTP {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	// The document may be behind the login.
	headers := maps.Clone(request.WithSaved(w.found.Place, w.savedValues).Headers)
	maps.DeleteFunc(headers, func(name, value string) bool {
		return !slices.Contains([]string{"authorization", "cookie", "host"}, strings.ToLower(name)) || manifest.SavedNamesIn(value) != nil
	})
	for _, path := range openapi.UsualPaths() {
		a := w.live.Instances.SendSetupRequest(ctx, w.live.Instances.Get(faults.App.Instance(0)), manifest.Request{HTTP: "GET " + path, Headers: headers})
		if document, ok := openapi.Parse(a.Response.Body); ok && a.Outcome == properties.OK {
			w.found.apiDocument, w.found.APIDocumentPath = document, path
			return
		}
	}
}

// UncoveredRoutes returns the writing routes of the service's OpenAPI document that no request of the manifest takes.
func (f *Findings) UncoveredRoutes(m manifest.Manifest) []string {
	requests := slices.Clone(m.App.Place)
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
