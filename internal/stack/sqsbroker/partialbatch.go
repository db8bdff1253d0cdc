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

// SQS may refuse some or all entries of a batch and still answer with success. The SQS client libraries do not
// resend these entries. An emulator never refuses entries in this way, so a target that ignores failed entries
// would pass.
//
// The gateway therefore injects such failures. When a connection that used a queue ends, the gateway refuses one
// entry of the next batch for that queue. Real SQS may do the same at any time. Clients keep their connections
// open, so an entry is refused only after a fault and never in a fault-free run.
//
// The gateway refuses the first entry of the batch. This exposes targets that count the successful entries and
// assume that those are the first ones. In a FIFO queue the gateway refuses the last entry, because any other
// choice would change the order of the messages.
const (
	refusedEntryErrorCode    = "InternalError"
	refusedEntryErrorMessage = "We encountered an internal error. Please try again. (outboxtest injects this error once after a broken connection.)"
)

// batchFailureInjector tracks the queues for which the gateway will refuse one entry of the next batch. The zero value is
// ready to use.
type batchFailureInjector struct {
	mu               sync.Mutex
	usedQueuesByConn map[net.Conn]map[string]bool // the queues that each connection has used
	queuesToFail     map[string]bool
}

// usedQueuesContextKey is the context key for the set of queues that a request's connection has used.
type usedQueuesContextKey struct{}

// connContext is the ConnContext hook of the [http.Server].
func (t *batchFailureInjector) connContext(ctx context.Context, conn net.Conn) context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.usedQueuesByConn == nil {
		t.usedQueuesByConn, t.queuesToFail = map[net.Conn]map[string]bool{}, map[string]bool{}
	}
	t.usedQueuesByConn[conn] = map[string]bool{}
	return context.WithValue(ctx, usedQueuesContextKey{}, t.usedQueuesByConn[conn])
}

// connState is the ConnState hook of the [http.Server].
func (t *batchFailureInjector) connState(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.Copy(t.queuesToFail, t.usedQueuesByConn[conn])
	delete(t.usedQueuesByConn, conn)
}

// forgetQueues cancels the pending failures of the matching queues.
func (t *batchFailureInjector) forgetQueues(match func(queue string) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.queuesToFail, func(queue string, _ bool) bool { return match(queue) })
}

// shouldRefuseEntry records that a client uses a queue, and reports whether an entry of this call must be refused.
func (t *batchFailureInjector) shouldRefuseEntry(ctx context.Context, c *apiCall) bool {
	queue := cmp.Or(c.QueueName, c.queueName())
	t.mu.Lock()
	defer t.mu.Unlock()
	if asked, known := ctx.Value(usedQueuesContextKey{}).(map[string]bool); known && queue != "" {
		asked[queue] = true
	}
	if !c.isSend() || !c.isBatch || !t.queuesToFail[queue] {
		return false
	}
	delete(t.queuesToFail, queue)
	return true
}

// forwardPartialBatch forwards a batch without one entry, and reports that entry as failed.
func (d *gateway) forwardPartialBatch(ctx context.Context, c *apiCall, r *http.Request, body []byte) (*httpResponse, error) {
	rest, id, left := removeBatchEntry(body, isFIFO(c.queueName()))
	if id == "" {
		return d.forward(ctx, r, body)
	}
	response := emptySuccessResponse(actionSend+"Batch", isJSON(body))
	if left > 0 {
		var err error
		if response, err = d.forward(ctx, r, rest); err != nil || response.status != http.StatusOK {
			return response, err
		}
	}
	var err error
	response.body, err = addFailedEntry(response.body, id)
	return response, err
}

// removeBatchEntry removes the first or the last entry from a batch. It returns the new body, the removed entry's id
// and the number of remaining entries. The id is empty if the batch has no entries.
func removeBatchEntry(body []byte, last bool) (rest []byte, id string, left int) {
	inJSON := func(decoded map[string]any) {
		entries, _ := decoded["Entries"].([]any)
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
		decoded["Entries"] = slices.Delete(entries, out, out+1)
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
				name = at(n-1) + part // entries must be numbered without a gap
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

// addFailedEntry adds a refused entry to the response to a batch.
func addFailedEntry(body []byte, id string) ([]byte, error) {
	if isJSON(body) {
		return editJSON(body, func(decoded map[string]any) {
			failed, _ := decoded["Failed"].([]any)
			decoded["Failed"] = append(failed, map[string]any{"Id": id, "Code": refusedEntryErrorCode, "Message": refusedEntryErrorMessage, "SenderFault": false})
		})
	}
	var name bytes.Buffer
	if err := xml.EscapeText(&name, []byte(id)); err != nil {
		return nil, err
	}
	const end = "</SendMessageBatchResult>"
	entry := "<BatchResultErrorEntry><Id>" + name.String() + "</Id><Code>" + refusedEntryErrorCode + "</Code><Message>" + refusedEntryErrorMessage + "</Message><SenderFault>false</SenderFault></BatchResultErrorEntry>"
	return bytes.Replace(body, []byte(end), []byte(entry+end), 1), nil
}
