package parts

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// These are the operations that the harness can request from an app on its standard input.
const (
	OpPlace = "place"
	OpAbort = "abort"
)

// maxLineBytes limits the length of a request, which may have megabytes of padding.
const maxLineBytes = 8 << 20

// Request is one line of the stdio protocol; see docs/reference/stdio.md.
type Request struct {
	ID       int64  `json:"id"`
	Op       string `json:"op"`
	Order    string `json:"order"`
	Customer string `json:"customer"`
	Padding  string `json:"padding"`
}

type stdioResponse struct {
	ID    int64  `json:"id"`
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
}

// Serve reads requests from the input and handles them concurrently. Each answer is written as soon as handle
// returns, so answers can come out of order. Serve stops reading at the end of the input, or at a line that is not
// a valid request. Serve then waits for the remaining answers and returns.
func Serve(ctx context.Context, in io.Reader, out io.Writer, handle func(context.Context, Request) error) error {
	var running sync.WaitGroup
	defer running.Wait()
	var writing sync.Mutex
	reply := func(a stdioResponse) {
		line, _ := json.Marshal(a) // encoding a number, a bool and a string cannot fail
		writing.Lock()
		defer writing.Unlock()
		_, _ = out.Write(append(line, '\n')) // a failure means that the harness is gone
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxLineBytes)
	for lines.Scan() {
		var req Request
		if err := json.Unmarshal(lines.Bytes(), &req); err != nil {
			return fmt.Errorf("read a request from standard input: %w", err)
		}
		running.Go(func() {
			a := stdioResponse{ID: req.ID, OK: true}
			if err := handle(ctx, req); err != nil {
				a.OK, a.Error = false, err.Error()
			}
			reply(a)
		})
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("read standard input: %w", err)
	}
	return nil
}
