package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file creates a missing topic under the running processes. Only a process that may have given up starts anew.

// suppliedTopics is what [offer.supplyTopics] has last done. It needs [Recorder.drafting].
type suppliedTopics struct {
	// at precedes the creation, because a quick sender may succeed before that has returned.
	at  time.Duration
	why string
	// uses are those that it has known.
	uses brokerkey.Uses
}

// supplyTopics reports whether the broker now has what it had refused. A service that only asks for a topic may be about to create
// it, so the caller has to wait first. A publish is not repeated for ever, and gets its topic at once.
func (o *offer) supplyTopics(ctx context.Context, hasWaited bool) bool {
	o.supplying.Lock()
	defer o.supplying.Unlock()
	uses := o.watcher.Uses()
	askers := uses.RolesThatOnlyAsked(o.suppliedTopics().uses)
	switch {
	case len(askers) > 0 && !hasWaited:
		return false
	case slices.Contains(askers, faults.App) && o.isOpen.Load():
		return false
	case !o.watcher.Live.Instances.CanAddTopics() || !o.addTopics(ctx, uses):
		return false
	}
	for _, in := range o.watcher.Live.Instances.WithRole(askers...) {
		if in.Status().IsRunning && !in.HasSubscribed() && o.watcher.Live.Restart(in) != nil {
			o.askForRestart("A process did not start again.")
		}
	}
	return true
}

// supplyAfterExit reports whether the process is to start again, because it has got a topic that it had missed.
func (o *offer) supplyAfterExit(ctx context.Context, in *target.Instance) bool {
	role, uses := faults.Role(in.ID.Role).Base(), o.watcher.Uses()
	mayHaveClient := role == faults.App && o.isOpen.Load()
	if mayHaveClient || !uses.HasMissedAny(role) || !o.watcher.Live.Instances.CanAddTopics() {
		return false
	}
	if _, hasExitedBefore := o.restarted.LoadOrStore(in.ID.String()+fmt.Sprint(len(uses)), true); hasExitedBefore {
		return false
	}
	o.supplyTopics(ctx, true)
	return !o.watcher.NeedsAnotherStart()
}

// awaitSupply returns when no topic is missing, and all that were restarted for one are ready. The app then counts as open.
func (o *offer) awaitSupply(ctx context.Context) error {
	for awaited := time.Duration(0); ; {
		o.awaitRestart(ctx)
		o.supplying.Lock()
		latest := o.suppliedTopics().at
		o.isOpen.Store(latest == awaited)
		if o.supplying.Unlock(); latest == awaited || ctx.Err() != nil {
			return context.Cause(ctx)
		}
		awaited, o.workersStartedAt = latest, time.Time{}
		if err := o.watcher.Live.Start(ctx, faults.App); err != nil {
			return err
		}
		if err := o.startWorkers(ctx); err != nil {
			return err
		}
	}
}

func (o *offer) addTopics(ctx context.Context, uses brokerkey.Uses) bool {
	r := o.recorder
	r.drafting.Lock()
	defer r.drafting.Unlock()
	if o.isSupplyOver || r.last.whyRestart != "" {
		return false
	}
	at, why := o.watcher.Live.Elapsed(), r.supplier.AddTopics(uses)
	if why == "" || !o.createDraftedTopics(ctx, why) {
		return false
	}
	r.last.topics = suppliedTopics{at, why, uses}
	return true
}

// supplyFurtherTopics serves the brokers after the first until the context ends. No consumer reads from those, so it waits for a
// refused publish, and restarts nothing.
func (o *offer) supplyFurtherTopics(ctx context.Context) {
	for wait.Sleep(ctx, watch.PollInterval) == nil {
		for name, uses := range o.watcher.FurtherUses() {
			if len(uses.RefusedTopics()) > 0 {
				o.addFurtherTopics(ctx, name, uses)
			}
		}
	}
}

func (o *offer) addFurtherTopics(ctx context.Context, name string, uses brokerkey.Uses) {
	r := o.recorder
	r.drafting.Lock()
	defer r.drafting.Unlock()
	if o.isSupplyOver || r.last.whyRestart != "" {
		return
	}
	at, why := o.watcher.Live.Elapsed(), strings.Join(r.supplier.FitFurtherTopics(map[string]brokerkey.Uses{name: uses}), " ")
	if why != "" && o.createDraftedTopics(ctx, why) {
		r.last.furtherTopics = append(r.last.furtherTopics, suppliedTopics{at, why, uses})
	}
}

// createDraftedTopics reports whether it could, and otherwise asks for another start. It needs [Recorder.drafting].
func (o *offer) createDraftedTopics(ctx context.Context, why string) bool {
	r := o.recorder
	if next, err := r.svc.Target(); err != nil || o.watcher.Live.AddServers(ctx, next) != nil {
		r.last.whyRestart = why
		return false
	}
	r.tell(service.LabelSupplied, "%s", why)
	r.wasDisturbed.CompareAndSwap(false, o.isOpen.Load())
	return true
}

func (o *offer) suppliedTopics() suppliedTopics {
	o.recorder.drafting.Lock()
	defer o.recorder.drafting.Unlock()
	return o.recorder.last.topics
}

func (o *offer) askForRestart(why string) {
	r := o.recorder
	r.drafting.Lock()
	defer r.drafting.Unlock()
	r.last.whyRestart = cmp.Or(r.last.whyRestart, why)
}

// takeTopicsOfRelay follows the choice of the roles. Until then the relay may have run as a consumer, whose messages need no topic, and a
// broker drops some without a refusal. It returns why the recording is outdated, or "".
func (r *Recorder) takeTopicsOfRelay(uses brokerkey.Uses) (why string) {
	uses = slices.Clone(uses)
	for i, u := range uses {
		isOfRelay := func(m route.Message) bool { return m.Topic == u.Name && r.renames.ProgramOf(m.Program) == faults.Relay }
		if u.Role == faults.Consumer && slices.ContainsFunc(r.last.observed.Sent(), isOfRelay) {
			uses[i].Role = faults.Relay
		}
	}
	if r.supplier.TakeTopics(uses) == "" || r.svc.IsGiven(service.Topic.Key()) {
		return ""
	}
	return "the broker did not keep the relay's messages during the recording"
}

// checkRefusedWereSent asks for another start unless each message that has lacked its topic was sent again. What would have followed
// from it may need a further server.
func (o *offer) checkRefusedWereSent() {
	r := o.recorder
	r.drafting.Lock()
	supplied := append([]suppliedTopics{r.last.topics}, r.last.furtherTopics...)
	r.drafting.Unlock()
	for _, topics := range supplied {
		refused := topics.uses.RefusedTopics()
		sent := lists.Keep(r.last.observed.Sent(), func(m route.Message) bool { return slices.Contains(refused, m.Topic) })
		later := lists.Keep(sent, func(m route.Message) bool { return m.At >= topics.at })
		if !(route.Activity{Sent: later}).HasSentAllOf(route.Activity{Sent: sent}) {
			o.askForRestart(topics.why + " The message was not sent again.")
		}
	}
}
