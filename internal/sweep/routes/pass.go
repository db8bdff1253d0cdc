package routes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/machine"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// These limits keep a large test suite from costing more than its one pass.
const (
	// Only the end of the pass shows all that has followed from a request. So the states before a route's first writes are kept
	// although they look alike, and after that those with a new outline.
	spareSamples, maxSamples = 4, 64
	maxRoutes                = 500
)

// sample is a request with the state before it.
type sample struct {
	earlierRequest
	// position counts the earlier requests.
	position        int
	kind            route.Kind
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
	// failure describes the answer if the request has not worked. It has no request unless such an answer can be recognized.
	failure string
}

// playback is the result of the pass.
type playback struct {
	// samples lacks those of allSamples that a run with one route does not need.
	samples, allSamples []*sample
	background          route.Background
	oldRows             []route.OldRow
	// whole is all that the service has done. [Player.Finish] sets it.
	whole route.Pass
	// bootTime is how long its processes took to start. isRemembered means that the lessons may meet those processes.
	bootTime     time.Duration
	isRemembered bool
	// failureByName has the end of a sentence about each route's last failed request.
	failureByName map[string]string
	// commandFailure is a sentence about a test command that has failed, or "".
	commandFailure string
	// attempts has the connections since the start of the service.
	attempts []isolate.Attempt
	// crowdedNames has the routes of which some kind has no sample.
	crowdedNames []string
	// playedNames has each route with a request that has worked.
	playedNames []string
	// tests is zero unless the command has had servers of its own.
	tests Tests
}

// Player passes the requests on, one at a time, and keeps the state before each new kind.
type Player struct {
	playback
	live *trial.Observed
	turn chan struct{}
	// onFailure may be nil.
	onFailure func(error)

	// mu also guards the connection to the database.
	mu      sync.Locker
	failure error
	namer   route.Namer
	played  []earlierRequest
	// outlinesByName has that of each sample.
	outlinesByName map[string][]string
	stateByScript  map[manifest.Transaction]*trial.State
	// countAtLastRest is the length of played when the service was last given time for its work.
	countAtLastRest int
	isAlwaysBusy    bool
	begunAt         time.Time
}

// NewPlayer returns a player that holds the lock while it reads the trial's database.
func NewPlayer(live *trial.Observed, reading sync.Locker) *Player {
	p := &Player{live: live, turn: make(chan struct{}, 1), mu: reading, outlinesByName: map[string][]string{}}
	p.failureByName, p.bootTime, p.isRemembered = map[string]string{}, live.Elapsed(), true
	p.begunAt = time.Now()
	return p
}

// playOnJob makes the pass on one of the run's jobs.
func playOnJob(ctx context.Context, s *session.Session, r *sweep.Run) (played playback, _ error) {
	r.ReportProgress("requests", 0, 1)
	err := r.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) error {
		return job.ObserveRequestsWith(ctx, trial.Options{System: r.SystemUse().OnBoot()}, func(ctx context.Context, o *trial.Observed) (err error) {
			played, err = play(ctx, o, source{r.Target, s, r.Options.Secrets}, r.ReportRoute)
			return err
		})
	})
	return played, err
}

// play sends all requests at their own pace, and then watches the idle service.
func play(ctx context.Context, live *trial.Observed, from source, show func(line string)) (playback, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p := NewPlayer(live, new(sync.Mutex))
	p.onFailure = fail
	if err := cmp.Or(from.sendAll(ctx, p), context.Cause(ctx), live.Err()); err != nil {
		return playback{}, cmp.Or(context.Cause(ctx), live.Err(), err)
	}
	if err := p.Finish(ctx, show); err != nil {
		return playback{}, err
	}
	return p.result()
}

// Finish follows the last request. It shows a line for each route, and then watches the idle service.
func (p *Player) Finish(ctx context.Context, show func(line string)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.played) == 0 || p.failure != nil {
		return nil
	}
	idle := beginIdleTime(p.live)
	if err := cmp.Or(idle.awaitFirstWork(ctx), p.readPass(ctx)); err != nil {
		return err
	}
	p.showRoutes(show)
	if err := cmp.Or(idle.watch(ctx, p.played[0].SentAt), p.readPass(ctx)); err != nil {
		return err
	}
	p.whole.Polls, p.isAlwaysBusy = idle.end(), !p.live.AwaitIdle(ctx, route.MinRestTime)
	p.attempts = p.live.Instances.AttemptsSince(p.begunAt)
	return ctx.Err()
}

