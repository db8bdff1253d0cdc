package sqsbroker

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"html"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
)

// SQS may refuse some or all entries of a batch and still answer with success. The SQS client libraries do not
// resend these entries. An emulator never refuses entries in this way, so a target that ignores failed entries
// would pass.
//
// The gateway therefore injects such failures. When a connection that used a queue ends, the gateway refuses one
// entry of the next batch for that queue. Real SQS may do the same at any time. Clients also end connections by
// themselves, some after every request. So each fault allows only one refusal for each queue, and a retry succeeds.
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
	// refusedQueuesByStream has the queues that have refused an entry since the last fault. A stream is missing before its
	// first fault.
	refusedQueuesByStream map[*Stream]map[string]bool
}

// AllowError implements [broker.ErrorInjector].
func (s *Stream) AllowError() { s.broker.gateway.batchFailures.allowRefusal(s) }

func (t *batchFailureInjector) allowRefusal(stream *Stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.refusedQueuesByStream == nil {
		t.refusedQueuesByStream = map[*Stream]map[string]bool{}
	}
	t.refusedQueuesByStream[stream] = map[string]bool{}
}

func (t *batchFailureInjector) forgetStream(stream *Stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.refusedQueuesByStream, stream)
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
	for stream, hasRefused := range t.refusedQueuesByStream {
		if stream.includesQueue(queue) && !hasRefused[queue] {
			hasRefused[queue] = true
			return true
		}
	}
	return false
}

// failureAfterBrokenConn returns the id of the entry that the gateway refuses after a broken connection, with its error.
func failureAfterBrokenConn(c *apiCall) map[string]sqsError {
	entries := c.entries()
	if len(entries) == 0 {
		return nil
	}
	refused := entries[0]
	if isFIFO(c.queueName()) {
		refused = entries[len(entries)-1]
	}
	return map[string]sqsError{refused.ID: {code: refusedEntryErrorCode, message: refusedEntryErrorMessage}}
}

// forwardPartialBatch forwards a batch without some entries, and reports those entries as failed.
func (d *gateway) forwardPartialBatch(ctx context.Context, c *apiCall, r *http.Request, body []byte, errorsByID map[string]sqsError) (*httpResponse, error) {
	rest, removed, left := removeBatchEntries(body, func(id string) bool { return errorsByID[id].code != "" })
	if len(removed) == 0 {
		return d.forward(ctx, r, body)
	}
	var err error
	response := emptySuccessResponse(c.action+"Batch", isJSON(body))
	if left > 0 {
		if response, err = d.forward(ctx, r, rest); err != nil || response.status != http.StatusOK {
			return response, err
		}
	}
	for _, id := range removed {
		if response.body, err = addFailedEntry(response.body, id, errorsByID[id]); err != nil {
			return nil, err
		}
	}
	return response, nil
}

// removeBatchEntries removes entries from a batch. It returns the new body, the ids of the removed entries and the
// number of remaining entries.
func removeBatchEntries(body []byte, isRefused func(id string) bool) (rest []byte, removed []string, left int) {
	remove := func(id string) bool {
		if id != "" && isRefused(id) {
			removed = append(removed, id)
			return true
		}
		left++
		return false
	}
	inJSON := func(decoded map[string]any) {
		entries, _ := decoded["Entries"].([]any)
		decoded["Entries"] = slices.DeleteFunc(entries, func(e any) bool {
			entry, _ := e.(map[string]any)
			id, _ := entry["Id"].(string)
			return remove(id)
		})
	}
	inForm := func(form url.Values) {
		const prefix = "SendMessageBatchRequestEntry."
		at := func(n int) string { return fmt.Sprintf("%s%d.", prefix, n) }
		whole := maps.Clone(form)
		maps.DeleteFunc(form, func(name string, _ []string) bool { return strings.HasPrefix(name, prefix) })
		for n := 1; whole.Has(at(n) + "Id"); n++ {
			if remove(whole.Get(at(n) + "Id")) {
				continue
			}
			for name, values := range whole {
				if part, found := strings.CutPrefix(name, at(n)); found {
					form[at(left)+part] = values // entries must be numbered without a gap
				}
			}
		}
	}
	rest = editRequest(body, inJSON, inForm)
	return rest, removed, left
}

// addFailedEntry adds a refused entry to the response to a batch.
func addFailedEntry(body []byte, id string, e sqsError) ([]byte, error) {
	if isJSON(body) {
		return editJSON(body, func(decoded map[string]any) {
			failed, _ := decoded["Failed"].([]any)
			decoded["Failed"] = append(failed, map[string]any{"Id": id, "Code": e.code, "Message": e.message, "SenderFault": e.isSenderFault})
		})
	}
	const end = "</SendMessageBatchResult>"
	const form = "<BatchResultErrorEntry><Id>%s</Id><Code>%s</Code><Message>%s</Message><SenderFault>%t</SenderFault></BatchResultErrorEntry>" + end
	return bytes.Replace(body, []byte(end), fmt.Appendf(nil, form, html.EscapeString(id), e.code, e.message, e.isSenderFault), 1), nil
}
