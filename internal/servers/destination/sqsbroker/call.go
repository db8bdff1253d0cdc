package sqsbroker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
)

// These are the SQS actions that the gateway needs to understand. A batch action has the same name plus "Batch".
const (
	actionSend             = "SendMessage"
	actionReceive          = "ReceiveMessage"
	actionDelete           = "DeleteMessage"
	actionChangeVisibility = "ChangeMessageVisibility"
	actionCreateQueue      = "CreateQueue"
	actionSetAttributes    = "SetQueueAttributes"
	actionGetQueueURL      = "GetQueueUrl"
)

// apiCall holds the parts of a request that the gateway needs.
type apiCall struct {
	action  string // without the suffix Batch
	isBatch bool

	QueueURL string `json:"QueueUrl"`
	requestEntry
	Entries []requestEntry
	// SQS's older query protocol uses these three names instead of Entries.
	SendEntries             []requestEntry `json:"SendMessageBatchRequestEntry"`
	DeleteEntries           []requestEntry `json:"DeleteMessageBatchRequestEntry"`
	ChangeVisibilityEntries []requestEntry `json:"ChangeMessageVisibilityBatchRequestEntry"`

	// These fields describe a queue that is created, changed or looked up.
	QueueName  string
	Attributes map[string]string
	Attribute  []struct{ Name, Value string } // Attributes in the query protocol
}

// requestEntry is the part of a request that concerns one message.
type requestEntry struct {
	ID                string `json:"Id"`
	MessageBody       string
	MessageGroupID    string `json:"MessageGroupId"`
	ReceiptHandle     string
	VisibilityTimeout json.Number
	MessageAttributes map[string]attributeValue
	// MessageAttribute replaces MessageAttributes in SQS's older query protocol.
	MessageAttribute []struct {
		Name  string
		Value attributeValue
	}
}

type attributeValue struct {
	StringValue string
	BinaryValue []byte
}

func (v attributeValue) text() string {
	if v.BinaryValue != nil {
		return string(v.BinaryValue)
	}
	return v.StringValue
}

// header returns the message attributes as text, or nil if there are none.
func (i *requestEntry) header() map[string][]string {
	if len(i.MessageAttributes)+len(i.MessageAttribute) == 0 {
		return nil
	}
	h := map[string][]string{}
	for name, v := range i.MessageAttributes {
		h[name] = []string{v.text()}
	}
	for _, a := range i.MessageAttribute {
		h[a.Name] = []string{a.Value.text()}
	}
	return h
}

// queueAttributes returns a new map with the attributes that the call gives to a queue.
func (c *apiCall) queueAttributes() map[string]string {
	all := map[string]string{}
	maps.Copy(all, c.Attributes)
	for _, a := range c.Attribute {
		all[a.Name] = a.Value
	}
	return all
}

func isFIFO(queue string) bool { return strings.HasSuffix(queue, ".fifo") }

// isJSON reports whether a request or response uses the JSON protocol.
func isJSON(body []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) }

func (c *apiCall) isSend() bool { return c.action == actionSend }

// needsSendLock reports whether this call sends messages or creates a queue. The gateway forwards only one such
// call at a time.
func (c *apiCall) needsSendLock() bool { return c.isSend() || c.action == actionCreateQueue }

// addsNoMessageOrQueue reports whether the call can add neither a message nor a queue.
func (c *apiCall) addsNoMessageOrQueue() bool {
	switch c.action {
	case actionReceive, actionDelete, actionChangeVisibility, actionGetQueueURL, "GetQueueAttributes", "ListQueues":
		return true
	}
	return false
}

// queueName returns the name of the queue that the call addresses.
func (c *apiCall) queueName() string { return queueNameOf(c.QueueURL) }

// queueNameOf returns the last part of a queue's URL.
func queueNameOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || address == "" {
		return ""
	}
	return path.Base(u.Path)
}

// entries returns the entries of a batch, or the single entry of a plain request.
func (c *apiCall) entries() []requestEntry {
	if !c.isBatch {
		return []requestEntry{c.requestEntry}
	}
	return slices.Concat(c.Entries, c.SendEntries, c.DeleteEntries, c.ChangeVisibilityEntries)
}

// parseCall parses a request in SQS's JSON protocol or in its older query protocol. The result may have its action
// set even if there is an error.
func parseCall(r *http.Request, body []byte) (*apiCall, error) {
	c := new(apiCall)
	_, action, named := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	if !named {
		form, err := url.ParseQuery(string(body))
		if err != nil {
			return c, fmt.Errorf("read a form: %w", err)
		}
		for name, values := range r.URL.Query() {
			form[name] = append(form[name], values...)
		}
		if action = form.Get("Action"); form.Get("QueueUrl") == "" {
			form.Set("QueueUrl", r.URL.Path) // some clients send the request to the queue's URL instead
		}
		if body, err = json.Marshal(formToTree(form)); err != nil {
			return c, fmt.Errorf("read a form: %w", err)
		}
	}
	c.action, c.isBatch = strings.CutSuffix(action, "Batch")
	switch c.action {
	case actionSend, actionReceive, actionDelete, actionChangeVisibility, actionCreateQueue, actionSetAttributes, actionGetQueueURL:
		if err := json.Unmarshal(body, c); err != nil {
			return c, fmt.Errorf("read a request %s: %w", action, err)
		}
	}
	return c, nil
}

// formToTree turns a form with names such as MessageAttribute.1.Name into nested maps and lists.
func formToTree(form url.Values) any {
	root := map[string]any{}
	for name := range form {
		node, words := root, strings.Split(name, ".")
		for _, word := range words[:len(words)-1] {
			next, ok := node[word].(map[string]any)
			if !ok {
				next = map[string]any{}
				node[word] = next
			}
			node = next
		}
		if last := words[len(words)-1]; node[last] == nil {
			node[last] = form.Get(name)
		}
	}
	return numberedMapsToLists(root)
}

// numberedMapsToLists replaces each map whose keys are all numbers with a list.
func numberedMapsToLists(node map[string]any) any {
	numbers := make([]int, 0, len(node))
	for name, inner := range node {
		if deeper, ok := inner.(map[string]any); ok {
			node[name] = numberedMapsToLists(deeper)
		}
		if n, err := strconv.Atoi(name); err == nil {
			numbers = append(numbers, n)
		}
	}
	if len(numbers) == 0 || len(numbers) < len(node) {
		return node
	}
	slices.Sort(numbers)
	list := make([]any, len(numbers))
	for i, n := range numbers {
		list[i] = node[strconv.Itoa(n)]
	}
	return list
}
