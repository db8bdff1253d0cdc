package sqsbroker

import (
	"bytes"
	"html"
	"maps"
	"regexp"
	"slices"
	"sync"
)

// invalidReceipt is the emulator's error code for a receipt handle that deletes nothing.
const invalidReceipt = "ReceiptHandleIsInvalid"

// failedEntryPattern matches a failed batch entry in the query protocol, and captures its id.
var failedEntry = regexp.MustCompile(`(?s)<BatchResultErrorEntry>.*?<Id>(.*?)</Id>.*?</BatchResultErrorEntry>`)

// receipts remembers the receipt handles that clients have received, so that the gateway can answer a deletion as
// SQS does.
//
// The emulator refuses every handle that deletes nothing. SQS lets a client delete a message twice, which an SDK
// does when a response is lost. A standard queue also accepts the handle of an earlier receive, and may then keep
// the message. A FIFO queue refuses such a handle as expired. The zero value is ready to use.
type receipts struct {
	mu   sync.Mutex
	good map[inQueue]bool   // keyed by receipt handle
	last map[inQueue]string // the newest handle for each message id
}

// queueKey is a name that is unique only within one queue.
type inQueue struct{ queue, name string }

func (r *receipts) note(queue string, received []part) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.good == nil {
		r.good, r.last = map[inQueue]bool{}, map[inQueue]string{}
	}
	for _, m := range received {
		if message := (inQueue{queue, m.MessageID}); isFIFO(queue) {
			delete(r.good, inQueue{queue, r.last[message]})
			r.last[message] = m.ReceiptHandle
		}
		r.good[inQueue{queue, m.ReceiptHandle}] = true
	}
}

func (r *receipts) forget(match func(queue string) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.good, func(in inQueue, _ bool) bool { return match(in.queue) })
	maps.DeleteFunc(r.last, func(in inQueue, _ string) bool { return match(in.queue) })
}

// acceptRepeatedDeletes turns the errors in a response to a deletion into successes, where SQS would report
// success.
func (r *receipts) forgive(c *call, said *reply) (err error) {
	if !bytes.Contains(said.body, []byte(invalidReceipt)) {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	good := func(id string) bool {
		return slices.ContainsFunc(c.items(), func(i item) bool { return i.ID == id && r.good[inQueue{c.queue(), i.ReceiptHandle}] })
	}
	switch {
	case c.batch && isJSON(said.body):
		said.body, err = withSucceeded(said.body, good)
	case c.batch:
		said.body = failedEntry.ReplaceAllFunc(said.body, func(entry []byte) []byte {
			if id := string(failedEntry.FindSubmatch(entry)[1]); good(html.UnescapeString(id)) {
				return []byte("<DeleteMessageBatchResultEntry><Id>" + id + "</Id></DeleteMessageBatchResultEntry>")
			}
			return entry
		})
	case good(c.ID):
		*said = *success(remove, isJSON(said.body))
	}
	return err
}

// markSucceeded moves the valid entries of a JSON batch response from Failed to Successful.
func withSucceeded(body []byte, good func(id string) bool) ([]byte, error) {
	return editJSON(body, func(told map[string]any) {
		failed, _ := told["Failed"].([]any)
		told["Failed"] = slices.DeleteFunc(failed, func(e any) bool {
			entry, _ := e.(map[string]any)
			id, _ := entry["Id"].(string)
			if good(id) {
				successful, _ := told["Successful"].([]any)
				told["Successful"] = append(successful, map[string]any{"Id": id})
			}
			return good(id)
		})
	})
}