func (p *Player) readPass(ctx context.Context) (err error) {
	p.whole = route.Pass{End: p.live.Elapsed()}
	for _, r := range p.played {
		p.whole.Requests = append(p.whole.Requests, r.PlayedRequest)
	}
	p.whole.Activity, err = p.live.Activity(context.WithoutCancel(ctx), 0, true)
	p.whole.GiveOverlapsToRequests()
	return err
}

func (p *Player) showRoutes(show func(line string)) {
	kinds := route.LearnBackground(p.whole).KindsOf(p.whole)
	var coverage route.Coverage
	var lines []string
	for _, s := range p.samples {
		isDull := !s.mayHaveOutput(kinds[s.position]) || mayStoreNoEvent(s.request) && !kinds[s.position].HasOutput
		if isDull || !coverage.Add(s.Name, kinds[s.position]) {
			continue
		}
		own := kinds[s.position].Steps
		line := s.Name + ": " + cmp.Or(own.String(), "commits nothing")
		if suspect := own.Suspect(); suspect != "" {
			line += " (suspect: " + suspect + ")"
		}
		lines = lists.AppendNew(lines, line)
	}
	for _, line := range lines {
		show(line)
	}
}

// result needs [Player.Finish].
func (p *Player) result() (playback, error) {
	if len(p.played) == 0 || p.failure != nil {
		return p.playback, p.failure
	}
	activity := p.whole.Activity
	p.background = route.LearnBackground(p.whole)
	p.background.IsAlwaysBusy, p.background.MachineNames, p.oldRows = p.isAlwaysBusy, machine.Names(), activity.UpdatedOldRows()
	for i, r := range p.played {
		if p.played[i].isDurable = p.background.FootprintOf(r.Call, activity) != ""; r.failure == "" {
			p.playedNames = lists.AppendNew(p.playedNames, r.Name)
		}
	}
	p.keepOneOfEachKind()
	return p.playback, nil
}

// Watch calls send, which fills in the answer of the exchange.
func (p *Player) Watch(ctx context.Context, x *har.Exchange, send func()) {
	request := requestOf(*x)
	p.pass(ctx, request, !x.IsWrite(), func() answered {
		send()
		a := withAnswer(request, *x)
		a.exchange = x
		return a
	})
}

// WatchListed is like [Player.Watch] for a request of a list. The function send returns it with what it accepts as an answer. Such a
// request is meant to work, so one that fails gets a lesson too, which judges it or says why it cannot.
func (p *Player) WatchListed(ctx context.Context, r manifest.Request, send func() manifest.Request) {
	p.pass(ctx, r, false, func() answered { return answered{request: send(), promisesCommit: true} })
}

// pass calls send between a look at the state and a look at what the request has done.
func (p *Player) pass(ctx context.Context, request manifest.Request, isRead bool, send func() answered) {
	const longestTurn = 5 * time.Second // a long poll may wait for the very next request
	select {
	case p.turn <- struct{}{}:
		release := sync.OnceFunc(func() { <-p.turn })
		defer release()
		defer time.AfterFunc(longestTurn, release).Stop()
	case <-ctx.Done():
	}
	s := &sample{}
	p.withDatabase(ctx, s, func(ctx context.Context) error { return p.begin(ctx, s, request, isRead) })
	s.SentAt = p.live.Elapsed()
	s.answered = send()
	s.AnsweredAt = p.live.Elapsed()
	p.withDatabase(ctx, s, func(ctx context.Context) error { return p.end(ctx, s, request) })
}

// withDatabase calls use unless the pass has ended or failed.
func (p *Player) withDatabase(ctx context.Context, s *sample, use func(context.Context) error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if hasFinished := p.whole.Requests != nil; hasFinished || ctx.Err() != nil || p.failure != nil {
		return
	}
	if err := use(context.WithoutCancel(ctx)); err != nil { // a cancelled query would close the connection
		if p.failure = fmt.Errorf("keep the state before %s: %w", s.Name, err); p.onFailure != nil {
			p.onFailure(p.failure)
		}
	}
}

func (p *Player) begin(ctx context.Context, s *sample, request manifest.Request, isRead bool) (err error) {
	s.Name, s.IsRead = p.namer.NameOf(request), isRead
	s.state = p.stateByScript[manifest.TransactionOf(request)]
	if s.state != nil {
		return nil
	}
	if p.outlinesByName[s.Name] == nil && !isRead {
		p.awaitPause(ctx)
	}
	s.state, err = p.live.SaveState(ctx)
	return err
}

