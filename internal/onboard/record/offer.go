package record

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/trial/capture"
	"github.com/outboxtest/outboxtest/internal/trial/grpccall"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// offer is one start of the service during a recording. While that lasts it never skips the clock, which would let a person's login expire.
type offer struct {
	watcher  *watch.Watcher
	recorder *Recorder
	seen     *activity
	app      *target.Instance
	end      context.CancelCauseFunc
	player   *routes.Player // nil unless this start may serve as the pass
	servers  commandServers
	// appStarted is closed when the app is ready, and its port is known.
	appStarted chan struct{}
	// isOpen is true once the service may have got a request. restarted has the exits after which a process has started again.
	isOpen    atomic.Bool
	restarted sync.Map
	// supplying is held from the creation of a topic until its processes have been restarted.
	supplying sync.Mutex
	// isSupplyOver needs [Recorder.drafting].
	isSupplyOver bool
	// reading guards the connection to the database.
	reading sync.Mutex
	// openWrites counts the writes that are not printed yet. Their events wait for that.
	openWrites       atomic.Int32
	workersStartedAt time.Time
	// workerLoadedAt is when a worker that has yet to subscribe was last seen at work.
	workerLoadedAt time.Time
	// requestCount counts those of the clients, and reading guards it.
	requestCount int
	// firstFailure describes the first request that has failed, or is "". reading guards it too.
	firstFailure string
}

// maxShownRequests limits the lines for a test suite. Reading a request's rows also takes longer with each one before it.
const maxShownRequests = 100

// offerToOwner lets the recorder's clients use the service.
func (r *Recorder) offerToOwner(ctx context.Context, w *watch.Watcher) error {
	ctx, end := context.WithCancelCause(ctx)
	o := &offer{watcher: w, recorder: r, seen: r.last.seen, app: w.Live.Instances.Get(faults.App.Instance(0)), end: end, appStarted: make(chan struct{})}
	r.last.observed = w.Live
	o.openServers()
	w.Live.Instances.OnRefusal(o.supplyWhileWaiting)
	w.Live.OnExit(func(in *target.Instance) bool {
		return o.supplyAfterExit(ctx, in) || o.ownServers().MayHaveEndedProcess(ctx)
	})
	w.BeforeRestart(func(hasWaited bool) bool { return o.supplyTopics(ctx, hasWaited) })
	var waiting sync.WaitGroup
	defer func() {
		end(nil)
		o.endSupply()
		waiting.Wait()
		o.withDatabase(ctx, nil) // a request may still be reading
		o.noteProcesses()
		o.closeServers(ctx)
	}()
	waiting.Go(func() { o.supplyFurtherTopics(ctx) })
	if err := o.startAll(ctx); err != nil {
		return err
	}
	switch {
	case w.Survey != nil:
		return o.watcher.SurveyRoutes(ctx)
	case !r.options.WaitsForOwner:
		return o.playList(ctx)
	}
	if err := o.open(ctx); err != nil {
		return err
	}
	for isRepeated := true; isRepeated; {
		waiting.Go(func() { r.awaitEnd(ctx) })
		err := o.awaitClients(ctx)
		if err == nil {
			isRepeated, err = o.readTests(ctx)
		}
		if err != nil {
			return err
		}
	}
	return o.finish(ctx)
}

// awaitClients shows what happens until the recording has ended.
func (o *offer) awaitClients(ctx context.Context) error {
	r := o.recorder
	warnOfLimit := sync.OnceFunc(func() { r.tell("record", "The recording is full. Further requests work, and are left out.") })
	for !r.hasEnded.Load() {
		if wait.Sleep(ctx, watch.PollInterval) != nil {
			return context.Cause(ctx)
		}
		if err := o.watcher.Live.Err(); err != nil {
			return err
		}
		o.noteSubscriptions()
		if o.showEvents(); r.proxy.IsFull() {
			warnOfLimit()
		}
	}
	return nil
}

// noteProcesses keeps what the proxies do not show.
func (o *offer) noteProcesses() {
	o.noteSubscriptions()
	for _, process := range o.watcher.Live.Instances.All() {
		ports, hasFinished := process.ListeningPorts(), strings.HasPrefix(process.Status().LastExitDescription, proc.State{Exited: true}.String())
		o.seen.change(process.ID.Role, func(p *programActivity) {
			p.listeningPorts, p.hasFinished = append(p.listeningPorts, ports...), hasFinished
		})
	}
}

