package service

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/openapi"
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

// LacksRequests reports whether there is no list yet.
func (svc *Service) LacksRequests() bool { return len(svc.List) == 0 }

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

// LabelLeftOut marks a line about something that is not tested.
const LabelLeftOut = "left out"
