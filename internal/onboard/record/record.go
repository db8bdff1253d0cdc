// Package record is the second stage of init. It takes the owner's requests. It runs all processes meanwhile, and gives each the role that
// fits what it did.
package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/capture"
)

// Options say who sends the requests of a recording, and where.
type Options struct {
	// WaitsForOwner means that the owner or a command sends the requests. Otherwise they come from a list or an OpenAPI document.
	WaitsForOwner bool
	// Port replaces the service's usual port, unless it is 0.
	Port int
	// Command sends the requests, and ShowOutput gets each of its lines.
	Command    []string
	ShowOutput func(line string)
	// AwaitEnter is used if there is no command. It returns an error when the input or the context has ended.
	AwaitEnter func(context.Context) error
	// StartsOver is [supply.Supplier.StartsOver].
	StartsOver func(supply.Lack) bool
}

// Error is a reason for which nothing could be recorded, and which the user can remove.
type Error struct{ error }

// Recorder takes the requests of a service from its owner, or sends those of a list. One recording lasts through several starts of the service.
type Recorder struct {
	svc      *service.Service
	supplier *supply.Supplier
	options  Options
	session  *session.Session
	proxy    *capture.Proxy
	command  atomic.Pointer[proc.Process]
	commandState
	// offerCount counts the starts that have got requests of this recording.
	offerCount int
	last       offerEnd
	// passesFailures lets the clients see a failed request, because an earlier one has shown nothing that init could supply.
	passesFailures bool
	printing       sync.Mutex
	// drafting guards the draft while the service runs, because a connection may add a server to it.
	drafting sync.Mutex
	// hasEnded means that no client sends any more. A later start only gets the recorded requests.
	hasEnded       atomic.Bool
	commandRepeats int
	// wasDisturbed means that a topic was missing while the clients sent requests.
	wasDisturbed atomic.Bool
	// startsAppFirst means that the other processes wait for the app.
	startsAppFirst, hasAskedForRelay bool

	renames routes.Renames
}

// offerEnd says what has ended one start during a recording.
type offerEnd struct {
	lacksTables, lacksSTARTTLS, hasFailedRequest bool
	// unusable says why the requests of a recording that has ended are of no use.
	unusable error
	seen     *activity
	observed *trial.Observed
	// player is nil unless this start may serve as the pass.
	player *routes.Player
	// watchedList has the requests of a list as the player has seen them.
	watchedList []manifest.Request
	// lostByRestart says what this start lacks of an earlier one, although it has got the same requests.
	lostByRestart                string
	callsConsumer, hasSetUpFirst bool
	// These need [Recorder.drafting]. whyRestart is what the draft has got, and the running processes could not. slowServer has let
	// a connection wait.
	whyRestart, slowServer string
	topics                 suppliedTopics
	furtherTopics          []suppliedTopics
}

// New takes the service's port at once, if the folder names it. Call it after [service.Service.Propose], and close the result.
func New(svc *service.Service, o Options) (*Recorder, error) {
	r := &Recorder{svc: svc, supplier: supply.New(svc), options: o}
	r.supplier.StartsOver = o.StartsOver
	if !o.WaitsForOwner {
		return r, nil
	}
	return r, r.listen(r.svc.AppPort())
}

// listen takes the port at which the owner reaches a service that listens on appPort, which is 0 if it is not known yet.
func (r *Recorder) listen(appPort int) (err error) {
	port := cmp.Or(r.options.Port, r.svc.App().PublishedPort, appPort)
	if port == 0 || r.proxy != nil && r.proxy.Port == port {
		return nil
	}
	r.Close()
	if r.proxy, err = capture.Listen(port); err != nil {
		return Error{fmt.Errorf("%w, or choose another port with --record-port", err)}
	}
	if r.options.Port == 0 && appPort != 0 && appPort != port { // the owner may run the service without its compose file
		r.proxy.ListenIfFree(appPort)
	}
	return nil
}

