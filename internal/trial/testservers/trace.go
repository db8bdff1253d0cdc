package testservers

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/host/callsite/tracer"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Trace finds the lines of code behind the commits and the messages of a command. It slows that command down. A nil Trace records nothing.
type Trace struct {
	dir, destination string

	mu sync.Mutex
	callsite.Recording
	// journal is nil once the command has ended.
	journal       *callsite.Journal
	commits       []*tracedCommit
	messageByTime map[time.Time]callsite.Arrival
}

// tracedCommit has taken place between the two times.
type tracedCommit struct {
	askedAt, answeredAt time.Time
	request             callsite.Arrival
	firstWriteByTable   map[string]callsite.Arrival
}

// StartTrace must be called before the command starts. It makes the folder, and [Trace.End] removes it.
func (s *Servers) StartTrace(dir string) (*Trace, error) {
	t := &Trace{dir: dir, destination: s.target.Broker.Kind, messageByTime: map[time.Time]callsite.Arrival{}}
	err := callsite.WriteHooks(dir)
	if err == nil {
		t.journal, err = callsite.CreateJournal(t.journalPath())
	}
	s.traffic.trace = t
	return t, err
}

func (t *Trace) journalPath() string { return filepath.Join(t.dir, "tests") }

// Wrap lets the command write its stacks into the journal.
func (t *Trace) Wrap(command *proc.Spec, self isolate.SelfCommand) {
	if t == nil {
		return
	}
	command.Env = callsite.WithHooks(os.Environ(), t.dir, t.journalPath(), t.destination)
	argv, env := self(tracer.Role)
	tracer.Wrap(command, argv, env)
}

// End follows the end of the command.
func (t *Trace) End() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.journal != nil {
		t.Entries, t.journal = t.journal.Close(), nil
	}
	return os.RemoveAll(t.dir)
}

// noteArrival takes the frame with which a client has completed a request.
func (t *Trace) noteArrival(kind callsite.Kind, clientPort int, sent []byte) (a callsite.Arrival) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.journal == nil {
		return a
	}
	if at, err := t.journal.Mark(); err == nil {
		a = callsite.Arrival{Kind: kind, Port: clientPort, Tail: bytes.Clone(sent[max(0, len(sent)-callsite.TailBytes):]), At: at}
		t.Arrivals = append(t.Arrivals, a)
	}
	return a
}

func (t *Trace) noteMessage(at time.Time, clientPort int, sent []byte) {
	if t == nil {
		return
	}
	a := t.noteArrival(callsite.Publish, clientPort, sent)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.messageByTime[at] = a
}

// followTransactions returns the function that sees the events of one connection to a database.
func (t *Trace) followTransactions(clientPort int, now func() time.Time) func(frame.Event, []byte) {
	requestByExchange, writes := map[uint64]*tracedCommit{}, map[string]callsite.Arrival{}
	return func(e frame.Event, sent []byte) {
		if t == nil {
			return
		}
		if e.Kind == frame.Request {
			c := &tracedCommit{askedAt: now(), request: t.noteArrival(callsite.Query, clientPort, sent), firstWriteByTable: map[string]callsite.Arrival{}}
			for _, access := range lists.Keep(e.Accesses, isWrite) {
				c.firstWriteByTable[bareName(access.Table)] = c.request
			}
			requestByExchange[e.Exchange] = c
		}
		c := requestByExchange[e.Exchange]
		if e.Kind != frame.Reply || c == nil {
			return
		}
		delete(requestByExchange, e.Exchange)
		for table, first := range writes {
			c.firstWriteByTable[table] = first
		}
		writes = c.firstWriteByTable
		if e.TransactionOutcome == "" && e.InTransaction {
			return
		}
		if e.TransactionOutcome == history.EndedCommit {
			t.addCommit(c, now())
		}
		writes = nil
	}
}

func (t *Trace) addCommit(c *tracedCommit, answeredAt time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c.answeredAt, t.commits = answeredAt, append(t.commits, c)
}

func bareName(table string) string {
	return strings.ToLower(table[strings.LastIndexByte(table, '.')+1:])
}

// StackOfCommit takes the time that the database's log has for a commit, and a table that it has written. It needs [Trace.End].
func (t *Trace) StackOfCommit(p *callsite.Project, at time.Time, table string) []callsite.Line {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.commitAt(at, table); c != nil {
		return t.Lines(p, c.request)
	}
	return nil
}

// StackOfWrite is [Trace.StackOfCommit] for the first statement of that commit which writes the table.
func (t *Trace) StackOfWrite(p *callsite.Project, at time.Time, table string) []callsite.Line {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.commitAt(at, table)
	if c == nil {
		return nil
	}
	if write, isSeen := c.firstWriteByTable[bareName(table)]; isSeen {
		return t.Lines(p, write)
	}
	return t.Lines(p, c.request) // a trigger or a function has written the row
}

// commitAt returns nil unless it is certain.
func (t *Trace) commitAt(at time.Time, table string) *tracedCommit {
	candidates := lists.Keep(t.commits, func(c *tracedCommit) bool { return !at.Before(c.askedAt) && !at.After(c.answeredAt) })
	if len(candidates) > 1 {
		candidates = slices.DeleteFunc(candidates, func(c *tracedCommit) bool { return c.firstWriteByTable[bareName(table)].Kind == "" })
	}
	if len(candidates) != 1 {
		return nil
	}
	return candidates[0]
}

// StackOfMessage takes the time of a message of [Servers.Seen]. It needs [Trace.End].
func (t *Trace) StackOfMessage(p *callsite.Project, at time.Time) []callsite.Line {
	t.mu.Lock()
	defer t.mu.Unlock()
	if a, isSeen := t.messageByTime[at]; isSeen {
		return t.Lines(p, a)
	}
	return nil
}
