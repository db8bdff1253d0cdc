package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// activity counts what the processes do in one start of a recording. It is safe for concurrent use.
type activity struct {
	// arePortsKnown is true once the processes have started.
	arePortsKnown atomic.Bool

	mu        sync.Mutex
	byProgram map[string]programActivity
	// sentByServer has an entry for each destination that was dialed.
	sentByServer map[faults.Server]int
	sentCount    int
	idleCounts   map[idleStatement]int
	// eventLines are not printed yet. isEventListed has the first messages only.
	eventLines    []string
	isEventListed map[string]bool
}

type idleStatement struct {
	program     string
	fingerprint uint32
}

type programActivity struct {
	// sentCount counts the messages to all destinations, and writeCount the statements that may have changed rows.
	sentCount, writeCount                   int
	usesBroker, hasPublished, hasDeliveries bool
	hasSubscribed, polls, hasFinished       bool
	listeningPorts                          []int
}

func newActivity() *activity {
	return &activity{
		byProgram: map[string]programActivity{}, sentByServer: map[faults.Server]int{}, idleCounts: map[idleStatement]int{},
		isEventListed: map[string]bool{},
	}
}

func (a *activity) observe(o wire.Observation) {
	a.change(o.Link.Role, func(p *programActivity) {
		if o.Link.Server == faults.Postgres {
			a.noteStatement(p, o)
		} else {
			a.noteMessage(p, o)
		}
	})
}

func (a *activity) noteStatement(p *programActivity, o wire.Observation) {
	const minPolls = 3
	switch l := label.Of(o.Label); {
	case o.Kind != wire.Reply, cmp.Or(o.Event.PrepareError, o.Event.Error) != "":
	case l.IsIdle():
		statement := idleStatement{o.Link.Role, o.Event.Fingerprint}
		a.idleCounts[statement]++
		p.polls = p.polls || a.idleCounts[statement] >= minPolls
	case len(l.WritingStatements()) > 0:
		p.writeCount++
	}
}

func (a *activity) noteMessage(p *programActivity, o wire.Observation) {
	count := 0
	if recorder.IsPublish(o) {
		count = 1
		a.listEvent(o)
	}
	a.sentByServer[o.Link.Server] += count
	a.sentCount += count
	if p.sentCount += count; o.Link.Server == faults.Broker {
		p.usesBroker, p.hasPublished = true, p.hasPublished || count > 0
		p.hasDeliveries = p.hasDeliveries || o.Event.Message != nil && label.KindOf(o.Label).MayDeliver()
	}
}

func (a *activity) listEvent(o wire.Observation) {
	if o.Event.Message == nil || len(a.isEventListed) >= maxShownRequests {
		return
	}
	m := recorder.MessageOf(o.Event.Message)
	if key := fmt.Sprint(m.Topic, m.Header, string(m.Body)); !a.isEventListed[key] && !route.IsControlTopic(m.Topic) {
		a.isEventListed[key] = true
		a.eventLines = append(a.eventLines, service.WithoutTokens(m.Topic)+", from the "+service.FlagName(o.Link.Role))
	}
}

func (a *activity) takeEventLines() (lines []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	lines, a.eventLines = a.eventLines, nil
	return lines
}

func (a *activity) change(program string, change func(*programActivity)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.byProgram[program]
	change(&p)
	a.byProgram[program] = p
}

func (a *activity) of(program string) programActivity {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.byProgram[program]
}

// withoutCallsToSelf leaves out the connections that a process has opened to its own port before it listened there.
func (a *activity) withoutCallsToSelf(attempts []isolate.Attempt) []isolate.Attempt {
	return slices.DeleteFunc(slices.Clone(attempts), func(call isolate.Attempt) bool {
		return call.Host == "localhost" && slices.Contains(a.of(call.Role).listeningPorts, call.Port)
	})
}

func (a *activity) sentTo(server faults.Server) (count int, isDialed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	count, isDialed = a.sentByServer[server]
	return count, isDialed
}

func (a *activity) sentInAll() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sentCount
}

// sharesPort reports whether another program listens on one of this one's ports, as the workers of one image do for health checks.
func (a *activity) sharesPort(program string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	isOwn := func(port int) bool { return slices.Contains(a.byProgram[program].listeningPorts, port) }
	for name, other := range a.byProgram {
		if name != program && slices.ContainsFunc(other.listeningPorts, isOwn) {
			return true
		}
	}
	return false
}

// hasWorker reports whether a process has looked for work, in the database or at a broker.
func (a *activity) hasWorker() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(a.byProgram)), func(p programActivity) bool { return p.polls || p.hasSubscribed })
}

// hasReceiver reports whether a process has subscribed, or has got a message.
func (a *activity) hasReceiver() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(a.byProgram)), func(p programActivity) bool { return p.hasDeliveries || p.hasSubscribed })
}
