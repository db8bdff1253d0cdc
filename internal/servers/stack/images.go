package stack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// This file runs a server from the owner's image, as a process of this machine.

// serverImages is safe for concurrent use, because the database and the broker start side by side.
type serverImages struct {
	mu sync.Mutex
	// All maps are by the kind of server. triedByKind has what wantedByKind had when the running server started.
	wantedByKind, triedByKind, whyUnusedByKind map[string]string
}

// UseImages replaces [Options.ImageByKind] for the next calls of [Stack.UseDatabase] and [Stack.UseBroker].
func (s *Stack) UseImages(imageByKind map[string]string) {
	s.images.mu.Lock()
	defer s.images.mu.Unlock()
	s.images.wantedByKind = imageByKind
}

func (i *serverImages) wanted(kind string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.wantedByKind[kind]
}

func (i *serverImages) hasChanged(kind string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	tried, hasTried := i.triedByKind[kind]
	return hasTried && tried != i.wantedByKind[kind]
}

// note takes nil if the image is in use.
func (i *serverImages) note(kind, image string, failure error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.triedByKind == nil {
		i.triedByKind, i.whyUnusedByKind = map[string]string{}, map[string]string{}
	}
	i.triedByKind[kind] = image
	if delete(i.whyUnusedByKind, kind); failure != nil {
		i.whyUnusedByKind[kind] = fmt.Sprintf("the image %s (%s)", image, strings.Join(strings.Fields(failure.Error()), " "))
	}
}

func (i *serverImages) differences() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Sorted(maps.Values(i.whyUnusedByKind))
}

// startAsLocalProcess calls start with the programs of the owner's image. If that fails, it calls start with nil, which stands for this
// machine's, and if it has none, with those of the default image. Each report names an image of the owner that was not used.
//
// If nothing works, the error wraps that of this machine's programs.
func (s *Stack) startAsLocalProcess(ctx context.Context, kind, defaultImage string, start func(*isolate.Chroot) error) error {
	var failure error
	wanted := s.images.wanted(kind)
	if wanted != "" {
		failure = s.startFromImage(ctx, wanted, start)
	}
	if s.images.note(kind, wanted, failure); wanted != "" && (failure == nil || ctx.Err() != nil) {
		return failure
	}
	err := start(nil)
	if s.options.OpenImage != nil && isMissing(err) && s.startFromImage(ctx, defaultImage, start) == nil {
		return nil
	}
	if err != nil && failure != nil {
		return errors.Join(fmt.Errorf("run the image %s: %w", wanted, failure), err)
	}
	return err
}

func isMissing(err error) bool { return errors.As(err, new(*server.MissingError)) }

func (s *Stack) startFromImage(ctx context.Context, image string, start func(*isolate.Chroot) error) error {
	programs, err := s.options.OpenImage(ctx, image)
	if err != nil {
		return err
	}
	return start(programs)
}

func isAuto(source string) bool { return source == "" || source == Auto }
