package record

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/request/har"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file lets a recording stand for the pass through the requests from which the routes are learned.

// Player keeps the state before each kind of request, in one start of the service.
type Player interface {
	// Watch calls send, which fills in the answer.
	Watch(ctx context.Context, x *har.Exchange, send func())
	// WatchListed is for a request of a list. The function send is that of [watch.Sender].
	WatchListed(ctx context.Context, r manifest.Request, send func() (_ manifest.Request, failure string))
	// Finish follows the last request. It shows a line for each route, and then watches the idle service.
	Finish(ctx context.Context, show func(line string)) error
}

// PlayerMaker is called for each start. The player must hold the lock while it reads the database.
type PlayerMaker func(live *trial.Observed, reading sync.Locker) Player

// Outcome says how the service of the draft differs from the one that the last [Player] has seen.
type Outcome struct {
	// WhyOutdated is "" if the player's requests and states hold for the draft.
	WhyOutdated string
	// CommandFailure says how the command has failed, or is "".
	CommandFailure string
	// LeftOut has a sentence for each request of a list that is not tested.
	LeftOut []string

	newProgramByOld map[faults.Role]faults.Role
	// oldServerByNew has the keys of the destinations and the side services that were called otherwise.
	oldServerByNew map[string]string
}

func (o *Outcome) noteRole(recorded, inDraft faults.Role) {
	if o.newProgramByOld == nil {
		o.newProgramByOld = map[faults.Role]faults.Role{}
	}
	o.newProgramByOld[recorded] = inDraft
}

func (o *Outcome) noteServer(recorded, inDraft string) {
	if o.oldServerByNew == nil {
		o.oldServerByNew = map[string]string{}
	}
	o.oldServerByNew[inDraft] = recorded
}

// ProgramOf returns the role that a recorded program has in the draft.
func (o Outcome) ProgramOf(recorded faults.Role) faults.Role {
	return cmp.Or(o.newProgramByOld[recorded], recorded)
}

// ServerOf returns the name that a recorded destination has in the draft, if it has got a message.
func (o Outcome) ServerOf(recorded faults.Server) faults.Server {
	if o.oldServerByNew[string(faults.Broker)] == string(recorded) {
		return faults.Broker
	}
	return recorded
}

// OldServerByNew returns the recorded name of each destination and side service that has another key in the draft.
func (o Outcome) OldServerByNew() map[string]string { return o.oldServerByNew }

// Outcome follows [Recorder.Record].
func (r *Recorder) Outcome() Outcome { return r.outcome }

// whyOutdated compares the draft with the last start.
func (r *Recorder) whyOutdated(attempts []isolate.Attempt) string {
	m := r.Draft.Manifest
	isServedNow := func(a isolate.Attempt) bool {
		_, hasOtherRole := r.outcome.newProgramByOld[faults.Role(a.Role)]
		hasAddress := func(name string) bool { return m.Destinations[name].Address == a.Addr() }
		return hasOtherRole && a.LedTo == "" && slices.ContainsFunc(manifest.DestinationNames(m), hasAddress)
	}
	switch i := slices.IndexFunc(attempts, isServedNow); {
	case !r.options.WaitsForOwner && !reflect.DeepEqual(r.last.watchedList, r.Sent()):
		return "the list has changed while it was sent"
	case r.last.lostByRestart != "":
		return r.last.lostByRestart
	case i >= 0:
		return "the " + service.FlagName(attempts[i].Role) + " could not reach " + attempts[i].Addr() + " during the recording"
	case m.CallsConsumer() && !r.last.callsConsumer:
		return "the consumer got no calls during the recording"
	case len(m.Setup) > 0 && !r.last.hasSetUpFirst:
		return "the setup has to end before the processes of a trial start"
	}
	return ""
}
