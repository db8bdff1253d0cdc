// Package origins records, during one trial, which lines of the target's code make its exchanges.
package origins

import (
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/host/callsite/tracer"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// slowdown is how many times longer a process may take to start with a hook.
const slowdown = 3

// Recorder joins the journals of a trial's instances with what the proxies see. A nil Recorder records nothing.
type Recorder struct {
	dir string

	mu        sync.Mutex
	instances map[string]*instance
	arrivals  map[history.ExchangeKey]callsite.Arrival
}

type instance struct {
	callsite.Recording
	journal *callsite.Journal // nil before the first order, and after the trial
	image   *callsite.Image   // nil for a program of this machine
}

func isLocalCommand(t targets.Target, role string) bool {
	p := t.Process(role)
	return len(p.Start) > 0 && !p.InContainer() || manifest.RunsFromImage(t.Manifest, p)
}

// SourceFolders returns the folders that hold the target's own code. It returns nil if no role can be recorded.
func SourceFolders(t targets.Target) (folders []string) {
	for role := range target.InstanceCountByRole(t, scenario.Scenario{}) {
		if isLocalCommand(t, role) {
			folders = append(append(folders, t.Dir), foldersOf(t, t.Process(role))...)
		}
	}
	slices.Sort(folders)
	return slices.Compact(folders)
}

func foldersOf(t targets.Target, p targets.Process) []string {
	switch {
	case !p.InContainer():
		return []string{t.WorkDir(p)}
	case p.Dockerfile != "":
		context, _ := t.BuildFolder(p.Container)
		return []string{context}
	}
	return nil
}

// Prepare changes the commands of the instances, which must not have started. The caller must call [Recorder.End].
func (r *Recorder) Prepare(l *target.Launcher, g *target.Group) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.instances, r.arrivals = map[string]*instance{}, map[history.ExchangeKey]callsite.Arrival{}
	r.dir = l.OriginsDir()
	for _, in := range g.All() {
		if in.IsBuiltin || !isLocalCommand(l.Target, in.ID.Role) {
			continue
		}
		r.instances[in.ID.String()] = &instance{image: in.Image()}
		in.ReadyTimeout *= slowdown
		in.FreezeCommand()
		in.Spec.Env = callsite.WithHooks(in.Spec.Env, r.dir, filepath.Join(r.dir, in.ID.String()), string(l.Stack.Broker.Descriptor().Kind))
		argv, env := l.SelfCommand(tracer.Role)
		tracer.Wrap(&in.Spec, argv, env)
	}
	return callsite.WriteHooks(r.dir)
}

// Begin starts the recording. A process's start is left out, because each stack takes time.
func (r *Recorder) Begin() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, in := range r.instances {
		if journal, err := callsite.CreateJournal(filepath.Join(r.dir, name)); err == nil {
			in.journal = journal
			if in.image != nil { // it may have a user of its own, and the folder around the journals is private
				_ = os.Chmod(filepath.Join(r.dir, name), 0o666)
			}
		}
	}
}

// OnSent returns the callback for the proxies.
func (r *Recorder) OnSent() func(wire.Sent) {
	if r == nil {
		return nil
	}
	return r.noteArrival
}

func (r *Recorder) noteArrival(s wire.Sent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in := r.instances[history.InstanceOf(s.Link.String())]
	if in == nil || in.journal == nil {
		return
	}
	if at, err := in.journal.Mark(); err == nil {
		a := callsite.Arrival{Kind: kindOf(s), Port: s.ClientPort, Tail: s.Tail, EncryptedTail: s.EncryptedTail, At: at}
		in.Arrivals = append(in.Arrivals, a)
		r.arrivals[history.ExchangeKeyOf(&history.Wire{Conn: s.ConnID, Exchange: s.ExchangeID})] = a
	}
}

func kindOf(s wire.Sent) callsite.Kind {
	switch kind := label.KindOf(s.Label); {
	case s.Link.Server == faults.Postgres:
		return callsite.Query
	case history.IsLinkOfCalls(s.Link.String()): // the broker's client has not made it
	case kind.IsPublish():
		return callsite.Publish
	case kind.SettlesDelivery():
		return callsite.Settle
	}
	return callsite.Write
}

// End reads the journals and removes them. The instances must have stopped.
func (r *Recorder) End() error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, in := range r.instances {
		if in.journal != nil {
			in.Entries, in.journal = in.journal.Close(), nil
		}
	}
	return os.RemoveAll(r.dir)
}

// Lines returns the lines that made an exchange of the ended trial, or nil if they are not certain.
func (r *Recorder) Lines(p *callsite.Project, x *history.Exchange) []callsite.Line {
	a, found := r.arrivals[history.ExchangeKeyOf(x.First.Wire)]
	if !found {
		return nil
	}
	in := r.instances[x.Instance()]
	return in.Lines(p.In(in.image), a)
}
