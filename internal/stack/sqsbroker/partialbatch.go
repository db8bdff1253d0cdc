package sqsbroker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync"
)

// SQS may take some entries of a batch and refuse others, or all of them, with an answer
// that succeeds. Its clients do not send these again by themselves. An emulator never has
// the trouble that this comes from, and a target that does not look would pass. So the door
// has the trouble: when a connection has ended on which somebody asked for a queue, an entry
// of the next batch for that queue is refused, as SQS may do at any time. Clients keep their
// connections, so that it follows a fault, and a run without faults has none of it.
//
// It is the first entry, because there are those who count the successful ones and take them
// for the first. In a FIFO queue it is the last: no other would leave the order as it was.
const (
	refusedCode = "InternalError"
	refusedText = "We encountered an internal error. Please try again. (The emulator's door says so once after a broken connection.)"
)

// troubles are the queues whose next batch is not taken whole. The zero value is ready.
type troubles struct {
	mu      sync.Mutex
	callers map[net.Conn]map[string]bool // the queues that each connection has asked for
	queues  map[string]bool
}

// callerKey is that of a connection's queues in a request's context.
type callerKey struct{}

// connected is what an [http.Server] calls for a new connection.
func (t *troubles) connected(ctx context.Context, conn net.Conn) context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.callers == nil {
		t.callers, t.queues = map[net.Conn]map[string]bool{}, map[string]bool{}
	}
	t.callers[conn] = map[string]bool{}
	return context.WithValue(ctx, callerKey{}, t.callers[conn])
}

// changed is what an [http.Server] calls when a connection has another state.
func (t *troubles) changed(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.Copy(t.queues, t.callers[conn])
	delete(t.callers, conn)
}

// over forgets the trouble with the queues that match.
func (t *troubles) over(match func(queue string) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.queues, func(queue string, _ bool) bool { return match(queue) })
}

// refuses notes that a client asks for a queue, and reports whether an entry of its batch
// is to be refused.
func (t *troubles) refuses(ctx context.Context, c *call) bool {
	queue := cmp.Or(c.QueueName, c.queue())
	t.mu.Lock()
	defer t.mu.Unlock()
	if asked, known := ctx.Value(callerKey{}).(map[string]bool); known && queue != "" {
		asked[queue] = true
	}
	if !c.sends() || !c.batch || !t.queues[queue] {
		return false
	}
	delete(t.queues, queue)
	return true
}

// askForLess has the emulator answer a batch without one entry, which is refused.
func (d *door) askForLess(ctx context.Context, c *call, r *http.Request, body []byte) (*reply, error) {
	rest, id, left := withoutOne(body, isFIFO(c.queue()))
	if id == "" {
		return d.ask(ctx, r, body)
	}
	said := success(send+"Batch", isJSON(body))
	if left > 0 {
		var err error
		if said, err = d.ask(ctx, r, rest); err != nil || said.status != http.StatusOK {
			return said, err
		}
	}
	var err error
	said.body, err = withRefused(said.body, id)
	return said, err
}

// withoutOne is a batch without its first entry, or its last, the id of that one, and how many
// are left. The id is empty when there is none.
func withoutOne(body []byte, last bool) (rest []byte, id string, left int) {
	inJSON := func(told map[string]any) {
		entries, _ := told["Entries"].([]any)
		if len(entries) == 0 {
			return
		}
		left = len(entries) - 1
		out := 0
		if last {
			out = left
		}
		entry, _ := entries[out].(map[string]any)
		id, _ = entry["Id"].(string)
		told["Entries"] = slices.Delete(entries, out, out+1)
	}
	inForm := func(form url.Values) {
		at := func(n int) string { return fmt.Sprintf("SendMessageBatchRequestEntry.%d.", n) }
		all := 0
		for form.Has(at(all+1) + "Id") {
			all++
		}
		if all == 0 {
			return
		}
		out := 1
		if last {
			out = all
		}
		id, left = form.Get(at(out)+"Id"), all-1
		whole := maps.Clone(form)
		clear(form)
		for name, values := range whole {
			n, part := 0, ""
			if got, _ := fmt.Sscanf(name, "SendMessageBatchRequestEntry.%d.%s", &n, &part); got == 2 && n > out {
				name = at(n-1) + part // they are numbered without a gap
			} else if n == out {
				continue
			}
			form[name] = values
		}
	}
	if rest = editRequest(body, inJSON, inForm); id == "" {
		return body, "", 0
	}
	return rest, id, left
}

// withRefused is the answer to a batch that also tells of an entry that was refused.
func withRefused(body []byte, id string) ([]byte, error) {
	if isJSON(body) {
		return editJSON(body, func(told map[string]any) {
			failed, _ := told["Failed"].([]any)
			told["Failed"] = append(failed, map[string]any{"Id": id, "Code": refusedCode, "Message": refusedText, "SenderFault": false})
		})
	}
	var name bytes.Buffer
	if err := xml.EscapeText(&name, []byte(id)); err != nil {
		return nil, err
	}
	const end = "</SendMessageBatchResult>"
	entry := "<BatchResultErrorEntry><Id>" + name.String() + "</Id><Code>" + refusedCode + "</Code><Message>" + refusedText + "</Message><SenderFault>false</SenderFault></BatchResultErrorEntry>"
	return bytes.Replace(body, []byte(end), []byte(entry+end), 1), nil
}
