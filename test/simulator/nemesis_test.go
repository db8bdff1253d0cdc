package simulator

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// nemesis holds the faults of a trial. The model has kills and cuts.
type nemesis struct {
	faults   []*armedFault
	isCutOff map[faults.Link]bool
}

type armedFault struct {
	faults.Fault
	index int
	// n is the number of the point's exchange since the trial began.
	n                     int
	hasFired, isCancelled bool
}

// arm counts the exchanges of a later segment from its beginning. Those of the first include an inherited startup.
func (w *world) arm(list []faults.Fault, isFirstSegment bool) {
	for _, f := range list {
		armed := &armedFault{Fault: f, index: len(w.faults), n: f.At.N}
		if w.faults = append(w.faults, armed); !isFirstSegment {
			armed.n += w.countByName[nameAt(*f.At)]
		}
	}
}

func nameAt(p faults.Point) exchangeName {
	return exchangeName{faults.Role(p.Link.Role).Instance(0).To(p.Link.Server).String(), p.Label}
}

func (n *nemesis) hasFiredFault() bool {
	return slices.ContainsFunc(n.faults, func(f *armedFault) bool { return f.hasFired })
}

func (n *nemesis) disarm() {
	for _, f := range n.faults {
		f.isCancelled = true
	}
}

func (n *nemesis) hasUnfiredFault() bool {
	return slices.ContainsFunc(n.faults, func(f *armedFault) bool { return !f.hasFired })
}

// takeFault returns the fault that fires at this moment of an exchange, or nil.
func (n *nemesis) takeFault(link faults.Link, x *history.Wire, moment faults.Moment) *armedFault {
	for _, f := range n.faults {
		if f.hasFired || f.isCancelled || f.n != x.N {
			continue
		}
		isOnLink := f.At.Link.Role == link.Role && f.At.Link.Server == link.Server
		if isOnLink && f.At.Label == x.Label && f.At.Moment == moment {
			f.hasFired = true
			return f
		}
	}
	return nil
}

// fire injects a fault at an exchange of the connection. It does not return from a kill.
func (c *conn) fire(f *armedFault, x *history.Wire, isMessageHeld bool) {
	note := history.Fault{Index: f.index, What: history.FaultHealed, Text: f.String(), Do: string(f.Do), On: c.linkName}
	if f.Do == faults.Kill {
		note.On = c.link.Instance.String()
	}
	fired := note
	fired.What, fired.Conn, fired.Exchange = history.FaultFired, c.id, x.Exchange
	if c.record(history.Event{Kind: history.KindFault, Fault: &fired}); isMessageHeld {
		c.observe(history.WireDropped, *x)
	}
	heal := func() { c.record(history.Event{Kind: history.KindFault, Fault: &note}) }
	if f.Do == faults.Kill {
		c.spawn(nil, func(t *thread) {
			t.sleep(f.Later)
			t.restart(faults.Role(c.link.Role))
			heal()
		})
		c.sleep(forEver)
	}
	c.cut(f.Fault, heal)
	c.hasUnseenBreak = !isMessageHeld
}

func (c *conn) cut(f faults.Fault, heal func()) {
	for _, other := range c.owner.conns {
		if other.link == c.link && other.id != 0 {
			other.hasUnseenBreak = true
			other.close()
		}
	}
	c.isCutOff[c.link] = f.For > 0 || f.Lasts != ""
	c.spawn(nil, func(t *thread) {
		for begin := t.now; f.Lasts.AwaitsRetries() && t.now-begin < t.fold.Pace().OutageLength(f.Lasts, t.now); {
			t.sleep(time.Second)
		}
		t.sleep(f.For)
		delete(t.isCutOff, c.link)
		heal()
	})
}

// process is one life of a role's only instance.
type process struct {
	instance  faults.Instance
	conns     []*conn
	isReady   bool
	publishes int
	// cache and cursor are what the process remembers.
	cache  map[string]bool
	cursor int
}

func (w *world) recordProcess(p *process, change history.Process) {
	change.Instance = p.instance.String()
	w.record(history.Event{Kind: history.KindProcess, Process: &change})
}

// start starts the role unless it runs. Only the app has a readiness rule.
func (w *world) start(role faults.Role) {
	if w.processes[role] != nil {
		return
	}
	p := &process{instance: role.Instance(0), cache: map[string]bool{}}
	w.processes[role] = p
	w.recordProcess(p, history.Process{What: history.ProcessStarted, HasReadyRule: role == faults.App})
	w.spawn(p, func(t *thread) {
		t.work(w.Machine.StartTime)
		switch p.isReady = true; role {
		case faults.Relay:
			runRelay(t)
		case faults.Consumer:
			runConsumer(t)
		default:
			w.recordProcess(p, history.Process{What: history.ProcessReady})
		}
	})
}

func (w *world) kill(role faults.Role) {
	p := w.processes[role]
	if p == nil {
		return
	}
	delete(w.processes, role)
	w.stopThreads(func(t *thread) bool { return t.owner == p })
	w.recordProcess(p, history.Process{What: history.ProcessKilled})
	for _, c := range p.conns {
		c.close()
	}
}

func (w *world) restart(role faults.Role) {
	w.kill(role)
	w.start(role)
}
