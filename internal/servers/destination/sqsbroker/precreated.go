package sqsbroker

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
)

// precreatedQueue is a queue that the harness created before the trial, for clients that expect it to exist.
type precreatedQueue struct {
	url string
	// clientAttributes are the attributes of the first CreateQueue call for this queue, or nil before that call.
	// The gateway forwards one such call at a time.
	clientAttributes map[string]string
}

// rewriteCreateQueue lets a client create a queue that the harness has already created. It returns the request
// body to forward. The queue gets the attributes that the first such client asks for. Later clients succeed if
// they ask for the same attributes.
//
// SQS refuses to create an existing queue with different attributes. ElasticMQ compares the request with the
// attributes that the queue was created with, and ignores later changes. So rewriteCreateQueue sets the client's
// attributes in separate requests, and puts the harness's attributes into the forwarded request.
func (s *SQS) rewriteCreateQueue(ctx context.Context, c *apiCall, body []byte) []byte {
	s.mu.Lock()
	queue := s.precreatedQueueByName[c.QueueName]
	s.mu.Unlock()
	if queue == nil {
		return body
	}
	asked := c.queueAttributes()
	if queue.clientAttributes == nil {
		queue.clientAttributes = asked
		for name, value := range asked {
			// Set the attributes one by one, because some cannot be changed or are unknown to the emulator.
			_ = s.client.do(ctx, actionSetAttributes, map[string]any{"QueueUrl": queue.url, "Attributes": map[string]string{name: value}}, nil)
		}
	}
	for name, value := range asked {
		if queue.clientAttributes[name] != value {
			return body
		}
	}
	return replaceQueueAttributes(body, defaultQueueAttributes(c.QueueName))
}

// replaceQueueAttributes replaces the queue attributes in a request body.
func replaceQueueAttributes(body []byte, attributes map[string]string) []byte {
	inJSON := func(decoded map[string]any) { decoded["Attributes"] = attributes }
	inForm := func(form url.Values) {
		maps.DeleteFunc(form, func(name string, _ []string) bool { return strings.HasPrefix(name, "Attribute.") })
		n := 0
		for name, value := range attributes {
			n++
			form.Set(fmt.Sprintf("Attribute.%d.Name", n), name)
			form.Set(fmt.Sprintf("Attribute.%d.Value", n), value)
		}
	}
	return editRequest(body, inJSON, inForm)
}
