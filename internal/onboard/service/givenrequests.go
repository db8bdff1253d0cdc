package service

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/spec/request/httpfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// addRequest takes one more --request. The app is taken to have the commonest port.
func (svc *Service) addRequest(parsed request.Parsed) {
	svc.typed = append(svc.typed, parsed)
	countAt := func(port int) int {
		return len(lists.Keep(svc.typed, func(p request.Parsed) bool { return p.Port == port }))
	}
	isCommonest := svc.Port == 0 || countAt(parsed.Port) >= countAt(svc.Port)
	if len(svc.typed) == 1 || parsed.Port != 0 && isCommonest {
		svc.Port = parsed.Port
	}
	svc.List = nil
	for _, p := range lists.Keep(svc.typed, svc.goesToApp) {
		svc.List = append(svc.List, p.Request)
	}
}

func (svc *Service) goesToApp(p request.Parsed) bool { return p.Port == 0 || p.Port == svc.Port }

// RequestsToOtherPorts returns a sentence for each typed request that is left out, because it does not go to the app.
func (svc *Service) RequestsToOtherPorts() (sentences []string) {
	for _, p := range svc.typed {
		if !svc.goesToApp(p) {
			sentences = append(sentences, fmt.Sprintf("%s: it goes to port %d, and a manifest sends all requests to one port, here %d.", p.Request.Name(), p.Port, svc.Port))
		}
	}
	return sentences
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
	case !svc.LacksRequests():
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
