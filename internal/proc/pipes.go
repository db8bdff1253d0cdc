package proc

import (
	"fmt"
	"os"
)

// pipes are the pipes between us and one process. Plain pipes instead of
// exec.Cmd's own, so that reading can go on after the process was reaped and
// can be ended by a deadline when something escaped with the other end.
type pipes struct {
	output, lines         *os.File // our ends, to read
	input                 *os.File // our end, to write
	stdin, stdout, stderr *os.File // the process's ends
}

// connect makes the pipes that the spec asks for and hands them to the command.
func (p *Process) connect(s Spec) (*pipes, error) {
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

// closeTheirs and closeOurs pass over the pipes that were not made: closing a nil file does nothing.
func (a *pipes) closeTheirs() { _, _, _ = a.stdin.Close(), a.stdout.Close(), a.stderr.Close() }

func (a *pipes) closeOurs() { _, _, _ = a.input.Close(), a.lines.Close(), a.output.Close() }

func (a *pipes) close() {
	a.closeTheirs()
	a.closeOurs()
}
