package proc

import (
	"fmt"
	"os"
)

// pipes holds the pipes between the harness and one process. The pipes come from os.Pipe and not from exec.Cmd,
// for two reasons. First, the harness can still read the output after Cmd.Wait has returned. Second, the harness
// can set a read deadline, in case a surviving descendant keeps a pipe open.
type pipes struct {
	logReader, stdoutReader              *os.File // the harness reads from these pipe ends
	stdinWriter                          *os.File // the harness writes to this pipe end
	childStdin, childStdout, childStderr *os.File // the child process uses these pipe ends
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
	all.logReader, all.childStderr = pipe()
	p.cmd.Stdout, p.cmd.Stderr = all.childStderr, all.childStderr
	if s.PipeStdout {
		all.stdoutReader, all.childStdout = pipe()
		p.cmd.Stdout, p.stdoutLines = all.childStdout, newLineQueue()
	}
	if s.PipeStdin {
		all.childStdin, all.stdinWriter = pipe()
		p.cmd.Stdin, p.stdin = all.childStdin, all.stdinWriter
	}
	if err != nil {
		all.close()
		return nil, fmt.Errorf("make a pipe: %w", err)
	}
	return all, nil
}

// closeChildEnds and closeParentEnds also work if some pipes were not created, because closing a nil file does
// nothing.
func (a *pipes) closeChildEnds() {
	_, _, _ = a.childStdin.Close(), a.childStdout.Close(), a.childStderr.Close()
}

func (a *pipes) closeParentEnds() {
	_, _, _ = a.stdinWriter.Close(), a.stdoutReader.Close(), a.logReader.Close()
}

func (a *pipes) close() {
	a.closeChildEnds()
	a.closeParentEnds()
}
