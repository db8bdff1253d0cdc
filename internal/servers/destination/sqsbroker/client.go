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
	// Clients get accessKey and secretKey as credentials. An emulator accepts any credentials.
	accessKey = "outboxtest"
	secretKey = "outboxtest"
	// fakeSignature is sent in place of a real AWS request signature. Some emulators read the region from it.
	fakeSignature = "AWS4-HMAC-SHA256 Credential=" + accessKey + "/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"
	// requestTimeout is the timeout of one request. An earlier deadline of the context takes precedence.
	requestTimeout = 30 * time.Second
	// maxQueuesPerPage is the maximum number of queues that SQS lists in one response.
	maxQueuesPerPage = 1000
)

// client sends the harness's own requests directly to the emulator, in the JSON protocol.
type client struct {
	addr       string // host:port
	httpClient *http.Client
}

func newClient(to string) *client {
	return &client{addr: to, httpClient: &http.Client{Transport: newTransport(), Timeout: requestTimeout}}
}

func (c *client) close() { c.httpClient.CloseIdleConnections() }

// apiError is an error response from the emulator.
type apiError struct{ action, code, text string }

func (r *apiError) Error() string {
	return fmt.Sprintf("%s is refused: %s: %s", r.action, r.code, r.text)
}

// isAPIError reports whether err is an error response from the emulator.
func isAPIError(err error) bool {
	_, ok := errors.AsType[*apiError](err)
	return ok
}

// isNoSuchQueue reports whether err means that the queue does not exist.
func isNoSuchQueue(err error) bool {
	r, ok := errors.AsType[*apiError](err)
	return ok && (strings.Contains(r.code, "QueueDoesNotExist") || strings.Contains(r.code, "NonExistentQueue"))
}

// do sends a request and decodes the response into out, unless out is nil.
func (c *client) do(ctx context.Context, action string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("write %s: %w", action, err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, endpointURL(c.addr)+"/", bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("write %s: %w", action, err)
	}
	r.Header.Set("Content-Type", "application/x-amz-json-1.0")
	r.Header.Set("X-Amz-Target", "AmazonSQS."+action)
	r.Header.Set("Authorization", fakeSignature)
	response, err := c.httpClient.Do(r)
	if err != nil {
		return fmt.Errorf("ask for %s: %w", action, err)
	}
	defer func() { _ = response.Body.Close() }()
	responseBody, err := readBodyWithSizeLimit(response.Body)
	if err != nil {
		return fmt.Errorf("read the answer to %s: %w", action, err)
	}
	if response.StatusCode != http.StatusOK {
		decoded := struct {
			Type    string `json:"__type"`
			Message string `json:"message"`
		}{Type: response.Status}
		_ = json.Unmarshal(responseBody, &decoded) // if the body is not JSON, the status is enough
		return &apiError{action, decoded.Type, decoded.Message}
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(responseBody, out); err != nil {
		return fmt.Errorf("read the answer to %s: %w", action, err)
	}
	return nil
}

// listQueueURLs returns the URLs of all queues by name.
func (c *client) listQueueURLs(ctx context.Context) (map[string]string, error) {
	all := map[string]string{}
	for next := ""; ; {
		in := map[string]any{"MaxResults": maxQueuesPerPage}
		if next != "" {
			in["NextToken"] = next
		}
		var decoded struct {
			QueueURLs []string `json:"QueueUrls"`
			NextToken string
		}
		if err := c.do(ctx, "ListQueues", in, &decoded); err != nil {
			return nil, err
		}
		for _, address := range decoded.QueueURLs {
			all[queueNameOf(address)] = address
		}
		if next = decoded.NextToken; next == "" || len(decoded.QueueURLs) == 0 {
			return all, nil
		}
	}
}

// createQueue creates a queue and returns its URL.
func (c *client) createQueue(ctx context.Context, name string) (address string, err error) {
	in := map[string]any{"QueueName": name, "Attributes": defaultQueueAttributes(name)}
	var decoded struct {
		QueueURL string `json:"QueueUrl"`
	}
	err = c.do(ctx, actionCreateQueue, in, &decoded)
	return decoded.QueueURL, err
}

// defaultQueueAttributes returns the attributes with which the harness creates a queue. As in SQS, a name that ends in
// .fifo means a FIFO queue. That queue deduplicates by id, or by content if a message has no id.
func defaultQueueAttributes(name string) map[string]string {
	if !isFIFO(name) {
		return map[string]string{}
	}
	return map[string]string{"FifoQueue": "true", "ContentBasedDeduplication": "true"}
}

// deleteQueue deletes the queue at a URL. A missing queue is not an error.
func (c *client) deleteQueue(ctx context.Context, address string) error {
	err := c.do(ctx, "DeleteQueue", map[string]string{"QueueUrl": address}, nil)
	if isNoSuchQueue(err) {
		return nil
	}
	return err
}

// deleteMatchingQueues deletes every queue whose name matches.
func (c *client) deleteMatchingQueues(ctx context.Context, matches func(name string) bool) error {
	queues, err := c.listQueueURLs(ctx)
	for name, address := range queues {
		if matches(name) {
			err = errors.Join(err, c.deleteQueue(ctx, address))
		}
	}
	return err
}

// makeMessageVisible makes a received message visible again after a delay, rounded up to whole seconds. The emulator
// refuses this if the message was deleted or received again.
func (c *client) makeMessageVisible(ctx context.Context, address, receipt string, after time.Duration) error {
	seconds := int((after + time.Second - 1) / time.Second)
	return c.do(ctx, actionChangeVisibility, map[string]any{"QueueUrl": address, "ReceiptHandle": receipt, "VisibilityTimeout": seconds}, nil)
}