// portOfClients is 0 while that port is not known, and for a list.
func (r *Recorder) portOfClients() int {
	r.drafting.Lock()
	defer r.drafting.Unlock()
	if r.proxy == nil {
		return 0
	}
	return r.proxy.UsedPort()
}

// Close ends the command, and frees the port.
func (r *Recorder) Close() {
	r.killCommand()
	if r.proxy != nil {
		r.proxy.Close()
	}
	r.command.Store(nil)
	r.proxy = nil
}

// Record takes the requests, and frees the port. Unless the service has failed, the draft then describes the processes and the servers
// with which those requests work.
func (r *Recorder) Record(ctx context.Context, s *session.Session) (result Result, err error) {
	defer r.Close()
	r.session = s
	if err := r.supplier.TryDatabaseSettings(ctx, s); err != nil {
		return result, err
	}
	r.svc.PresumeSchema()
	r.svc.TakePortOfCommand()
	r.svc.AddAllProcesses()
	found, err := r.record(ctx)
	if err != nil {
		return result, err
	}
	result = r.endRequests()
	if found.Setup != nil {
		r.svc.Draft.Manifest.Setup = found.Setup
	}
	r.supplier.TakeServers(found)
	switch {
	case found.Failure != nil:
		r.supplier.SuggestRealAnswer(found)
	case found.WasStopped:
		return result, Error{errors.New("the service still lacks a server or a topic after many starts; name them with --broker-kind, --topic or --service")}
	default:
		r.completeDraft(found, &result)
		err = r.last.unusable
	}
	result.Found, result.NotReproduced, result.Supplied = found, r.supplier.NotReproduced(s), r.supplier.Supplied()
	result.LearnedFlags, result.TriedRequests = r.supplier.LearnedFlags(found), r.supplier.TriedRequests()
	return result, err
}

// endRequests closes the port, and returns what its clients have done.
func (r *Recorder) endRequests() (result Result) {
	result.CommandFailure = r.commandFailure()
	if r.hasOwnServers() {
		result.Servers = r.kindOfOwnServers()
	}
	if result.CommandFailure != "" {
		r.tell("record", "%s. The requests so far are tested, but no run can pass until it succeeds.", result.CommandFailure)
	}
	proxy := r.proxy
	r.Close()
	if proxy == nil {
		return result
	}
	result.Exchanges, result.OfferedPort = proxy.Exchanges(), proxy.UsedPort()
	if result.OfferedPort != proxy.Port {
		r.tell("record", "The requests went to port %d, so the service was offered there too.", result.OfferedPort)
	}
	return result
}

// completeDraft gives each process and each server the place that fits what it did in a start that has worked.
func (r *Recorder) completeDraft(found *watch.Findings, result *Result) {
	result.HasSeenOutput, result.LeftOut = r.last.seen.sentInAll() > 0, slices.Concat(r.svc.RequestsToOtherPorts(), found.Sent.LeftOut, r.svc.Plan.LeftOut)
	r.svc.NoteLeftOut(service.RequestsKey, result.LeftOut)
	for _, name := range found.ServicesWithQueues {
		r.svc.Tell(service.LabelLeftOut, "The side service "+name+" may hold a job queue. Its jobs are not judged, because the consumers are tested on one broker.")
	}
	r.supplier.TakeConsumers(found)
	r.dropUndialedReceivers(found.Attempts)
	r.leaveOutReceivers(found.Attempts, r.last.seen)
	r.assignRoles(r.last.seen)
	whyTopics := r.takeTopicsOfRelay(found.Destinations)
	r.chooseFirstDestination(found.Attempts, r.last.seen)
	r.dropUnusedBroker(found.Attempts, r.last.seen)
	r.svc.ApplyEnv()
	r.svc.ListNotStarted()
	result.WhyOutdated = cmp.Or(r.whyOutdated(found), whyTopics)
	if result.WhyOutdated == "" {
		result.Pass = &routes.Recording{Player: r.last.player, CommandFailure: result.CommandFailure, Renames: r.renames}
	}
}

