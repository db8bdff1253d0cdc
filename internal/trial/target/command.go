package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// runRequestCommand runs a request's command to its end, where it reaches the app's port. It also returns the end of
// the command's standard error.
func (e exchange) runRequestCommand(ctx context.Context, call manifest.Call) (_ Response, stderr string, _ error) {
	spec := e.commandSpec(call.Argv)
	spec.PipeStdin, spec.PipeStdout = call.Body != "", true
	appProcess := e.instance.Status().process
	p, err := proc.Start(ctx, spec)
	if err != nil {
		return Response{}, "", &notSentError{err.Error(), "check the request's run in the manifest"}
	}
	var writer sync.WaitGroup
	defer writer.Wait()
	defer func() { _ = p.Kill() }() // a command that has ended ignores this
	if spec.PipeStdin {
		writer.Go(func() {
			_, _ = io.WriteString(p.Stdin(), call.Body) // a command need not read its input
			_ = p.Stdin().Close()
		})
	}
	output, err := readOutputUntilExit(ctx, p)
	if err != nil {
		return Response{}, "", err
	}
	// A client reports a broken connection and a refusal in the same way, so only a living app has refused anything.
	switch state := p.State(); {
	case state.Code < 0:
		return Response{}, "", fmt.Errorf("it %s", state)
	case state.Code != 0 && e.instance.hasLost(appProcess):
		return Response{}, "", fmt.Errorf("the app's process died, and the command %s", state)
	default:
		return Response{Status: state.Code, Body: output}, p.Tail(), nil
	}
}

func (e exchange) commandSpec(argv []string) proc.Spec {
	in, app := e.instance, e.instance.Spec
	if in.image != nil && e.prefersImage {
		inside := in.image.commandBeside(argv)
		if _, err := inside.Program(); err == nil {
			return inside
		}
	}
	spec := proc.Spec{Name: argv[0], Argv: argv, Dir: cmp.Or(app.Dir, e.app.manifestDir), Env: app.Env, Secrets: app.Secrets, Guard: app.Guard, Launch: app.Launch}
	if in.container != nil || in.image != nil { // the app's folder and environment are those of its image
		spec.Dir, spec.Env = e.app.manifestDir, append(environmentWithoutHarnessVars(), manifest.Environment(e.addresses)...)
	}
	if in.image != nil {
		spec.Env = slices.DeleteFunc(spec.Env, isInheritedProxySetting)
	}
	return spec
}

// readOutputUntilExit returns the start of the standard output, without the last line's end.
func readOutputUntilExit(ctx context.Context, p *proc.Process) ([]byte, error) {
	var output strings.Builder
	for {
		line, err := p.ReadLine(ctx)
		if errors.Is(err, io.EOF) {
			break
		} else if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if output.Len() < maxBodyBytes {
			output.WriteString(line.Text + "\n")
		}
	}
	select {
	case <-p.Done():
		return []byte(strings.TrimSuffix(output.String()[:min(output.Len(), maxBodyBytes)], "\n")), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// hasLost reports whether p, a process of the instance, has died or is being ended by the harness.
func (in *Instance) hasLost(p Process) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return p == nil || in.process != p || in.isExitExpected || p.State().Exited
}

// forwardLoopbackPort opens a port on this machine whose connections lead to those of dial. A command needs that to
// reach an app in a container. The function stop closes the port and all connections.
func forwardLoopbackPort(dial func(context.Context) (net.Conn, error)) (port string, stop func(), err error) {
	var f forwarders
	addr, err := f.add("127.0.0.1:0", dial)
	if err != nil {
		return "", nil, fmt.Errorf("open a port for the command: %w", err)
	}
	_, port, _ = net.SplitHostPort(addr) // a listener's address has a port
	return port, f.close, nil
}
