package outer

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"

	"github.com/xtaci/smux"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// requestServer answers the inner command's requests on the host.
type requestServer struct {
	images engine.ImageSource
	guard  *proc.Guard
	// listenerByAddr holds a net.Listener for each open request to listen.
	listenerByAddr sync.Map
}

// serve returns when the session has ended, and all requests with it.
func (s *requestServer) serve(ctx context.Context, session *smux.Session) {
	var requests sync.WaitGroup
	defer requests.Wait()
	for {
		stream, err := session.AcceptStream()
		if err != nil {
			return
		}
		requests.Go(func() {
			defer stream.Close()
			if q, err := receive[request](stream); err == nil {
				s.answer(ctx, q, stream)
			}
		})
	}
}

// answer ignores the errors of writes, because nobody is left to be told of them.
func (s *requestServer) answer(ctx context.Context, q request, stream *smux.Stream) {
	if q.Accept != "" {
		s.accept(q.Accept, stream)
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = stream.Read(make([]byte, 1)) // nothing follows the request, so this returns when its sender hangs up
	}()
	var r reply
	var err error
	switch {
	case q.Build != nil:
		r.Text, err = s.images.BuildWithCache(ctx, *q.Build)
	case q.Inspect != "":
		r.Image, err = s.images.Inspect(ctx, q.Inspect)
	case q.Export != "":
		err = s.export(ctx, q.Export, outputWriter{stream})
	case q.Run != nil:
		r.Status, err = s.run(ctx, *q.Run, outputWriter{stream})
	case q.Listen != nil:
		var listener net.Listener
		if listener, err = listenOnLoopback(*q.Listen); err == nil {
			r.Text = listener.Addr().String()
			s.listenerByAddr.Store(r.Text, listener)
			defer listener.Close()
		}
	}
	_ = send(stream, lastReply(r, err))
	<-ctx.Done()
}

func listenOnLoopback(a address) (net.Listener, error) {
	if host, _, _ := net.SplitHostPort(a.Addr); !net.ParseIP(host).IsLoopback() {
		return nil, errors.New("outboxtest listens only on loopback")
	}
	return net.Listen(a.Network, a.Addr)
}

func (s *requestServer) accept(addr string, stream *smux.Stream) {
	var client net.Conn
	err := net.ErrClosed
	if listener, isOpen := s.listenerByAddr.Load(addr); isOpen {
		client, err = listener.(net.Listener).Accept()
	}
	if _ = send(stream, lastReply(reply{}, err)); err == nil {
		go func() {
			<-stream.GetDieCh()
			_ = client.Close() // a browser keeps an idle connection open for minutes
		}()
		join(client.(*net.TCPConn), stream)
	}
}

func (s *requestServer) export(ctx context.Context, imageID string, to io.Writer) error {
	archive, err := s.images.Export(ctx, imageID)
	if err != nil {
		return err
	}
	// Each message has a cost of its own, and the engine sends small pieces.
	const messageBytes = 1 << 20
	buffered := bufio.NewWriterSize(to, messageBytes)
	_, err = io.Copy(buffered, archive)
	return errors.Join(err, buffered.Flush(), archive.Close())
}

func (s *requestServer) run(ctx context.Context, c command, output io.Writer) (status int, _ error) {
	if len(c.Args) == 0 {
		return 0, errors.New("no command given")
	}
	var writing sync.Mutex
	p, err := proc.Start(ctx, proc.Spec{Name: c.Args[0], Argv: c.Args, Dir: c.Dir, Env: slices.Concat(os.Environ(), c.Env), Guard: s.guard, OnLine: func(line string) {
		writing.Lock()
		defer writing.Unlock()
		_, _ = io.WriteString(output, line+"\n")
	}})
	if err != nil {
		return 0, err
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
	}
	err = p.Kill() // it may have left children
	if state := p.State(); state.Code < 0 {
		return 0, errors.New(c.Args[0] + " " + state.String())
	}
	return p.State().Code, err
}
