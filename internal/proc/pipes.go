package proc

import (
	"fmt"
	"os"
)

// pipes holds the pipes between the harness and one process. They are plain pipes and not those of exec.Cmd, for
// two reasons. Reading can continue after the process was reaped. And a deadline can end the reading if an escaped
// descendant still holds the other end.
type pipes struct {
	output, lines         *os.File // the harness reads these
	input                 *os.File // the harness writes this
	stdin, stdout, stderr *os.File // the process's ends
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
