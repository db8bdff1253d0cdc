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

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// outputDrainTimeout limits the wait for the remaining output of a container that has exited.
const outputDrainTimeout = 10 * time.Second

// execution is one run of a container, from a start to the next exit.
type execution struct {
	output         *outputCollector
	conn           client.HijackedResponse
	cancelExitWait context.CancelFunc // stops waiting for the exit
	done           chan struct{}

	mu           sync.Mutex
	currentState proc.State
}

// attach starts to read a container's output and to wait for its exit. Call attach before the container starts, so
// that no early output or early exit is missed.
func (e *Engine) attach(ctx context.Context, id string, s Spec) (*execution, error) {
	out, err := newOutputCollector(s)
	if err != nil {
		return nil, err
	}
	attached, err := e.client.ContainerAttach(ctx, id, client.ContainerAttachOptions{Stream: true, Stdin: s.PipeStdin, Stdout: true, Stderr: true})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read its output: %w", err), out.close())
	}
	l := &execution{output: out, conn: attached.HijackedResponse, done: make(chan struct{})}
	waiting, cancel := context.WithCancel(context.Background())
	l.cancelExitWait = cancel
	end := e.client.ContainerWait(waiting, id, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	read := make(chan struct{})
	go func() {
		stdout, stderr := out.writers()
		// StdCopy fails only when the engine closes the connection, so the error is ignored.
		_, _ = stdcopy.StdCopy(stdout, stderr, l.conn.Reader)
		stdout.Flush()
		stderr.Flush()
		close(read)
	}()
	go l.awaitExit(end, read)
	return l, nil
}

// awaitExit waits until the container has exited and its output is read.
func (l *execution) awaitExit(end client.ContainerWaitResult, read <-chan struct{}) {
	defer close(l.done)
	defer l.cancelExitWait()
	var state proc.State
	select {
	case answer := <-end.Result:
		state = exitStateOf(answer)
	case err := <-end.Error:
		state = proc.State{Exited: true, Code: -1, Err: fmt.Errorf("wait for its end: %w", err)}
	}
	l.setState(state)
	l.output.markExited()
	timer := time.AfterFunc(outputDrainTimeout, l.conn.Close)
	<-read
	timer.Stop()
	l.conn.Close()
	if err := l.output.close(); err != nil && state.Err == nil {
		state.Err = err
		l.setState(state)
	}
}

func (l *execution) setState(state proc.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.currentState = state
}

// exitStateOf converts a container's exit status to a proc.State. A status above 128 is treated as death by a signal,
// because the engine has no other way to report a signal.
func exitStateOf(answer container.WaitResponse) proc.State {
	const signalBase, maxSignal = 128, 64
	code := int(answer.StatusCode)
	switch {
	case answer.Error != nil:
		return proc.State{Exited: true, Code: code, Err: errors.New(answer.Error.Message)}
	case code > signalBase && code <= signalBase+maxSignal:
		return proc.State{Exited: true, Code: -1, Signal: syscall.Signal(code - signalBase).String()}
	}
	return proc.State{Exited: true, Code: code}
}

func (l *execution) state() proc.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.currentState
}

// detachAfterFailedStart stops watching a container that failed to start.
func (l *execution) detachAfterFailedStart() {
	l.cancelExitWait()
	l.conn.Close()
	<-l.done
}

// stdinWriter writes to the standard input of a running container.
type stdinWriter struct{ execution *execution }

func (s stdinWriter) Write(p []byte) (int, error) { return s.execution.conn.Conn.Write(p) }

func (s stdinWriter) Close() error { return s.execution.conn.CloseWrite() }