// awaitPause lets the workers finish what they have begun, because a state lacks the messages in a broker.
func (p *Player) awaitPause(ctx context.Context) {
	const pause, maxPauses = 30 * time.Millisecond, 30
	for range maxPauses {
		if before := p.live.TrafficCount(); wait.Sleep(ctx, pause) != nil || p.live.TrafficCount() == before {
			return
		}
	}
}

// end keeps a request that has failed only if it has committed or sent something.
func (p *Player) end(ctx context.Context, s *sample, request manifest.Request) error {
	activity, err := p.live.Activity(ctx, s.SentAt, false)
	for _, c := range activity.Commits {
		p.namer.AddRows(c.Changes)
	}
	s.Name = p.namer.NameOf(request) // its path may have the key of its own row
	if s.failure != "" {
		p.failureByName[s.Name] = ", and the last one got " + s.failure
	}
	outline, known := activity.Outline(s.Call), p.outlinesByName[s.Name]
	if s.failure != "" && (outline == "" || len(s.request.Accepted) == 0) {
		return err
	}
	s.position, p.played = len(p.played), append(p.played, s.earlierRequest)
	isPlainRead, mayBeSpare := s.IsRead && outline == "", !s.IsRead && len(known) < spareSamples
	if isAlike := !mayBeSpare && slices.Contains(known, outline); isPlainRead || isAlike || len(known) == maxSamples {
		return err
	}
	p.samples, p.outlinesByName[s.Name] = append(p.samples, s), append(known, outline)
	if len(p.outlinesByName) > maxRoutes {
		return &trial.TargetError{Stage: target.StageManifest, What: fmt.Sprintf("the requests have more than %d routes", maxRoutes), Mend: "give each part of your tests a manifest of its own"}
	}
	return err
}

// mayHaveOutput is false for a read that only does what most reads do, and for a failure after which nothing was sent.
func (e earlierRequest) mayHaveOutput(k route.Kind) bool {
	if e.failure != "" {
		return k.HasOutput
	}
	return !e.IsRead || k.Commits != "" || len(k.Outputs) > 0
}

func (p *Player) keepOneOfEachKind() {
	var rows []outboxrow.Change
	var kept []*sample
	var coverage route.Coverage
	commits, kinds := p.whole.Commits, p.background.KindsOf(p.whole)
	for _, s := range p.samples {
		for ; len(commits) > 0 && commits[0].At < s.SentAt; commits = commits[1:] {
			rows = append(rows, commits[0].Changes...)
		}
		s.kind = kinds[s.position]
		isChosen := s.request.Kind() == manifest.RequestTransaction // for values that no step may show
		if !s.mayHaveOutput(s.kind) || !coverage.Add(s.routeAndOutcome(), s.kind) && !isChosen {
			continue
		}
		s.earlierRows, s.earlierRequests = slices.Clip(rows), p.played[:s.position]
		s.isDurable, kept = p.played[s.position].isDurable, append(kept, s)
	}
	p.samples, p.allSamples = kept, kept
	for i, r := range p.played {
		isFull := len(p.outlinesByName[r.Name]) == maxSamples
		if isFull && r.mayHaveOutput(kinds[i]) && !coverage.HasCommitsOf(r.routeAndOutcome(), kinds[i]) {
			p.crowdedNames = lists.AppendNew(p.crowdedNames, r.Name)
		}
	}
}

// routeAndOutcome keeps a failure from standing in for a request that has worked, because its lesson may be dropped.
func (e earlierRequest) routeAndOutcome() string { return fmt.Sprint(e.Name, " ", e.failure == "") }

// UnreadOutboxes needs [Player.Finish]. It names none if anything was sent, because a relay may read the log of the database.
func (p *Player) UnreadOutboxes() []string {
	if len(p.whole.Sent) > 0 {
		return nil
	}
	return lists.Keep(p.whole.UntouchedOutboxes(), func(table string) bool { return !p.live.HasPolled(table) })
}

// HasLedToMessage needs [Player.Finish]. It leaves out what the service sends at its start, such as a job that is due every hour.
func (p *Player) HasLedToMessage() bool {
	return len(p.played) > 0 && slices.ContainsFunc(p.whole.Sent, func(m route.Message) bool { return m.At >= p.played[0].SentAt })
}
