package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// maxWaiting is how many lines may wait unread before the container's writes block.
const maxWaiting = 4096

// output takes what one life of a container says, line by line.
type output struct {
	replace *strings.Replacer // of secrets
	watch   func(string)
	lines   chan proc.Line // nil unless they are asked for
	over    chan struct{}  // closed when nothing more has to wait for a reader

	mu     sync.Mutex
	file   *os.File // nil without a log
	head   int64    // bytes that the file may still take at once
	half   int64
	recent []line // the end, at most half
	length int64  // of recent
	lost   int64  // bytes that neither the file nor recent has
	err    error
}

// line is one of the end.
type line struct {
	text  string
	filed bool
}

func newOutput(s Spec) (*output, error) {
	most := s.MaxLog
	if most <= 0 {
		most = proc.DefaultMaxLog
	}
	o := &output{watch: s.Watch, over: make(chan struct{}), half: most / 2}
	var pairs []string
	for _, secret := range s.Secrets {
		if secret != "" {
			pairs = append(pairs, secret, "***")
		}
	}
	o.replace = strings.NewReplacer(pairs...)
	if s.Stdout {
		o.lines = make(chan proc.Line, maxWaiting)
	}
	if s.Log != "" {
		var err error
		if o.file, err = os.OpenFile(s.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
			return nil, fmt.Errorf("open its log: %w", err)
		}
		o.head = o.half
	}
	return o, nil
}

// writers are for the two streams, which one goroutine reads.
func (o *output) writers() (stdout, stderr *proc.Splitter) {
	keep := func(l proc.Line) { o.keep(l.Text) }
	stdout, stderr = &proc.Splitter{Tell: keep}, &proc.Splitter{Tell: keep}
	if o.lines != nil {
		stdout.Tell = o.queue
	}
	return stdout, stderr
}

// queue has a line of standard output wait for its reader.
func (o *output) queue(l proc.Line) {
	if o.watch != nil {
		o.watch(o.replace.Replace(l.Text))
	}
	select {
	case o.lines <- l:
		return
	default:
	}
	select {
	case o.lines <- l:
	case <-o.over: // nobody has read for long; the rest is not worth a container that never ends
	}
}

// keep puts a line into the log.
func (o *output) keep(text string) {
	text = o.replace.Replace(text)
	if o.watch != nil {
		o.watch(text)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	l := line{text: text + "\n"}
	size := int64(len(l.text))
	if o.file != nil && o.head >= size {
		o.write(l.text)
		o.head -= size
		l.filed = true
	} else {
		o.head = 0
	}
	o.recent = append(o.recent, l)
	o.length += size
	for len(o.recent) > 1 && o.length > o.half {
		first := o.recent[0]
		o.recent = o.recent[1:]
		o.length -= int64(len(first.text))
		if !first.filed {
			o.lost += int64(len(first.text))
		}
	}
}

func (o *output) write(text string) {
	if _, err := o.file.WriteString(text); err != nil && o.err == nil {
		o.err = fmt.Errorf("write its log: %w", err)
	}
}

func (o *output) tail() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all strings.Builder
	for _, l := range o.recent {
		all.WriteString(l.text)
	}
	return all.String()
}

// next waits for a line of standard output.
func (o *output) next(ctx context.Context) (proc.Line, error) {
	if o.lines == nil {
		return proc.Line{}, errors.New("read a line of a container: its Spec did not ask for Stdout")
	}
	select {
	case l, ok := <-o.lines:
		if !ok {
			return l, io.EOF
		}
		return l, nil
	case <-ctx.Done():
		return proc.Line{}, ctx.Err()
	}
}

// ended says that the container has.
func (o *output) ended() { close(o.over) }

// close writes the end of the log; nothing comes any more.
func (o *output) close() error {
	if o.lines != nil {
		close(o.lines)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.file == nil {
		return nil
	}
	if o.lost > 0 {
		o.write(fmt.Sprintf("... %d bytes left out ...\n", o.lost))
	}
	for _, l := range o.recent {
		if !l.filed {
			o.write(l.text)
		}
	}
	return errors.Join(o.err, o.file.Close())
}
