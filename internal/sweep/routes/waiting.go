package routes

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

// This file serves a request that works only until a worker has handled an earlier one, such as a cancellation. No state can hold that
// moment, so its route begins with the earlier request, and the proxies hold the events back until both are answered.

// tryWhileEventsWait returns the failed lesson unless the request works in that way.
func (p *playback) tryWhileEventsWait(ctx context.Context, job lessonJob, failed *lesson) (*lesson, error) {
	s := *failed.sample
	creator, isFound := creatorOf(s)
	at := slices.IndexFunc(p.allSamples, func(other *sample) bool { return other.Name == creator.Name })
	if !isFound || at < 0 {
		return failed, nil
	}
	s.request = withIDsOf(&creator.request, creator.exchange, s.request)
	s.state, s.earlierRows = p.allSamples[at].state, p.allSamples[at].earlierRows
	ofCreator := p.background.FootprintOf(creator.Call, p.whole.Activity) // the app may answer the second request, and do nothing
	for _, state := range []manifest.EventState{manifest.Undelivered, manifest.Unpublished} {
		l := p.newLesson(s, nil)
		l.companions, l.while = []manifest.Request{creator.request}, state
		l, err := p.tryLessonOnce(ctx, job, l)
		if err != nil || l.whyFailed == "" && l.Background.FootprintOf(l.Calls[0], l.Activity) != ofCreator {
			return l, err
		}
	}
	return failed, nil
}

// creatorOf returns the last write before the request, if that has given the request a value of its path or its body.
func creatorOf(s sample) (_ earlierRequest, isFound bool) {
	for _, e := range slices.Backward(s.earlierRequests) {
		if e.IsRead || e.failure != "" {
			continue
		}
		probe := e.request
		text := withIDsOf(&probe, e.exchange, s.request).HTTP + s.request.Body
		usesAnswer := slices.ContainsFunc(slices.Collect(maps.Keys(probe.Save)), func(name string) bool { return strings.Contains(text, ".Saved."+name) })
		return e, e.isDurable && (usesAnswer || sharesValue(e.request, s.request))
	}
	return earlierRequest{}, false
}

func sharesValue(earlier, later manifest.Request) bool {
	return slices.ContainsFunc(request.Values(later), func(v request.Value) bool {
		return slices.ContainsFunc(request.Values(earlier), func(own request.Value) bool { return !own.IsInPath && !own.IsInHeader && own.Text == v.Text })
	})
}
