package watch

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file keeps the rows of a dump out of what is learned.

// backlogEnd says where the work on the dump's unsent events has ended. It is zero if there were only a few.
type backlogEnd struct {
	commitCount int
	at          time.Duration
}

func (w *Watcher) mayHaveOldRows() bool {
	return slices.ContainsFunc(w.Target.SchemaSQL, sqlfile.MayAddRows)
}

// passBacklog lets the relay send the dump's events, and forgets them if they would take the room of the orders' events.
// A few stay, because the rules must also cope with what a service publishes at each start.
func (w *Watcher) passBacklog(ctx context.Context) error {
	if !w.mayHaveOldRows() {
		return nil
	}
	count, changedAt := 0, time.Now()
	err := w.Await(ctx, outlook.FirstEventTime, func() (bool, error) {
		w.traffic.withLock(func() {
			if n := w.traffic.messageCount; n > count+1 { // one message in a while is a heartbeat
				changedAt = time.Now()
			}
			count = w.traffic.messageCount
		})
		return time.Since(changedAt) >= QuietTime, nil
	})
	if err != nil || len(w.traffic.published()) < maxMessages/10 {
		return err
	}
	commits, err := database.AllCommits(ctx, w.Live.DB)
	w.backlogEnd = backlogEnd{len(commits), w.Live.Elapsed()}
	w.traffic.withLock(func() {
		w.traffic.messages = nil
		clear(w.traffic.deliveriesByProgram)
		clear(w.traffic.conflictsByProgram)
		clear(w.traffic.further.messagesByRole)
	})
	return err
}

func (w *Watcher) callsAfterBacklog(program faults.Role) []footprint.Call {
	return slices.DeleteFunc(w.Live.CallsOf(program), func(c footprint.Call) bool { return c.At < w.backlogEnd.at })
}

// mayHaveMetOldRow reports whether the last request may have failed because the dump has its row. Services answer that with
// all kinds of status, so only those are ruled out that are about the login or the route.
func (w *Watcher) mayHaveMetOldRow() bool {
	others := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusUnsupportedMediaType, http.StatusTooManyRequests}
	isAboutValues := w.wasLastCallAnswered && !slices.Contains(others, w.lastReply.Status)
	return w.MayChangeRequest && isAboutValues && w.mayHaveOldRows()
}

// sendGivenOrFresh is [Watcher.sendGiven], and tries new values in a refused request. The request keeps those that have worked.
func (w *Watcher) sendGivenOrFresh(ctx context.Context, o *trackedOrder, requests []*manifest.Request) (typed manifest.Request, refusal *target.TargetError, err error) {
	last, callCount := requests[len(requests)-1], len(w.callTimes)
	refusal, err = w.sendGiven(ctx, o, requests)
	isLastRefused := refusal != nil && len(w.callTimes) == callCount+len(requests)
	if typed = *last; err != nil || !isLastRefused || !w.mayHaveMetOldRow() {
		return typed, refusal, err
	}
	always, fields := splitFields(typed)
	for _, fresh := range combinations(fields[:min(len(fields), maxTriedFields)]) {
		*last = request.WithFresh(typed, slices.Concat(always, fresh)...)
		if again, err := w.send(ctx, o, requests); again == nil || err != nil {
			return typed, nil, err
		}
	}
	*last = typed
	return typed, refusal, nil
}

// tryAsTyped sends the request as it was typed, so that an error is about what the user knows. If the dump may have its row,
// any new values will do to show that the request works.
func (w *Watcher) tryAsTyped(ctx context.Context, typed *manifest.Request, always, fields []request.Field) (firstErr error) {
	defer func() { w.isTypedRefused = false }()
	for _, fresh := range combinations(fields) {
		r := request.WithFresh(*typed, slices.Concat(always, fresh)...)
		_, err := w.try(ctx, &r, 1)
		if typed.Accepted = r.Accepted; err == nil {
			return nil
		}
		if firstErr == nil && !w.mayHaveMetOldRow() {
			return err
		}
		if firstErr = cmp.Or(firstErr, err); cmp.Or(ctx.Err(), w.Live.Err()) != nil {
			break
		}
		w.isTypedRefused, w.commitDelay = true, QuietTime // a service may answer each of these with the row that it has
	}
	return firstErr
}