// startOnce starts the service, and lets it get the requests.
func (r *Recorder) startOnce(ctx context.Context) (*watch.Findings, error) {
	target, err := r.svc.Target()
	if err != nil {
		return nil, err
	}
	r.svc.Tell(service.LabelStep, "starting the service, with "+r.svc.Database().DisplayName+" and "+r.svc.Destination().DisplayName)
	seen, o := newActivity(), r.supplier.OptionsFor(target)
	r.last = offerEnd{seen: seen, callsConsumer: target.CallsConsumer()}
	o.Operate, o.OnTraffic = r.offerToOwner, seen.observe
	if !r.options.WaitsForOwner {
		o.Survey = r.svc.SurveyOptions()
	}
	if r.options.WaitsForOwner || isFinalList(r.svc.List) {
		o.System = trial.BootAndKeep
	}
	o.ShouldStop = func(attempts []isolate.Attempt, uses brokerkey.Uses) bool {
		r.drafting.Lock()
		defer r.drafting.Unlock()
		return r.last.whyRestart != "" || r.supplier.ShouldRestart(attempts, uses) || r.lacksReceiver(attempts)
	}
	o.NeedsOwnDatabase, o.TakePort = whileLocked(&r.drafting, o.NeedsOwnDatabase), whileLocked(&r.drafting, o.TakePort)
	found, err := watch.BuildAndObserve(ctx, r.session, o)
	if err != nil {
		return nil, err
	}
	for i, a := range found.Attempts { // those of the failure have no role
		found.Attempts[i].Role = cmp.Or(a.Role, found.FailedProgram)
	}
	found.Attempts = seen.withoutCallsToSelf(found.Attempts)
	found.LacksTables = found.LacksTables || r.last.lacksTables
	found.FailIfConsumerMissesTable()
	if lacksServer := r.last.whyRestart != "" || len(r.supplier.MissingReceivers(found.Attempts)) > 0; lacksServer && found.OtherPort == 0 { // the service is not to blame for a refused call
		found.Failure, found.WasStopped, found.Plan = nil, true, nil
	}
	if found.Failure != nil {
		err = r.supplier.NoteFailure(found)
	}
	return found, err
}

// startUntilSettled returns the findings of the first start after which there is nothing more to supply.
func (r *Recorder) startUntilSettled(ctx context.Context) (*watch.Findings, error) {
	const maxStarts = 14 + manifest.MaxDestinations
	for count := 1; ; count++ {
		found, err := r.startOnce(ctx)
		if err != nil || count >= maxStarts {
			return found, err
		}
		why := ""
		if lacksDocument := found.Plan != nil && found.APIDocumentPath == ""; !lacksDocument {
			why, err = r.revise(ctx, found)
		}
		if why == "" && err == nil && found.Plan != nil {
			why, err = r.supplier.TakePlan(ctx, *found.Plan)
		}
		if why == "" || err != nil {
			return found, err
		}
		r.svc.Tell(service.LabelRetry, why)
	}
}

func whileLocked[T any](mu *sync.Mutex, ask func(T) bool) func(T) bool {
	return func(x T) bool {
		mu.Lock()
		defer mu.Unlock()
		return ask(x)
	}
}

// lacksReceiver is false while the processes start, because one may dial a port on which it is about to listen.
func (r *Recorder) lacksReceiver(attempts []isolate.Attempt) bool {
	return r.last.seen.arePortsKnown.Load() && len(r.supplier.MissingReceivers(r.last.seen.withoutCallsToSelf(attempts))) > 0
}

