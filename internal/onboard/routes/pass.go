package routes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/machine"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/request/har"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// These limits keep a large test suite from costing more than its one pass.
const (
	// maxKinds is the number of different footprints that one route is tested with. A worker's commits blur a footprint until the pass has
	// ended, so up to maxSamples states are kept.
	maxKinds, maxSamples = 6, 16
	maxRoutes            = 500
)

// sample is a request that has worked, with the state before it.
type sample struct {
	earlierRequest
	// position counts the earlier requests.
	position        int
	state           *trial.State
	earlierRows     []outboxrow.Change
	earlierRequests []earlierRequest
}

// answered is a request that accepts the answer which it has got.
type answered struct {
	request manifest.Request
	// exchange is nil for a request of the manifest, which saves its values itself.
	exchange       *har.Exchange
	promisesCommit bool
	// failure describes the answer if the request has not worked.
	failure string
}

// playback is the result of the pass.
type playback struct {
	samples    []*sample
	background route.Background
	oldRows    []route.OldRow
	// activity is all that the service has done.
	activity route.Activity
	// failureByName has the end of a sentence about each route's last failed request.
	failureByName map[string]string
	notes         []string
	// playedNames has each route with a request that has worked.
	playedNames []string
}

// player passes the requests on, one at a time.
type player struct {
	playback
	live *trial.Observed
	turn chan struct{}
	fail context.CancelCauseFunc

	mu               sync.Mutex
	namer            route.Namer
	played           []earlierRequest
	footprintsByName map[string][]string
	// countAtLastRest is the length of played when the service was last given time for its work.
	countAtLastRest int
}

// playOnJob makes the pass on one of the run's jobs.
func playOnJob(ctx context.Context, s *session.Session, r *sweep.Run) (played playback, _ error) {
	r.ReportProgress("requests", 0, 1)
	err := r.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) error {
		return job.ObserveRequests(ctx, nil, func(ctx context.Context, o *trial.Observed) error {
			p, err := play(ctx, o, source{r.Target, s, r.Options.Secrets})
			if err == nil {
				played = *p
			}
			return err
		})
	})
	return played, err
}

// play sends all requests at their own pace, and then watches the idle service.
func play(ctx context.Context, live *trial.Observed, from source) (*playback, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p := &player{live: live, turn: make(chan struct{}, 1), fail: fail, footprintsByName: map[string][]string{}}
	p.failureByName = map[string]string{}
	if err := cmp.Or(from.sendAll(ctx, p), context.Cause(ctx), live.Err()); err != nil {
		return nil, cmp.Or(context.Cause(ctx), live.Err(), err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.played) == 0 {
		return &p.playback, nil
	}
	if err := p.watchIdleTime(ctx); err != nil {
		return nil, err
	}
	activity, err := live.Activity(ctx, 0, true)
	pass := route.Pass{Activity: activity, End: live.Elapsed()}
	for _, r := range p.played {
		pass.Requests, p.playedNames = append(pass.Requests, r.PlayedRequest), lists.AppendNew(p.playedNames, r.Name)
	}
	p.background = route.LearnBackground(pass)
	p.background.IsAlwaysBusy = !live.AwaitIdle(ctx, route.MinRestTime)
	p.background.MachineNames, p.oldRows = machine.Names(), activity.UpdatedOldRows()
	for i, r := range p.played {
		p.played[i].isDurable = p.background.FootprintOf(r.Call, activity) != ""
	}
	p.activity = activity
	p.keepOneOfEachKind(activity)
	return &p.playback, err
}

// pass calls send between a look at the state and a look at what the request has done.
func (p *player) pass(ctx context.Context, request manifest.Request, isRead bool, send func() answered) {
	const longestTurn = 5 * time.Second // a long poll may wait for the very next request
	select {
	case p.turn <- struct{}{}:
		release := sync.OnceFunc(func() { <-p.turn })
		defer release()
		defer time.AfterFunc(longestTurn, release).Stop()
	case <-ctx.Done():
	}
	s, err := p.begin(ctx, request, isRead)
	s.SentAt = p.live.Elapsed()
	s.answered = send()
	if s.AnsweredAt = p.live.Elapsed(); err == nil {
		err = p.end(ctx, s)
	}
	if err != nil {
		p.fail(fmt.Errorf("keep the state before %s: %w", s.Name, err))
	}
}

func (p *player) begin(ctx context.Context, request manifest.Request, isRead bool) (s *sample, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s = &sample{}
	s.Name, s.IsRead = p.namer.NameOf(request), isRead
	if p.footprintsByName[s.Name] == nil && !isRead {
		p.awaitPause(ctx)
	}
	s.state, err = p.live.SaveState(ctx)
	return s, err
}

// awaitPause lets the workers finish what they have begun, because a state lacks the messages in a broker.
func (p *player) awaitPause(ctx context.Context) {
	const pause, maxPauses = 30 * time.Millisecond, 30
	for range maxPauses {
		if before := p.live.TrafficCount(); wait.Sleep(ctx, pause) != nil || p.live.TrafficCount() == before {
			return
		}
	}
}

func (p *player) end(ctx context.Context, s *sample) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.failure != "" {
		p.failureByName[s.Name] = ", and the last one got " + s.failure
		return nil
	}
	activity, err := p.live.Activity(ctx, s.SentAt, false)
	for _, c := range activity.Commits {
		p.namer.AddRows(c.Changes)
	}
	s.position, p.played = len(p.played), append(p.played, s.earlierRequest)
	footprint, known := route.Background{}.FootprintOf(s.Call, activity), p.footprintsByName[s.Name]
	if isPlainRead := s.IsRead && footprint == ""; isPlainRead || slices.Contains(known, footprint) {
		return err
	}
	if len(known) == maxSamples {
		p.noteUntestedKinds(s.Name)
		return err
	}
	p.samples, p.footprintsByName[s.Name] = append(p.samples, s), append(known, footprint)
	if len(p.footprintsByName) > maxRoutes {
		return &trial.TargetError{Stage: target.StageManifest, What: fmt.Sprintf("the requests have more than %d routes", maxRoutes), Mend: "give each part of your tests a manifest of its own"}
	}
	return err
}

