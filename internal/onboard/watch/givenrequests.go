package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/har"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/httpfile"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/request"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// GivenRequest is one of several requests that the user gave.
type GivenRequest struct {
	// Steps ends with the request. The reads whose values it needs come before it.
	Steps []manifest.Request
	// OnlyPrepares means that the request is known not to create the order.
	OnlyPrepares bool
	port         int
}

func (g GivenRequest) last() manifest.Request { return g.Steps[len(g.Steps)-1] }

// addRequest takes one more --request. Until the service shows otherwise, the first one that names an order creates it.
func (in *Init) addRequest(parsed request.Parsed) {
	in.requests = append(in.requests, GivenRequest{Steps: []manifest.Request{parsed.Request}, port: parsed.Port})
	countAt := func(port int) int {
		return len(slices.DeleteFunc(slices.Clone(in.requests), func(g GivenRequest) bool { return g.port != port }))
	}
	if len(in.requests) == 1 || parsed.Port != 0 && (in.port == 0 || countAt(parsed.Port) >= countAt(in.port)) {
		in.port = parsed.Port
	}
	in.guessPlace()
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

// guessPlace sets app.place from the requests alone. It is all that --no-trial can write.
func (in *Init) guessPlace() {
	requests, _ := in.requestsToApp()
	creator := slices.IndexFunc(requests, func(g GivenRequest) bool { return !g.OnlyPrepares && request.NamesOrder(g.last()) })
	if creator < 0 {
		creator = slices.IndexFunc(requests, func(g GivenRequest) bool { return !g.OnlyPrepares })
	}
	in.Draft.Manifest.App.Place = nil
	for _, g := range requests[:creator+1] {
		in.Draft.Manifest.App.Place = append(in.Draft.Manifest.App.Place, g.Steps...)
	}
	if delete(in.Draft.Notes, operationsKey); creator+1 < len(requests) {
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
	case len(in.requests) > 0:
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
	in.port = recording.Port
	in.takeRecording(recording)
	return nil
}

func (in *Init) takeRecording(recording har.Recording) {
	m := &in.Draft.Manifest
	if m.Setup = append(m.Setup, recording.Setup...); len(recording.Setup) > 0 {
		in.Draft.Notes[Setup.Key()] = append(in.Draft.Notes[Setup.Key()], "The recording has these requests before the orders.")
	}
	for i, steps := range recording.Writes {
		in.requests = append(in.requests, GivenRequest{Steps: steps, OnlyPrepares: i < recording.Creator})
	}
	for _, note := range recording.Notes {
		in.Tell(string(Requests), note)
	}
	in.guessPlace()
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
