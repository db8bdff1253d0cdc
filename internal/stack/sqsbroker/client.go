package sqsbroker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	// Clients get accessKey and secretKey as credentials. An emulator accepts any.
	accessKey = "outboxtest"
	secretKey = "outboxtest"
	// fakeSignature replaces a real signature. Some emulators read the region from it.
	unsigned = "AWS4-HMAC-SHA256 Credential=" + accessKey + "/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"
	// requestTimeout limits a request if the context has no earlier deadline.
	answerPatience = 30 * time.Second
	// maxQueuesPerPage is the most queues that SQS lists in one response.
	queuesAtOnce = 1000
)

// client sends the harness's own requests directly to the emulator, in the JSON protocol.
type client struct {
	to   string // host:port
	http *http.Client
}

func newClient(to string) *client {
	return &client{to: to, http: &http.Client{Transport: newTransport(), Timeout: answerPatience}}
}

func (c *client) close() { c.http.CloseIdleConnections() }

// apiError is an error response from the emulator.
type refusal struct{ action, code, text string }

func (r *refusal) Error() string {
	return fmt.Sprintf("%s is refused: %s: %s", r.action, r.code, r.text)
}

// isAPIError reports whether err is an error response from the emulator.
func refused(err error) bool {
	_, ok := errors.AsType[*refusal](err)
	return ok
}

// isNoSuchQueue reports whether err means that the queue does not exist.
func noQueue(err error) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && (strings.Contains(r.code, "QueueDoesNotExist") || strings.Contains(r.code, "NonExistentQueue"))
}

// do sends a request and decodes the response into out, unless out is nil.
func (c *client) ask(ctx context.Context, action string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("write %s: %w", action, err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint(c.to)+"/", bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("write %s: %w", action, err)
	}
	r.Header.Set("Content-Type", "application/x-amz-json-1.0")
	r.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	r.Header.Set("Authorization", unsigned)
	response, err := c.http.Do(r)
	if err != nil {
		return fmt.Errorf("ask for %s: %w", action, err)
	}
	defer func() { _ = response.Body.Close() }()
	said, err := readAll(response.Body)
	if err != nil {
		return fmt.Errorf("read the answer to %s: %w", action, err)
	}
	if response.StatusCode != http.StatusOK {
		told := struct {
			Type    string `json:"__type"`
			Message string `json:"message"`
		}{Type: response.Status}
		_ = json.Unmarshal(said, &told) // if the body is not JSON, the status is enough
		return &refusal{action, told.Type, told.Message}
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(said, out); err != nil {
		return fmt.Errorf("read the answer to %s: %w", action, err)
	}
	return nil
}

// queues returns the URLs of all queues by name.
func (c *client) queues(ctx context.Context) (map[string]string, error) {
	all := map[string]string{}
	for next := ""; ; {
		in := map[string]any{"MaxResults": queuesAtOnce}
		if next != "" {
			in["NextToken"] = next
		}
		var told struct {
			QueueURLs []string `json:"QueueUrls"`
			NextToken string
		}
		if err := c.ask(ctx, "ListQueues", in, &told); err != nil {
			return nil, err
		}
		for _, address := range told.QueueURLs {
			all[nameOf(address)] = address
		}
		if next = told.NextToken; next == "" || len(told.QueueURLs) == 0 {
			return all, nil
		}
	}
}

// create creates a queue and returns its URL.
func (c *client) create(ctx context.Context, name string) (address string, err error) {
	in := map[string]any{"QueueName": name, "Attributes": attributesOf(name)}
	var told struct {
		QueueURL string `json:"QueueUrl"`
	}
	err = c.ask(ctx, create, in, &told)
	return told.QueueURL, err
}

// defaultAttributes returns the attributes with which the harness creates a queue. As in SQS, a name that ends in
// .fifo means a FIFO queue. That queue deduplicates by id, or by content if a message has no id.
func attributesOf(name string) map[string]string {
	if !isFIFO(name) {
		return map[string]string{}
	}
	return map[string]string{"FifoQueue": "true", "ContentBasedDeduplication": "true"}
}

// delete deletes the queue at a URL. A missing queue is not an error.
func (c *client) delete(ctx context.Context, address string) error {
	err := c.ask(ctx, "DeleteQueue", map[string]string{"QueueUrl": address}, nil)
	if noQueue(err) {
		return nil
	}
	return err
}

// deleteMatching deletes every queue whose name matches.
func (c *client) deleteMatching(ctx context.Context, matches func(name string) bool) error {
	queues, err := c.queues(ctx)
	for name, address := range queues {
		if matches(name) {
			err = errors.Join(err, c.delete(ctx, address))
		}
	}
	return err
}

// makeVisible makes a received message visible again after a delay, rounded up to whole seconds. The emulator
// refuses this if the message was deleted or received again.
func (c *client) reveal(ctx context.Context, address, receipt string, after time.Duration) error {
	seconds := int((after + time.Second - 1) / time.Second)
	return c.ask(ctx, change, map[string]any{"QueueUrl": address, "ReceiptHandle": receipt, "VisibilityTimeout": seconds}, nil)
}