// watchIdleTime lets the slowest relay run, and shows what the service does by itself.
func (p *player) watchIdleTime(ctx context.Context) error {
	const (
		step = 5 * time.Second
		// usualTime lets a timer of a minute run twice. The real clock gets a shorter one.
		usualTime, usualRealTime = 150 * time.Second, 20 * time.Second
	)
	begin, beginOnClock := time.Now(), p.live.Elapsed()
	watch := func(onClock, inRealTime time.Duration) (err error) {
		for err == nil && p.live.Elapsed()-beginOnClock < onClock {
			// A slow machine skips slowly, and must still see the same timers.
			if hasSkipped := p.live.Elapsed()-beginOnClock > time.Since(begin)+step; !hasSkipped && time.Since(begin) > inRealTime {
				break
			}
			err = p.live.Pause(ctx, step)
		}
		return err
	}
	if err := watch(usualTime, usualRealTime); err != nil {
		return err
	}
	activity, err := p.live.Activity(ctx, p.played[0].SentAt, false)
	if err != nil || !activity.MayAwaitRelay() {
		return err
	}
	return watch(outlook.SlowestPollTime, outlook.FirstEventTime)
}

func (p *player) keepOneOfEachKind(activity route.Activity) {
	var rows []outboxrow.Change
	var kept []*sample
	commits, kindsByName := activity.Commits, map[string][]string{}
	for _, s := range p.samples {
		for ; len(commits) > 0 && commits[0].At < s.SentAt; commits = commits[1:] {
			rows = append(rows, commits[0].Changes...)
		}
		footprint := p.background.FootprintOf(s.Call, activity)
		if s.IsRead && footprint == "" || slices.Contains(kindsByName[s.Name], footprint) {
			continue
		}
		if kindsByName[s.Name] = append(kindsByName[s.Name], footprint); len(kindsByName[s.Name]) > maxKinds {
			p.noteUntestedKinds(s.Name)
			continue
		}
		s.earlierRows, s.earlierRequests = slices.Clip(rows), p.played[:s.position]
		s.isDurable, kept = footprint != "", append(kept, s)
	}
	p.samples = kept
}

func (p *player) noteUntestedKinds(name string) {
	p.notes = lists.AppendNew(p.notes, name+" commits in many ways, and only the first ones are tested.")
}
