package proc

import (
	"fmt"
	"os"
)

// pipes holds the pipes between the harness and one process. The pipes come from os.Pipe and not from exec.Cmd,
// for two reasons. First, the harness can still read the output after Cmd.Wait has returned. Second, the harness
// can set a read deadline, in case a surviving descendant keeps a pipe open.
type pipes struct {
	output, lines         *os.File // the harness reads from these pipe ends
	input                 *os.File // the harness writes to this pipe end
	stdin, stdout, stderr *os.File // the child process uses these pipe ends
}

// connectPipes creates the pipes that the spec asks for and attaches them to the command.
func (p *Process) connectPipes(s Spec) (*pipes, error) {
	all := &pipes{}
	var err error
	pipe := func() (r, w *os.File) {
		if err == nil {
			r, w, err = os.Pipe()
		}
		return r, w
	}
	all.output, all.stderr = pipe()
	p.cmd.Stdout, p.cmd.Stderr = all.stderr, all.stderr
	if s.Stdout {
		all.lines, all.stdout = pipe()
		p.cmd.Stdout, p.lines = all.stdout, newLineQueue()
	}
	if s.Stdin {
		all.stdin, all.input = pipe()
		p.cmd.Stdin, p.stdin = all.stdin, all.input
	}
	if err != nil {
		all.close()
		return nil, fmt.Errorf("make a pipe: %w", err)
	}
	return all, nil
}

// closeChildEnds and closeParentEnds also work if some pipes were not created, because closing a nil file does
// nothing.
func (a *pipes) closeChildEnds() { _, _, _ = a.stdin.Close(), a.stdout.Close(), a.stderr.Close() }

func (a *pipes) closeParentEnds() { _, _, _ = a.input.Close(), a.lines.Close(), a.output.Close() }

func (a *pipes) close() {
	a.closeChildEnds()
	a.closeParentEnds()
}
