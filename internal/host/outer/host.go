package outer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/xtaci/smux"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Options describes a command line that is to run in the outer container.
type Options struct {
	Engine *engine.Engine
	Guard  *proc.Guard
	// Images are tried in their order. Each needs sh, cp and sleep.
	Images []string
	// IsImageChosen means that the user has named the image.
	IsImageChosen bool
	Args          []string
	// Stdin is nil unless the command may ask a question.
	Stdin          io.Reader
	Stdout, Stderr *os.File
	// Terminals has the numbers of the standard streams that are terminals.
	Terminals []int
	// OnStart gets the name of the image, before the command starts.
	OnStart func(image string)
}

// StartError means that the command has not started.
type StartError struct{ Err error }

func (e StartError) Error() string { return e.Err.Error() }
func (e StartError) Unwrap() error { return e.Err }

// Run returns the exit status of the command. The end of the context interrupts the command, and Run still waits for it.
func Run(ctx context.Context, o Options) (status int, err error) {
	spec, c, err := describeContainer(ctx, o)
	if err != nil {
		return 0, StartError{err}
	}
	conn, err := o.Engine.StartAttached(ctx, spec)
	if err != nil {
		return 0, StartError{err}
	}
	o.OnStart(spec.Image)
	status, err = runOver(ctx, conn, c, o, &requestServer{images: o.Engine, guard: o.Guard})
	if errors.As(err, new(lostBridgeError)) {
		err = fmt.Errorf("%w; its last words are %q", err, conn.Complaint())
	}
	return status, err
}

type lostBridgeError struct{ cause error }

func (e lostBridgeError) Error() string {
	return "the outer container has ended before its command (" + e.cause.Error() + ")"
}

// runOver takes over the connection to a bridge.
func runOver(ctx context.Context, conn io.ReadWriteCloser, c command, o Options, server *requestServer) (status int, _ error) {
	session, err := smux.Client(conn, muxConfig())
	if err != nil {
		return 0, errors.Join(err, conn.Close())
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer session.Close()
	serving.Go(func() { server.serve(context.WithoutCancel(ctx), session) })
	var streams [4]*smux.Stream
	for i := range streams {
		if streams[i], err = session.OpenStream(); err != nil {
			return 0, lostBridgeError{err}
		}
	}
	control := streams[0]
	if err := send(control, c); err != nil {
		return 0, lostBridgeError{err}
	}
	defer context.AfterFunc(ctx, func() { _ = send(control, interrupt(true)) })()
	go func() { // a read of the terminal cannot be ended
		_, _ = io.Copy(streams[1], cmp.Or[io.Reader](o.Stdin, strings.NewReader("")))
		_ = streams[1].CloseWrite()
	}()
	var copying sync.WaitGroup
	for i, output := range []*os.File{o.Stdout, o.Stderr} {
		copying.Go(func() {
			_, _ = io.Copy(output, streams[2+i])
			_, _ = io.Copy(io.Discard, streams[2+i]) // the command must go on if nobody reads its output any more
		})
	}
	r, err := receive[reply](control)
	if err != nil {
		err = lostBridgeError{err}
	} else if r.Failure != "" {
		err = StartError{r.err()}
	}
	if err != nil {
		_ = session.Close() // the outputs may never end
	}
	copying.Wait()
	return r.Status, err
}
