package record

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/trial/testservers"
)

// This file finds out whether the command runs the service's code itself. It gets servers of its own unless it sends a request first.
// If it has only filled them for its requests, it runs again with those of the service.

// sharing says what the command has of the service's servers. It never goes back.
type sharing int32

const (
	sharesNothing sharing = iota
	needsShared
	hasDialedShared
)

// commandState outlives a start of the service.
type commandState struct {
	shared atomic.Int32
	// needsEmpty means that the command has failed with the service's tables, where it may have expected a new container.
	needsEmpty atomic.Bool
	// tests is nil unless the command has ended on servers of its own.
	tests atomic.Pointer[routes.Tests]
}

func (s *commandState) sharing() sharing { return sharing(s.shared.Load()) }

func (s *commandState) sharesServers() bool { return s.sharing() != sharesNothing }

func (s *commandState) shareServers() {
	s.shared.CompareAndSwap(int32(sharesNothing), int32(needsShared))
}

// commandServers are those of one start.
type commandServers struct {
	// current is replaced if the command needs empty ones.
	current      atomic.Pointer[testservers.Servers]
	firstRequest sync.Once
	// wasStoppedAtRequest means that the command was killed before the service got its first request.
	wasStoppedAtRequest atomic.Bool
}

func (o *offer) ownServers() *testservers.Servers { return o.servers.current.Load() }

func (o *offer) openServers() {
	o.servers.current.Store(o.watcher.Live.NewTestServers(o.recorder.kindOfOwnServers()))
}

func (s *commandState) kindOfOwnServers() manifest.TestServers {
	if s.needsEmpty.Load() {
		return manifest.EmptyServers
	}
	return manifest.OwnServers
}

// DialLike implements [capture.Service].
func (o *offer) DialLike(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	state := &o.recorder.commandState
	if !state.sharesServers() {
		return o.ownServers().Dial(ctx, a)
	}
	state.shared.Store(int32(hasDialedShared))
	return o.ownServers().DialShared(ctx, a, o.watcher.Live.Instances)
}

// admitsRequest lets the command keep its own servers only if its tests have already committed an event there.
func (o *offer) admitsRequest(ctx context.Context) bool {
	r := o.recorder
	o.servers.firstRequest.Do(func() {
		if !o.ownServers().IsUsed() {
			if r.tests.Load() == nil {
				r.shareServers()
			}
			return
		}
		o.withDatabase(ctx, func() {
			tests, err := routes.ReadTests(context.WithoutCancel(ctx), r.last.observed, o.ownServers())
			if err == nil && len(tests.Scripts) == 0 && !r.sharesServers() {
				o.servers.wasStoppedAtRequest.Store(true)
				r.killCommand()
			}
		})
	})
	return !o.servers.wasStoppedAtRequest.Load()
}

// readTests follows the end of the command. It reports whether the command has been started again.
func (o *offer) readTests(ctx context.Context) (isRepeated bool, err error) {
	r := o.recorder
	if !o.ownServers().IsUsed() || r.sharesServers() {
		return false, nil
	}
	o.reading.Lock()
	tests, err := routes.ReadTests(context.WithoutCancel(ctx), r.last.observed, o.ownServers())
	o.reading.Unlock()
	if err != nil {
		return false, err
	}
	hasFailed, hasRequests := r.commandFailure() != "", len(r.proxy.Exchanges()) > 0
	tests.HasFailed = hasFailed
	hasFailedEarly := hasFailed && len(tests.Scripts) == 0
	r.tests.Store(&tests)
	switch {
	case o.servers.wasStoppedAtRequest.Swap(false):
		return true, o.repeatWithSharedServers(ctx, "The command has prepared a database or a broker for its requests")
	case hasFailed && hasRequests:
		r.shareServers()
		r.wasDisturbed.Store(true)
	case hasFailedEarly && o.ownServers().MayReplaceContainer() && !r.needsEmpty.Swap(true):
		r.tell(service.LabelRetry, "The command has failed with the service's tables, so it runs once more with empty databases, as in a new container.")
		r.tests.Store(nil)
		return true, o.repeatCommand(ctx)
	case hasFailedEarly:
		return true, o.repeatWithSharedServers(ctx, "The command has failed on servers of its own")
	case len(tests.Scripts) > 0:
		r.tell("tests", "They have committed %s on servers of their own. The service gets one for each event.", lists.Count(tests.CommitCount, "transaction"))
	}
	return false, o.ownServers().Close(context.WithoutCancel(ctx))
}

func (o *offer) repeatWithSharedServers(ctx context.Context, why string) error {
	r := o.recorder
	r.tell(service.LabelRetry, "%s, so it runs once more with those of the service.", why)
	r.shareServers()
	return o.repeatCommand(ctx)
}

func (o *offer) repeatCommand(ctx context.Context) error {
	o.recorder.forgetCommand()
	if err := o.ownServers().Close(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	o.openServers()
	return o.recorder.invite(ctx)
}

// closeServers lets a command that still needs them begin anew at the next start.
func (o *offer) closeServers(ctx context.Context) {
	r := o.recorder
	if o.ownServers().IsUsed() && r.tests.Load() == nil && !r.sharesServers() {
		r.killCommand()
		r.proxy.Forget()
		r.forgetCommand()
	}
	_ = o.ownServers().Close(context.WithoutCancel(ctx)) // the databases go with their server at the latest
}

// hasOwnServers reports whether the manifest needs the key requests.servers.
func (s *commandState) hasOwnServers() bool { return s.tests.Load() != nil && !s.sharesServers() }
