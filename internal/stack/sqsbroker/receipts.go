package sqsbroker

import (
	"bytes"
	"html"
	"maps"
	"regexp"
	"slices"
	"sync"
)

// invalidReceipt is the emulator's error for a receipt handle that deletes nothing.
const invalidReceipt = "ReceiptHandleIsInvalid"

// failedEntry is an entry of a batch that failed, in the query protocol, with its id.
var failedEntry = regexp.MustCompile(`(?s)<BatchResultErrorEntry>.*?<Id>(.*?)</Id>.*?</BatchResultErrorEntry>`)

// receipts are the receipt handles that were given out, by which the door answers a deletion as SQS does.
//
// The emulator refuses every handle that deletes nothing. SQS lets a client delete a message twice, as
// an SDK does when an answer is lost. A standard queue also takes the handle of an earlier receipt, and
// may then keep the message; a FIFO queue refuses that one as expired. The zero value is ready.
type receipts struct {
	mu   sync.Mutex
	good map[inQueue]bool   // by the handle
	last map[inQueue]string // the newest handle, by the message's id
}

// inQueue is a name that holds within one queue.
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

// forgive turns the refusals in the reply to a deletion into successes, where SQS has none.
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

// withSucceeded is the answer to a batch, in JSON, in which the good entries have not failed.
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
