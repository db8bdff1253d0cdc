package service

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/request/openapi"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// SurveyOptions say how to find the requests of a service for which the user has given none.
type SurveyOptions struct {
	// Document is from the file DocumentName, which may be empty. One that the service serves is newer, unless IsGiven is true.
	Document     openapi.Document
	DocumentName string
	IsGiven      bool
	APIKey       string
}

// ProposeRequests reads the folder's OpenAPI document, and says where the requests would come from.
func (svc *Service) ProposeRequests() Proposed {
	const maxFiles = 20
	for _, name := range svc.NearAppFirst(svc.Folder.APIDocuments, maxFiles) {
		document, err := openapi.Read(manifest.Folder(svc.Dir), name)
		if err == nil {
			svc.survey = SurveyOptions{Document: document, DocumentName: name}
			return Proposed{string(Requests), fmt.Sprintf("each of %d writing routes", len(document.Uncovered(nil))), name}
		}
		if !errors.Is(err, openapi.ErrNoDocument) {
			svc.Tell(string(Requests), fmt.Sprintf("%s is left out: %v", name, err))
		}
	}
	text := "each writing route of the OpenAPI document, if the service serves one"
	if files := svc.NearAppFirst(svc.Folder.RequestFiles, 1); len(files) > 0 {
		text += ", or else those of " + files[0]
	}
	return Proposed{Label: string(Requests), Text: text}
}

// NearAppFirst returns the first files of a list, and prefers those below the app's own folder.
func (svc *Service) NearAppFirst(names []string, limit int) []string {
	isNear := func(name string) bool { return strings.HasPrefix(name, svc.Draft.Manifest.App.Dir+"/") }
	near := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isNear(name) })
	return append(near, slices.DeleteFunc(slices.Clone(names), isNear)...)[:min(len(names), limit)]
}

// HasGivenDocument reports whether --requests has named an OpenAPI document.
func (svc *Service) HasGivenDocument() bool { return svc.survey.IsGiven }

// parseDocument reads the file of --requests, and reports whether it is an OpenAPI document.
func (svc *Service) parseDocument(path string) (isDocument bool, _ error) {
	if !slices.Contains([]string{".json", ".yaml", ".yml"}, strings.ToLower(filepath.Ext(path))) {
		return false, nil
	}
	document, err := openapi.Read(os.DirFS(filepath.Dir(path)), filepath.Base(path))
	if errors.Is(err, openapi.ErrNoDocument) {
		return false, nil
	} else if err != nil {
		return true, fmt.Errorf("%s: %w", path, err)
	}
	svc.survey = SurveyOptions{Document: document, DocumentName: filepath.Base(path), IsGiven: true}
	return true, nil
}

func (svc *Service) hasOrder() bool {
	app := svc.Draft.Manifest.App
	return len(app.Place)+len(app.SQL) > 0 || app.Stdio
}

// LacksRequests reports whether there is neither an order nor a list.
func (svc *Service) LacksRequests() bool { return !svc.hasOrder() && !svc.HasList() }

// HasNoSourceOfRequests reports whether neither the user nor the folder has any. Call it after [Service.ProposeRequests].
func (svc *Service) HasNoSourceOfRequests() bool {
	return svc.LacksRequests() && svc.survey.DocumentName == "" && len(svc.Folder.RequestFiles) == 0
}

// SurveyOptions returns nil if the requests are known.
func (svc *Service) SurveyOptions() *SurveyOptions {
	if !svc.LacksRequests() {
		return nil
	}
	o, env := svc.survey, svc.EnvOf(manifest.RoleApp)
	// The keys of other services have longer names, such as STRIPE_API_KEY.
	if names := slices.DeleteFunc(slices.Sorted(maps.Keys(env)), func(name string) bool { return !openapi.IsKeyName(name) }); len(names) > 0 {
		o.APIKey = env[slices.MinFunc(names, func(a, b string) int { return len(a) - len(b) })].Value
	}
	return &o
}

var longWord = lazyregexp.New(`[\w%=+-]{20,}`)

// WithoutTokens leaves out the query and the long ids of a path. Which of them are secrets is not known yet.
func WithoutTokens(uri string) string {
	path, _, _ := strings.Cut(uri, "?")
	return longWord.ReplaceAllStringFunc(path, func(word string) string {
		if strings.ContainsAny(word, "0123456789") {
			return "..."
		}
		return word
	})
}