// playList takes the place of the clients.
func (o *offer) playList(ctx context.Context) error {
	last := &o.recorder.last
	if isFinalList(o.watcher.List) {
		o.beginPass()
	}
	err := o.watcher.SendList(ctx, func(r manifest.Request, send func() manifest.Request) {
		defer o.awaitRestart(ctx)
		if o.player == nil {
			send()
			return
		}
		o.player.WatchListed(ctx, r, func() manifest.Request {
			sent := send()
			last.watchedList = append(last.watchedList, sent)
			return sent
		})
	})
	if len(o.watcher.Found.Sent.LeftOut) > 0 && o.recorder.mayLackSTARTTLS(o.seen) {
		o.recorder.last.lacksSTARTTLS = true
		return watch.ErrStopped
	}
	if err != nil {
		return err
	}
	return o.watchLateWork(ctx)
}

func (o *offer) beginPass() {
	o.player = routes.NewPlayer(o.watcher.Live, &o.reading)
	o.recorder.last.player = o.player
}

// isFinalList is false if a request takes a value from an answer, because a state would lack that value.
func isFinalList(list []manifest.Request) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(r manifest.Request) bool { return len(request.SavedNames(r)) > 0 })
}

// open invites the clients, unless the service is already seen to lack something.
func (o *offer) open(ctx context.Context) error {
	r := o.recorder
	r.drafting.Lock()
	err := r.listen(cmp.Or(o.watcher.Target.App.Port, r.svc.AppPort(), hints.LocalPort(r.options.Command), hints.UsualPort(o.watcher.Target.App.Start), service.UsualPort))
	if r.drafting.Unlock(); err != nil {
		return err
	}
	if o.awaitRestart(ctx); len(r.options.Command) > 0 { // the command may read .env too
		o.watcher.FinishDotenvReaders()
	}
	o.beginPass()
	if r.offerCount > 0 && r.sharing() == hasDialedShared {
		r.last.lostByRestart = "what the command has stored by itself was lost when the service restarted"
	}
	for _, x := range r.proxy.Attach(ctx, o, o.player.Watch) {
		r.last.lostByRestart = "a request had another answer after the service had restarted"
		r.tell("record", "%s. It had another answer before the restart, so you may have to repeat it.", describeExchange(x))
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return r.invite(ctx)
}

// finish watches what follows from the last requests, unless the recording is of no use.
func (o *offer) finish(ctx context.Context) error {
	r := o.recorder
	if r.last.unusable = o.explainUnusable(); r.last.unusable != nil || r.shouldRepeatCommand() {
		return o.watcher.Live.Err()
	}
	if r.hasOwnServers() {
		if err := o.player.PlayTests(ctx, *r.tests.Load()); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	return o.watchLateWork(ctx)
}

func (o *offer) watchLateWork(ctx context.Context) error {
	begin := time.Now()
	if o.showEvents(); o.player != nil {
		show := func(line string) {
			o.showEvents()
			if !o.watcher.NeedsAnotherStart() { // the next start shows the steps with all that the service needs
				o.recorder.tell("steps", "%s", line)
			}
		}
		if err := o.player.Finish(ctx, show); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		o.nameMissingWorkers()
	}
	if err := o.awaitLateWork(ctx, begin); err != nil {
		return err
	}
	o.checkRefusedWereSent()
	o.awaitRestart(ctx)
	o.watcher.Found.ServicesWithQueues = o.watcher.Live.Instances.ServicesWithQueues(ctx)
	return cmp.Or(context.Cause(ctx), o.watcher.Live.Err())
}

// Dial implements [capture.Service].
func (o *offer) Dial(ctx context.Context) (net.Conn, error) { return o.app.Dial(ctx) }

// Folders implements [capture.Isolated].
func (o *offer) Folders() isolate.Folders { return o.app.Folders() }

// Greetings implements [capture.Isolated].
func (o *offer) Greetings() isolate.Greetings { return o.app.Greetings() }

// CountChanges implements [capture.Service].
func (o *offer) CountChanges() int { return o.app.CountChanges() }

// Watch implements [capture.Service]. It prints the request, or ends this start if another might serve the request better.
func (o *offer) Watch(ctx context.Context, x *har.Exchange, send func()) {
	if !o.admitsRequest(ctx) {
		return
	}
	if x.IsWrite() {
		o.openWrites.Add(1)
		defer o.openWrites.Add(-1)
	}
	x.AddSecretsTo(o.recorder.svc.Secrets)
	var begin time.Duration
	var writeCount int
	o.player.Watch(ctx, x, func() {
		begin, writeCount = o.watcher.Live.Elapsed(), o.seen.of(manifest.RoleApp).writeCount
		send()
	})
	if x.HasRows = o.seen.of(manifest.RoleApp).writeCount > writeCount; hasFailed(*x) {
		_ = wait.Sleep(ctx, 3*watch.PollInterval) // a refused connection or the app's exit may be noticed after the answer
	}
	if o.awaitRestart(ctx); hasFailed(*x) && o.suppliedTopics().at > begin { // the client gets the answer of the next start
		o.askForRestart(o.suppliedTopics().why + " A request has failed meanwhile.")
		o.awaitRestart(ctx)
	}
	if capture.IsAsset(*x) {
		return
	}
	o.withDatabase(ctx, func() {
		if (x.Status == 0 || hasFailed(*x)) && o.recorder.mayLackSTARTTLS(o.seen) {
			o.recorder.last.lacksSTARTTLS = true
			o.end(watch.ErrStopped)
			return
		}
		if hasFailed(*x) && o.watcher.LacksTableOrDatabase() && !o.recorder.passesFailures {
			o.recorder.last.hasFailedRequest = true
			o.end(o.app.NewError(target.StageOrder, "failed at "+describeExchange(*x), ""))
			return
		}
		o.showRequest(ctx, x, begin)
	})
}

// showRequest also corrects [har.Exchange.HasRows] by the log of the database, which knows of rollbacks.
func (o *offer) showRequest(ctx context.Context, x *har.Exchange, begin time.Duration) {
	text := describeExchange(*x)
	if hasFailed(*x) {
		o.firstFailure = cmp.Or(o.firstFailure, text)
	}
	if o.requestCount++; o.requestCount > maxShownRequests {
		if hasFailed(*x) || o.requestCount%maxShownRequests == 1 {
			o.recorder.tell("request", "%s (number %d; the others are recorded without a line)", text, o.requestCount)
		}
		return
	}
	if x.MayWrite() {
		rows := o.rowsSince(ctx, begin)
		x.HasRows, text = rows != "", text+", "+cmp.Or(rows, "no rows")
	}
	o.recorder.tell("request", "%s", text)
}

// withDatabase waits for its turn, and calls use unless this start has ended.
func (o *offer) withDatabase(ctx context.Context, use func()) {
	o.reading.Lock()
	defer o.reading.Unlock()
	if ctx.Err() == nil {
		use()
	}
}

// hasFailed does not count a read without an answer, because a browser drops those when it leaves a page.
func hasFailed(x har.Exchange) bool {
	return x.Status >= http.StatusInternalServerError || x.Status == 0 && x.MayWrite()
}

// awaitRestart waits while [watch.Watcher.watchUnlessStopped] is about to end this start.
func (o *offer) awaitRestart(ctx context.Context) {
	for ctx.Err() == nil && o.watcher.NeedsAnotherStart() {
		_ = wait.Sleep(ctx, watch.PollInterval) // the loop looks at the context
	}
}

// rowsSince lists what the app has committed since that time, as in "insert orders, insert outbox".
func (o *offer) rowsSince(ctx context.Context, begin time.Duration) string {
	changes, err := o.watcher.ChangesSince(ctx, begin)
	if err != nil {
		return "unknown rows"
	}
	var rows []string
	for _, c := range changes {
		rows = lists.AppendNew(rows, c.Kind+" "+c.Table)
	}
	const maxListed = 6
	if len(rows) > maxListed+1 {
		rows = append(rows[:maxListed], fmt.Sprintf("and %d more", len(rows)-maxListed))
	}
	return strings.Join(rows, ", ")
}

// showEvents prints each event once, however often a relay tries to publish it.
func (o *offer) showEvents() {
	if o.openWrites.Load() > 0 || o.watcher.List != nil { // nobody follows a list as it is sent
		return
	}
	for _, line := range o.seen.takeEventLines() {
		o.recorder.tell("event", "%s", line)
	}
}

func describeExchange(x har.Exchange) string {
	name := x.Method + " " + service.WithoutTokens(x.URI)
	if code, isCall := grpcwire.CodeIn(x.Answer.Header); isCall {
		return name + ": gRPC " + grpccall.CodeName(int(code))
	}
	switch x.Status {
	case 0:
		return name + ": no answer"
	case http.StatusSwitchingProtocols:
		return name + ": a WebSocket, whose messages are not recorded"
	}
	return fmt.Sprintf("%s: HTTP %d", name, x.Status)
}
