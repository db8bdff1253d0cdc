package dialogue

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
)

// lineReader reads lines from a terminal, and stops waiting when the context ends. A read from a
// terminal cannot be cancelled, so the reader first waits with select(2).
type lineReader struct {
	file          *os.File
	bufferedInput []byte
}

// maxLineBytes is the largest size of one input line, so that input without a newline cannot use up the memory.
const maxLineBytes = 1 << 20

// readLine returns the next line without its line ending, or io.EOF at the end of the input.
func (l *lineReader) readLine(ctx context.Context) (string, error) {
	wakeReader, wakeWriter, err := os.Pipe()
	if err != nil {
		return "", fmt.Errorf("wait for an answer: %w", err)
	}
	defer wakeReader.Close()
	defer wakeWriter.Close()
	// Closing the pipe's write end makes the read end readable, so the blocked select(2) call returns.
	stop := context.AfterFunc(ctx, func() { wakeWriter.Close() })
	defer stop()
	buffer := make([]byte, 4096)
	for {
		if before, after, ok := bytes.Cut(l.bufferedInput, []byte("\n")); ok {
			l.bufferedInput = after
			return string(bytes.TrimSuffix(before, []byte("\r"))), nil
		}
		if len(l.bufferedInput) > maxLineBytes {
			return "", exit.BadInput("the answer is longer than %d bytes", maxLineBytes)
		}
		var ready unix.FdSet
		ready.Set(int(l.file.Fd()))
		ready.Set(int(wakeReader.Fd()))
		_, err := unix.Select(int(max(l.file.Fd(), wakeReader.Fd()))+1, &ready, nil, nil, nil)
		switch {
		case ctx.Err() != nil:
			return "", ctx.Err()
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil:
			return "", fmt.Errorf("wait for an answer: %w", err)
		case !ready.IsSet(int(l.file.Fd())):
			continue
		}
		n, err := l.file.Read(buffer)
		l.bufferedInput = append(l.bufferedInput, buffer[:n]...)
		if err != nil {
			return "", err
		}
	}
}