// maxRequestsForOrder limits such a list, because each request is tried on several orders.
const maxRequestsForOrder = 30

func partsOfOrder() []Part { return []Part{Committed, Pending, EventOrder, EventID} }

// NeedsOrder reports whether an order is to be tried before routes: a flag describes one.
func (svc *Service) NeedsOrder() bool {
	isDescribed := slices.ContainsFunc(partsOfOrder(), func(p Part) bool { return svc.IsGiven(p.Key()) })
	return !svc.HasTriedOrder && isDescribed
}

// TakeAsTyped makes the first write of a list the order, and what comes before it the setup.
func (svc *Service) TakeAsTyped(list []manifest.Request) {
	m, first := &svc.Draft.Manifest, request.FirstWriteAfterLogin(list)
	for _, r := range list[:first] {
		m.Setup = append(m.Setup, manifest.SetupStep{Request: r})
	}
	if list = list[first:]; len(list) > maxRequestsForOrder {
		svc.Tell(LabelLeftOut, fmt.Sprintf("The last %d requests, because only %d are tried with an order.", len(list)-maxRequestsForOrder, maxRequestsForOrder))
		list = list[:maxRequestsForOrder]
	}
	for i, r := range list {
		svc.Requests = append(svc.Requests, GivenRequest{Request: r, Number: i})
	}
	svc.List, m.App.Place = nil, []manifest.Request{list[0]}
	svc.Tell(string(Requests), "The first write is taken as the order: "+WithoutTokens(list[0].Name()))
}

// LabelLeftOut marks a line about something that is not tested.
const LabelLeftOut = "left out"

// ListRequestsWithKey makes a list of the typed requests if one carries a key. Its sender retries it, which an order's does not.
// A request that the user has written as an order stays one.
func (svc *Service) ListRequestsWithKey() {
	own, _ := svc.RequestsToApp()
	hasKey := slices.ContainsFunc(own, func(g GivenRequest) bool { return route.KeyOf(g.Request).Kind != "" })
	if hasKey && !svc.NeedsOrder() && !slices.ContainsFunc(own, GivenRequest.carriesToken) {
		svc.ListTypedRequests("one of them carries a key")
		svc.HasTriedOrder = false
	}
}

// HasList reports whether the requests are known, and are all to become routes. A [record.Recorder] sends them.
func (svc *Service) HasList() bool { return len(svc.List) > 0 }

// TakeListUnseen puts the list into the draft although nothing has sent it. A run then learns the routes.
func (svc *Service) TakeListUnseen() {
	if svc.NeedsOrder() {
		svc.TakeAsTyped(svc.List)
		return
	}
	var requests manifest.Requests
	for _, r := range svc.List {
		requests.Send = append(requests.Send, request.WithSamples(r, 1))
	}
	svc.DropKeysOfOrder()
	svc.TakeRoutes(requests, nil)
}

// DropKeysOfOrder removes what flags have said about an order, because a manifest with only routes must not have those keys.
func (svc *Service) DropKeysOfOrder() {
	m := &svc.Draft.Manifest
	m.App.Place, m.Committed, m.Pending, m.Event = nil, "", "", manifest.EventRules{}
	delete(svc.Draft.Notes, Request.Key())
	delete(svc.Draft.Notes, OperationsKey)
	for _, part := range partsOfOrder() {
		if delete(svc.Draft.Notes, part.Key()); svc.IsGiven(part.Key()) {
			svc.Tell(string(RoutesKey), "--"+string(part)+" is not used, because routes are judged by the commit log and the messages themselves.")
		}
	}
}

// ListTypedRequests makes a list of the typed requests.
func (svc *Service) ListTypedRequests(why string) {
	own, others := svc.RequestsToApp()
	svc.Tell(string(RoutesKey), "Each request is tried as it was typed, because "+why)
	for _, g := range others {
		svc.Tell(LabelLeftOut, g.Name()+": "+svc.DescribeOtherPort(g)+".")
	}
	svc.List, svc.Requests, svc.HasTriedOrder = RequestsOf(own), nil, true
}

// DescribeOtherPort says why a request that does not go to the app is left out.
func (svc *Service) DescribeOtherPort(g GivenRequest) string {
	return fmt.Sprintf("it goes to port %d, and a manifest sends all requests to one port, here %d", g.port, svc.Port)
}
