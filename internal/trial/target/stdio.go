package target

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// stdioRequest is one line that the harness writes to the app's standard input (see docs/reference/stdio.md).
type stdioRequest struct {
	ID       int    `json:"id"`
	Op       string `json:"op"`
	Order    string `json:"order"`
	Customer string `json:"customer,omitempty"`
	Padding  string `json:"padding,omitempty"`
}

// stdioResponse is one line that the app writes to its standard output to answer a request.
type stdioResponse struct {
	ID    int    `json:"id"`
	OK    *bool  `json:"ok"`
	Error string `json:"error,omitempty"`
}

// stdioDriver sends orders to the standard input of one process of the app. Answers may arrive in any order.
type stdioDriver struct {
	process Process

	mu                sync.Mutex
	lastRequestID     int
	pendingAnswerByID map[int]chan Answer
	closed            bool
	outputEnded       chan struct{}
	lastWriteEnded    chan struct{} // nil before the first request
}

func newStdioDriver(p Process) *stdioDriver {
	d := &stdioDriver{process: p, pendingAnswerByID: map[int]chan Answer{}, outputEnded: make(chan struct{})}
	go d.readAnswers()
	return d
}

// readAnswers reads the app's answers until the process closes its standard output.
func (d *stdioDriver) readAnswers() {
	defer close(d.outputEnded)
	defer d.endPendingCalls()
	for {
		output, err := d.process.ReadLine(context.Background())
		if err != nil {
			return
		}
		var r stdioResponse
		if err := json.Unmarshal([]byte(output.Text), &r); err != nil || r.OK == nil {
			continue // not an answer: an app may print other things
		}
		d.mu.Lock()
		ch := d.pendingAnswerByID[r.ID]
		delete(d.pendingAnswerByID, r.ID)
		d.mu.Unlock()
		if ch != nil {
			ch <- r.toAnswer()
		}
	}
}

func (r stdioResponse) toAnswer() Answer {
	if *r.OK {
		return Answer{Outcome: properties.OK}
	}
	return Answer{Outcome: properties.Failed, Reason: r.Error}
}

// Open returns the driver itself, because all calls share one pipe.
func (d *stdioDriver) Open(context.Context) (Call, error) { return d, nil }

// Send implements [Call].
func (d *stdioDriver) Send(op string, o scenario.Order) <-chan Answer {
	ch := make(chan Answer, 1)
	d.mu.Lock()
	if d.closed {
		d.mu.Unlock()
		close(ch)
		return ch
	}
	d.lastRequestID++
	r := stdioRequest{ID: d.lastRequestID, Op: op, Order: o.Order, Customer: o.Customer}
	d.pendingAnswerByID[r.ID] = ch
	previous, ended := d.lastWriteEnded, make(chan struct{})
	d.lastWriteEnded = ended
	d.mu.Unlock()
	// The write blocks while an app that hangs leaves the pipe full, and the caller must still be able to time out.
	go func() {
		defer close(ended)
		if previous != nil {
			<-previous
		}
		r.Padding = manifest.Padding(o.Order, o.Padding)
		d.write(r)
	}()
	return ch
}

func (d *stdioDriver) write(r stdioRequest) {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err) // JSON encoding of strings and a number cannot fail
	}
	// A failed write means that the process is dying, and readAnswers will then end the call.
	_, _ = d.process.Stdin().Write(append(text, '\n'))
}

// Discard does nothing, because a call on standard input has no connection to close.
func (d *stdioDriver) Discard() {}

func (d *stdioDriver) close() { <-d.outputEnded }

// endPendingCalls ends every call that still waits, because no more answers will arrive.
func (d *stdioDriver) endPendingCalls() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	for id, ch := range d.pendingAnswerByID {
		close(ch)
		delete(d.pendingAnswerByID, id)
	}
}

// OutputClosed implements [Driver]. It waits up to five seconds for the process to exit, because a dying process
// closes its output shortly before the exit.
func (d *stdioDriver) OutputClosed() bool {
	const exitTimeout = 5 * time.Second
	select {
	case <-d.process.Done():
		return false
	case <-time.After(exitTimeout):
		return true
	}
}
