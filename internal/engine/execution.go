package engine

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// lastWords is how long the output of a container that has ended may take to come.
const lastWords = 10 * time.Second

// life is a container from one start to its end.
type life struct {
	output *output
	conn   client.HijackedResponse
	cancel context.CancelFunc // ends the wait for its end
	done   chan struct{}

	mu  sync.Mutex
	now proc.State
}

// follow prepares to follow a container that is about to be started: its first words
// and the quickest end are not missed.
func (e *Engine) follow(ctx context.Context, id string, s Spec) (*life, error) {
	out, err := newOutput(s)
	if err != nil {
		return nil, err
	}
	attached, err := e.client.ContainerAttach(ctx, id, client.ContainerAttachOptions{Stream: true, Stdin: s.Stdin, Stdout: true, Stderr: true})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read its output: %w", err), out.close())
	}
	l := &life{output: out, conn: attached.HijackedResponse, done: make(chan struct{})}
	waiting, cancel := context.WithCancel(context.Background())
	l.cancel = cancel
	end := e.client.ContainerWait(waiting, id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	read := make(chan struct{})
	go func() {
		stdout, stderr := out.writers()
		// Its error is that of a connection whose other end has gone.
		_, _ = stdcopy.StdCopy(stdout, stderr, l.conn.Reader)
		stdout.Flush()
		stderr.Flush()
		close(read)
	}()
	go l.run(end, read)
	return l, nil
}

// run lasts as long as the container.
func (l *life) run(end client.ContainerWaitResult, read <-chan struct{}) {
	defer close(l.done)
	defer l.cancel()
	var state proc.State
	select {
	case answer := <-end.Result:
		state = stateOf(answer)
	case err := <-end.Error:
		state = proc.State{Exited: true, Code: -1, Err: fmt.Errorf("wait for its end: %w", err)}
	}
	l.note(state)
	l.output.ended()
	timer := time.AfterFunc(lastWords, l.conn.Close)
	<-read
	timer.Stop()
	l.conn.Close()
	if err := l.output.close(); err != nil && state.Err == nil {
		state.Err = err
		l.note(state)
	}
}

func (l *life) note(state proc.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now = state
}

// stateOf reads an exit status. Above 128 it is that of a process that a signal has
// ended: a container tells it in no other way.
func stateOf(answer container.WaitResponse) proc.State {
	const signals, most = 128, 64
	code := int(answer.StatusCode)
	switch {
	case answer.Error != nil:
		return proc.State{Exited: true, Code: code, Err: errors.New(answer.Error.Message)}
	case code > signals && code <= signals+most:
		return proc.State{Exited: true, Code: -1, Signal: syscall.Signal(code - signals).String()}
	}
	return proc.State{Exited: true, Code: code}
}

func (l *life) state() proc.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.now
}

// abandon ends the life of a container that did not start.
func (l *life) abandon() {
	l.cancel()
	l.conn.Close()
	<-l.done
}

// stdin is the standard input of a life.
type stdin struct{ l *life }

func (s stdin) Write(p []byte) (int, error) { return s.l.conn.Conn.Write(p) }

func (s stdin) Close() error { return s.l.conn.CloseWrite() }