// revise returns why the service is started again, or "". It supplies all that it can at once, because the clients wait for each start.
func (r *Recorder) revise(ctx context.Context, f *watch.Findings) (why string, err error) {
	var reasons []string
	if r.last.whyRestart != "" {
		reasons = append(reasons, r.last.whyRestart)
	} else if r.last.slowServer != "" && f.Failure != nil && !f.LacksTables {
		reasons = append(reasons, "The service may not have waited for the start of its server. "+r.last.slowServer)
	}
	if r.last.lacksSTARTTLS || !f.WasStopped && r.mayLackSTARTTLS(r.last.seen) {
		reasons = append(reasons, r.svc.OfferTLS("The service connected to a mail server that offered no TLS, and sent no mail."))
	}
	reasons = slices.Concat(reasons, r.supplier.FitFurtherTopics(f.FurtherUses), r.supplyReceivers(f.Attempts))
	switch {
	case r.supplier.ShouldRestart(f.Attempts, f.Destinations), f.OtherPort != 0:
		why, err = r.supplier.Revise(ctx, f)
	case len(reasons) > 0:
	case f.Failure == nil && !f.WasStopped:
		why, err = r.reviseWorkingService(ctx, f)
	default:
		if why = r.moveFinishedProcess(f.FailedProgram, r.last.seen); why == "" {
			why, err = r.supplier.Revise(ctx, f)
		}
		if why == "" && err == nil && f.Failure != nil {
			why = r.reviseAfterFailure(f)
		}
	}
	return strings.TrimSpace(strings.Join(append(reasons, why), " ")), err
}

func (r *Recorder) reviseAfterFailure(f *watch.Findings) (why string) {
	if r.last.topics.why != "" {
		return r.last.topics.why + " The service may have failed before it had that topic."
	}
	return r.leaveOutFailedProcess(f, r.last.seen)
}

func (r *Recorder) reviseWorkingService(ctx context.Context, f *watch.Findings) (why string, _ error) {
	r.supplier.SettleDotenv(f)
	if why := r.replaceConsumers(r.last.seen); why != "" {
		return why, nil
	}
	if why := r.useQueueAsBroker(f); why != "" || r.last.unusable != nil {
		return why, nil
	}
	isSilent := r.last.seen.sentInAll() == 0 && f.Plan == nil // a survey does not wait for a slow relay
	if isSilent {
		why = r.supplier.AdaptToSilence(f)
	}
	if isSilent && why == "" {
		why = r.addRelayToSilentService(r.svc.UntriedRelays, r.last.seen)
	}
	mayLackRelay := isSilent && r.svc.LacksRelayProcess() && !r.last.seen.hasWorker()
	if mayLackRelay && why == "" && !r.hasAskedForRelay {
		r.hasAskedForRelay = true
		if why, err := r.supplier.AskFor(ctx, service.Relay); why != "" || err != nil {
			return why, err
		}
	}
	if why == "" {
		why = r.svc.LeaveDotenv(f.DotenvReaders, false)
	}
	return why, nil
}

// record returns the findings of the last start.
func (r *Recorder) record(ctx context.Context) (*watch.Findings, error) {
	for {
		found, err := r.startUntilSettled(ctx)
		switch {
		case ctx.Err() != nil, err != nil:
			return nil, cmp.Or(ctx.Err(), err)
		case r.last.hasFailedRequest && !found.LacksTables && !r.passesFailures:
			r.passesFailures = true
			r.tell(service.LabelRetry, "The service seems to lack nothing that init can supply, so the recording goes on.")
		case found.Failure == nil && r.shouldRepeatCommand():
			r.tell(service.LabelRetry, "The command may have failed because %s, so it runs once more.", r.whyDisturbed())
			r.proxy.Forget()
			r.forgetCommand()
			r.tests.Store(nil)
			r.commandRepeats++
			r.wasDisturbed.Store(false)
		default:
			return found, nil
		}
	}
}

// shouldRepeatCommand may be true several times, because each run of the command may get as far as the next missing receiver.
func (r *Recorder) shouldRepeatCommand() bool {
	mayBeOurFault := (r.offerCount > 1 || r.wasDisturbed.Load()) && !r.hasOwnServers()
	return r.commandFailure() != "" && mayBeOurFault && r.commandRepeats < manifest.MaxDestinations
}

func (r *Recorder) whyDisturbed() string {
	if r.tests.Load() != nil && r.offerCount == 1 {
		return "it did not have the service's database"
	}
	return "the service was restarted"
}

// tell may be called by several requests at once.
func (r *Recorder) tell(label, format string, args ...any) {
	r.printing.Lock()
	defer r.printing.Unlock()
	r.svc.Tell(label, fmt.Sprintf(format, args...))
}
