package watch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// otherPort returns the port at which a process is likely to serve in place of the given one, or 0.
func otherPort(given string, listening []int) int {
	switch {
	case len(listening) == 0, slices.ContainsFunc(listening, func(port int) bool { return strconv.Itoa(port) == given }):
		return 0
	case slices.Contains(listening, service.UsualPort):
		return service.UsualPort
	}
	return slices.Min(listening) // those for metrics and for gRPC are usually higher
}

// otherPortOf is 0 for an instance that nobody calls at its port.
func (w *Watcher) otherPortOf(in *target.Instance) int {
	needsPort := func(r manifest.Request) bool { return r.Kind() != manifest.RequestCommand }
	takesRequests := in.ID.Is(faults.App) && (w.List == nil || slices.ContainsFunc(w.List, needsPort))
	if isProbed := in.ReadyRule.Port || in.ReadyRule.Get != ""; !isProbed && !takesRequests {
		return 0
	}
	return otherPort(in.Addresses.Port, in.ListeningPorts())
}

// noteOtherPort looks at the ports of the instance that was not ready, if that is the error.
func (w *Watcher) noteOtherPort(err error) {
	failed, isOfTarget := errors.AsType[*target.TargetError](err)
	if !isOfTarget || failed.Stage != target.StageReady {
		return
	}
	for _, in := range w.Live.Instances.All() {
		if in.ID.String() == failed.Instance {
			w.Found.OtherPort = w.otherPortOf(in)
		}
	}
}

// startApp takes another port, or gives up, if the app listens only on others, even if its log says that it is ready. A port for metrics or for
// a debugger may open long before the right one, so a port that the user has named gets the whole time of the start.
func (w *Watcher) startApp(ctx context.Context) error {
	const interval, timeAtOtherPort = 2 * PollInterval, 2 * QuietTime
	starting, giveUp := context.WithCancel(ctx)
	var start sync.WaitGroup
	defer start.Wait()
	defer giveUp()
	started, app := make(chan error, 1), w.app()
	start.Go(func() { started <- w.Live.Start(starting, faults.App) })
	for seenAt, isReady := (time.Time{}), false; ; {
		select {
		case err := <-started:
			if isReady = true; err != nil {
				return err
			}
		case <-time.After(interval):
		}
		port := w.otherPortOf(app)
		isNew := port != 0 && seenAt.IsZero()
		if isNew {
			seenAt = time.Now()
		}
		mayOpenAnother := time.Since(seenAt) < timeAtOtherPort && (port != service.UsualPort || proc.IsAnyAtWork(app.LocalPIDs()))
		switch {
		case port == 0 && isReady, ctx.Err() != nil:
			return ctx.Err()
		case port == 0:
		case isNew && !w.IsPortGuessed:
			w.OnProgress(fmt.Sprintf("the service listens on port %d, but not yet on %s; if that stays so, init takes %[1]d", port, app.Addresses.Port))
		case mayOpenAnother, !w.IsPortGuessed && !isReady:
		case w.TakePort(port):
			w.Live.Instances.UseAppPort(port)
			if w.Target.App.Port = port; isReady {
				return nil
			}
		default:
			return app.NewError(target.StageReady, "does not listen on port "+app.Addresses.Port, "")
		}
	}
}
