package sqsbroker

import (
	"bytes"
	"html"
	"maps"
	"regexp"
	"slices"
	"sync"
)

// invalidReceiptErrorCode is the emulator's error code for a receipt handle that deletes nothing.
const invalidReceiptErrorCode = "ReceiptHandleIsInvalid"

// failedEntryPattern matches a failed batch entry in the query protocol, and captures its id.
var failedEntryPattern = regexp.MustCompile(`(?s)<BatchResultErrorEntry>.*?<Id>(.*?)</Id>.*?</BatchResultErrorEntry>`)

// receiptTracker remembers the receipt handles that clients have received, so that the gateway can answer a
// DeleteMessage call as SQS does. The emulator refuses every handle that deletes nothing. But SQS lets a client
// delete a message twice, and an SDK does so when a response is lost. A standard SQS queue also accepts an old
// handle from an earlier delivery of the message, although it may then keep the message. A FIFO queue refuses an
// old handle as expired. The zero value is ready to use.
type receiptTracker struct {
	mu                    sync.Mutex
	validHandles          map[queueScopedID]bool
	newestHandleByMessage map[queueScopedID]string
}

// queueScopedID is a map key that combines a queue's name with an id that is unique only within that queue.
type queueScopedID struct{ queue, id string }

func (r *receiptTracker) record(queue string, received []resultEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.validHandles == nil {
		r.validHandles, r.newestHandleByMessage = map[queueScopedID]bool{}, map[queueScopedID]string{}
	}
	for _, m := range received {
		if message := (queueScopedID{queue, m.MessageID}); isFIFO(queue) {
			delete(r.validHandles, queueScopedID{queue, r.newestHandleByMessage[message]})
			r.newestHandleByMessage[message] = m.ReceiptHandle
		}
		r.validHandles[queueScopedID{queue, m.ReceiptHandle}] = true
	}
}

func (r *receiptTracker) forgetQueues(match func(queue string) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.validHandles, func(in queueScopedID, _ bool) bool { return match(in.queue) })
	maps.DeleteFunc(r.newestHandleByMessage, func(in queueScopedID, _ string) bool { return match(in.queue) })
}

// acceptRepeatedDeletes rewrites the emulator's response to a delete request. It replaces an error with a success
// wherever real SQS would report success.
func (r *receiptTracker) acceptRepeatedDeletes(c *apiCall, response *httpResponse) (err error) {
	if !bytes.Contains(response.body, []byte(invalidReceiptErrorCode)) {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	isValid := func(id string) bool {
		return slices.ContainsFunc(c.entries(), func(i requestEntry) bool {
			return i.ID == id && r.validHandles[queueScopedID{c.queueName(), i.ReceiptHandle}]
		})
	}
	switch {
	case c.isBatch && isJSON(response.body):
		response.body, err = markEntriesSucceeded(response.body, isValid)
	case c.isBatch:
		response.body = failedEntryPattern.ReplaceAllFunc(response.body, func(entry []byte) []byte {
			if id := string(failedEntryPattern.FindSubmatch(entry)[1]); isValid(html.UnescapeString(id)) {
				return []byte("<DeleteMessageBatchResultEntry><Id>" + id + "</Id></DeleteMessageBatchResultEntry>")
			}
			return entry
		})
	case isValid(c.ID):
		*response = *emptySuccessResponse(actionDelete, isJSON(response.body))
	}
	return err
}

// markEntriesSucceeded moves the valid entries of a JSON batch response from Failed to Successful.
func markEntriesSucceeded(body []byte, isValid func(id string) bool) ([]byte, error) {
	return editJSON(body, func(decoded map[string]any) {
		failed, _ := decoded["Failed"].([]any)
		decoded["Failed"] = slices.DeleteFunc(failed, func(e any) bool {
			entry, _ := e.(map[string]any)
			id, _ := entry["Id"].(string)
			if isValid(id) {
				successful, _ := decoded["Successful"].([]any)
				decoded["Successful"] = append(successful, map[string]any{"Id": id})
			}
			return isValid(id)
		})
	})
}
