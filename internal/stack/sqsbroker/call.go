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

// The actions that the ledger needs to know, batches of them without their last word.
const (
	send      = "SendMessage"
	receive   = "ReceiveMessage"
	remove    = "DeleteMessage"
	change    = "ChangeMessageVisibility"
	create    = "CreateQueue"
	configure = "SetQueueAttributes"
	locate    = "GetQueueUrl"
)

// call is a request, as far as the ledger needs it.
type call struct {
	action string // without Batch
	batch  bool

	QueueURL string `json:"QueueUrl"`
	item
	Entries []item
	// The entries have these names in the query protocol.
	Sends   []item `json:"SendMessageBatchRequestEntry"`
	Deletes []item `json:"DeleteMessageBatchRequestEntry"`
	Changes []item `json:"ChangeMessageVisibilityBatchRequestEntry"`

	// Of a queue that is to be made, changed or found.
	QueueName  string
	Attributes map[string]string
	Attribute  []struct{ Name, Value string } // in the query protocol
}

// item is what is asked for one message.
type item struct {
	ID                string `json:"Id"`
	MessageBody       string
	MessageGroupID    string `json:"MessageGroupId"`
	ReceiptHandle     string
	VisibilityTimeout json.Number
	MessageAttributes map[string]value
	// The same in the query protocol.
	MessageAttribute []struct {
		Name  string
		Value value
	}
}

type value struct {
	StringValue string
	BinaryValue []byte
}

func (v value) text() string {
	if v.BinaryValue != nil {
		return string(v.BinaryValue)
	}
	return v.StringValue
}

// header are the message attributes as text, nil when there are none.
func (i *item) header() map[string][]string {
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

// attributes are those that the call gives a queue, in a map of their own.
func (c *call) attributes() map[string]string {
	all := map[string]string{}
	maps.Copy(all, c.Attributes)
	for _, a := range c.Attribute {
		all[a.Name] = a.Value
	}
	return all
}

func isFIFO(queue string) bool { return strings.HasSuffix(queue, ".fifo") }

// isJSON tells the protocol of a request or an answer.
func isJSON(body []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) }

func (c *call) sends() bool { return c.action == send }

// alone reports whether one such call passes at a time.
func (c *call) alone() bool { return c.sends() || c.action == create }

// takes reports whether the call leaves nothing in a queue that was not there.
func (c *call) takes() bool {
	switch c.action {
	case receive, remove, change, locate, "GetQueueAttributes", "ListQueues":
		return true
	}
	return false
}

// queue is the name of the queue that is meant.
func (c *call) queue() string { return nameOf(c.QueueURL) }

// nameOf is the last part of a queue's URL.
func nameOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || address == "" {
		return ""
	}
	return path.Base(u.Path)
}

// items are the entries of a batch, or what a plain request asks for.
func (c *call) items() []item {
	if !c.batch {
		return []item{c.item}
	}
	return slices.Concat(c.Entries, c.Sends, c.Deletes, c.Changes)
}

// callOf reads a request of either protocol. With an error it still tells the action.
func callOf(r *http.Request, body []byte) (*call, error) {
	c := new(call)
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
			form.Set("QueueUrl", r.URL.Path) // where clients send what is for one queue
		}
		if body, err = json.Marshal(treeOf(form)); err != nil {
			return c, fmt.Errorf("read a form: %w", err)
		}
	}
	c.action, c.batch = strings.CutSuffix(action, "Batch")
	switch c.action {
	case send, receive, remove, change, create, configure, locate:
		if err := json.Unmarshal(body, c); err != nil {
			return c, fmt.Errorf("read a request %s: %w", action, err)
		}
	}
	return c, nil
}

// treeOf makes of the names of a form, as MessageAttribute.1.Name, what they stand for.
func treeOf(form url.Values) any {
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
	return listed(root)
}

// listed makes lists of what has numbers for names.
func listed(node map[string]any) any {
	numbers := make([]int, 0, len(node))
	for name, inner := range node {
		if deeper, ok := inner.(map[string]any); ok {
			node[name] = listed(deeper)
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
