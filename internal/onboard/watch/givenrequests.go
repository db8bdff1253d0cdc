package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/httpfile"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// GivenRequest is one of several requests that the user gave.
type GivenRequest struct {
	manifest.Request
	// number counts the requests from 0.
	number, port int
}

// addRequest takes one more --request.
func (in *Init) addRequest(parsed request.Parsed) {
	in.requests = append(in.requests, GivenRequest{Request: parsed.Request, number: len(in.requests), port: parsed.Port})
	countAt := func(port int) int {
		return len(slices.DeleteFunc(slices.Clone(in.requests), func(g GivenRequest) bool { return g.port != port }))
	}
	if len(in.requests) == 1 || parsed.Port != 0 && (in.port == 0 || countAt(parsed.Port) >= countAt(in.port)) {
		in.port = parsed.Port
	}
	in.setPlace()
}

// requestsToApp returns the requests that go to the app's one port, and the others.
func (in *Init) requestsToApp() (own, others []GivenRequest) {
	for _, g := range in.requests {
		if g.port == 0 || g.port == in.port {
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

func requestsOf(given []GivenRequest) (requests []manifest.Request) {
	for _, g := range given {
		requests = append(requests, g.Request)
	}
	return requests
}

// setPlace lets app.place end with the first request that carries a token, or else with the very first.
func (in *Init) setPlace() {
	requests, _ := in.requestsToApp()
	last := max(0, slices.IndexFunc(requests, GivenRequest.carriesToken))
	in.Draft.Manifest.App.Place = requestsOf(requests[:last+1])
	if delete(in.Draft.Notes, operationsKey); last+1 < len(requests) {
		in.Draft.Note(operationsKey, "operations: NOT SEEN: init writes the later requests only after it has watched them work.")
	}
}

// parseRecording reads the HAR file or the .http file of --requests.
func (in *Init) parseRecording(path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		if info, err = os.Stat(yamlfile.ResolvePath(in.dir, path)); err != nil {
			return fmt.Errorf("there is no file %s; export one from the network panel of your browser, as HAR", path)
		}
		path = yamlfile.ResolvePath(in.dir, path)
	}
	switch {
	case err != nil:
		return err
	case in.HasList():
		return errors.New("give one file, with all requests in the order in which they work")
	case info.IsDir():
		return fmt.Errorf("%s is a folder; name a HAR file or an .http file", path)
	case info.Size() > har.MaxBytes && !httpfile.HasExtension(path):
		return fmt.Errorf("%s: %w", path, har.ErrTooLarge)
	}
	if isDocument, err := in.parseDocument(path); isDocument {
		return err
	}
	m := &in.Draft.Manifest
	recording, err := in.readRecording(path, len(m.Setup) > 0)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	in.port, in.list, m.Setup = recording.Port, recording.Requests, append(m.Setup, recording.Setup...)
	for _, note := range recording.Notes {
		in.Tell(string(Requests), note)
	}
	return nil
}

func (in *Init) readRecording(path string, hasLogin bool) (har.Recording, error) {
	if httpfile.HasExtension(path) {
		return in.readHTTPFile(path, hasLogin)
	}
	file, err := os.Open(path)
	if err != nil {
		return har.Recording{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return har.Read(file, hasLogin)
}

// readHTTPFile confines a file to the service's folder, or else to its own, because what it includes is copied into the manifest.
func (in *Init) readHTTPFile(path string, hasLogin bool) (har.Recording, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return har.Recording{}, err
	}
	dir, name := filepath.Split(path)
	if inside, err := filepath.Rel(in.dir, path); err == nil && filepath.IsLocal(inside) {
		dir, name = in.dir, inside
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return har.Recording{}, err
	}
	defer func() { _ = root.Close() }() // it was only read
	return httpfile.Read(root.FS(), filepath.ToSlash(name), hasLogin)
}
