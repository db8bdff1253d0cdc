package service

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/onboard/request/har"
	"github.com/outboxtest/outboxtest/internal/onboard/request/httpfile"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// GivenRequest is one of several requests that the user gave.
type GivenRequest struct {
	manifest.Request
	// Number counts the requests from 0.
	Number, port int
}

// addRequest takes one more --request.
func (svc *Service) addRequest(parsed request.Parsed) {
	svc.Requests = append(svc.Requests, GivenRequest{Request: parsed.Request, Number: len(svc.Requests), port: parsed.Port})
	countAt := func(port int) int {
		return len(slices.DeleteFunc(slices.Clone(svc.Requests), func(g GivenRequest) bool { return g.port != port }))
	}
	isCommonest := svc.Port == 0 || countAt(parsed.Port) >= countAt(svc.Port)
	if len(svc.Requests) == 1 || parsed.Port != 0 && isCommonest {
		svc.Port = parsed.Port
	}
	svc.setPlace()
}

// RequestsToApp returns the requests that go to the app's one port, and the others.
func (svc *Service) RequestsToApp() (own, others []GivenRequest) {
	for _, g := range svc.Requests {
		if g.port == 0 || g.port == svc.Port {
			own = append(own, g)
		} else {
			others = append(others, g)
		}
	}
	return own, others
}

// carriesToken is false for a request that only keeps a value new for something that an earlier one has created.
func (g GivenRequest) carriesToken() bool {
	return request.NamesOrder(g.Request) && (manifest.SavedNamesIn(g.HTTP) == nil || strings.Contains(request.Text(g.Request), ".Order"))
}

// RequestsOf returns the plain requests.
func RequestsOf(given []GivenRequest) (requests []manifest.Request) {
	for _, g := range given {
		requests = append(requests, g.Request)
	}
	return requests
}

// setPlace lets app.place end with the first request that carries a token, or else with the very first.
func (svc *Service) setPlace() {
	requests, _ := svc.RequestsToApp()
	last := max(0, slices.IndexFunc(requests, GivenRequest.carriesToken))
	svc.Draft.Manifest.App.Place = RequestsOf(requests[:last+1])
	if delete(svc.Draft.Notes, OperationsKey); last+1 < len(requests) {
		svc.Draft.Note(OperationsKey, "operations: NOT SEEN: init writes the later requests only after it has watched them work.")
	}
}

// ParseRecording reads the HAR file or the .http file of --requests.
func (svc *Service) ParseRecording(path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		if info, err = os.Stat(yamlfile.ResolvePath(svc.Dir, path)); err != nil {
			return fmt.Errorf("there is no file %s; export one from the network panel of your browser, as HAR", path)
		}
		path = yamlfile.ResolvePath(svc.Dir, path)
	}
	switch {
	case err != nil:
		return err
	case svc.HasList():
		return errors.New("give one file, with all requests in the order in which they work")
	case info.IsDir():
		return fmt.Errorf("%s is a folder; name a HAR file or an .http file", path)
	case info.Size() > har.MaxBytes && !httpfile.HasExtension(path):
		return fmt.Errorf("%s: %w", path, har.ErrTooLarge)
	}
	if isDocument, err := svc.parseDocument(path); isDocument {
		return err
	}
	m := &svc.Draft.Manifest
	recording, err := svc.readRecording(path, len(m.Setup) > 0)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	svc.Port, svc.List, m.Setup = recording.Port, recording.Requests, append(m.Setup, recording.Setup...)
	for _, note := range recording.Notes {
		svc.Tell(string(Requests), note)
	}
	return nil
}

func (svc *Service) readRecording(path string, hasLogin bool) (har.Recording, error) {
	if httpfile.HasExtension(path) {
		return svc.readHTTPFile(path, hasLogin)
	}
	file, err := os.Open(path)
	if err != nil {
		return har.Recording{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return har.Read(file, hasLogin)
}

// readHTTPFile confines a file to the service's folder, or else to its own, because what it includes is copied into the manifest.
func (svc *Service) readHTTPFile(path string, hasLogin bool) (har.Recording, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return har.Recording{}, err
	}
	dir, name := filepath.Split(path)
	if inside, err := filepath.Rel(svc.Dir, path); err == nil && filepath.IsLocal(inside) {
		dir, name = svc.Dir, inside
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return har.Recording{}, err
	}
	defer func() { _ = root.Close() }() // it was only read
	return httpfile.Read(root.FS(), filepath.ToSlash(name), hasLogin)
}
