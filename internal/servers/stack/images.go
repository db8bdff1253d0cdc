package stack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// This file runs a server from the owner's image, as a process of this machine.

// serverImages is safe for concurrent use, because the database and the broker start side by side.
type serverImages struct {
	mu           sync.Mutex
	wantedByKind map[string]string
	startByKind  map[string]imageStart
}

// imageStart is what became of the images at the last start of a kind of server.
type imageStart struct {
	// used is "" unless the server runs from an image.
	wanted, used string
	// failures begins with that of the wanted image, if there is one.
	failures []server.FailedStart
}

// UseImages replaces [Options.ImageByKind] for the next calls of [Stack.UseDatabase] and [Stack.UseBroker].
func (s *Stack) UseImages(imageByKind map[string]string) {
	s.images.mu.Lock()
	defer s.images.mu.Unlock()
	s.images.wantedByKind = imageByKind
}

// UnpackedImage returns the image whose programs the server of a kind runs as local processes, or "".
func (s *Stack) UnpackedImage(kind string) string {
	start, _ := s.images.lastStart(kind)
	return start.used
}

func (i *serverImages) wanted(kind string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.wantedByKind[kind]
}

func (i *serverImages) lastStart(kind string) (_ imageStart, hasStarted bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	start, hasStarted := i.startByKind[kind]
	return start, hasStarted
}

func (i *serverImages) hasChanged(kind string) bool {
	start, hasStarted := i.lastStart(kind)
	return hasStarted && start.wanted != i.wanted(kind)
}

func (i *serverImages) note(kind string, start imageStart) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.startByKind == nil {
		i.startByKind = map[string]imageStart{}
	}
	i.startByKind[kind] = start
}

func (i *serverImages) differences() (phrases []string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, start := range i.startByKind {
		if start.wanted != "" && len(start.failures) > 0 {
			f := start.failures[0]
			phrases = append(phrases, fmt.Sprintf("%s (%s)", f.StartMethod, strings.Join(strings.Fields(f.Err.Error()), " ")))
		}
	}
	slices.Sort(phrases)
	return phrases
}

// explain adds the images that were tried to the error of a server that no way has started.
func (i *serverImages) explain(kind string, err error) error {
	start, _ := i.lastStart(kind)
	missing, isMissing := errors.AsType[*server.MissingError](err)
	if !isMissing || start.wanted == "" && !outer.IsInside() {
		return err
	}
	missing.Attempts = slices.Concat(start.failures, missing.Attempts)
	if len(start.failures) > 0 {
		missing.Fix = "name an image of " + missing.Server + " that the container engine has or can pull, in the compose file and under server-images"
	}
	return missing
}

// startAsLocalProcess calls start with the programs of the owner's image. If that fails, it calls start with nil, which stands for this
// machine's, and if it has none, with those of the default image. If nothing works, the error is that of this machine's programs.
func (s *Stack) startAsLocalProcess(ctx context.Context, kind, defaultImage string, start func(*isolate.Chroot) error) error {
	result := imageStart{wanted: s.images.wanted(kind)}
	defer func() { s.images.note(kind, result) }()
	startsFrom := func(image string) bool {
		if image == "" || s.options.OpenImage == nil {
			return false
		}
		programs, err := s.options.OpenImage(ctx, image)
		if err == nil {
			err = start(programs)
		}
		if err != nil {
			result.failures = append(result.failures, server.FailedStart{StartMethod: "the image " + image, Err: err})
			return false
		}
		result.used = image
		return true
	}
	if startsFrom(result.wanted) {
		return nil
	}
	err := start(nil)
	if isMissing(err) && defaultImage != result.wanted && startsFrom(defaultImage) {
		return nil
	}
	return err
}

func isMissing(err error) bool { return errors.As(err, new(*server.MissingError)) }

func isAuto(source string) bool { return source == "" || source == Auto }
