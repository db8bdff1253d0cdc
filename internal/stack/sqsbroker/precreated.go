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
	address string
	// clientAttributes are the attributes of the first CreateQueue call for this queue, or nil before that call.
	// The gateway forwards one such call at a time.
	clientAttributes map[string]string
}

// rewriteCreate lets a client create a queue that the harness has already created. The first such client gets the
// attributes that it asks for. Later clients succeed if they ask for the same. It returns the request body to
// forward.
//
// SQS refuses to create an existing queue with other attributes. ElasticMQ compares with the attributes from the
// queue's creation, and ignores later changes. So rewriteCreate sets the client's attributes separately, and puts
// the harness's attributes into the request.
func (s *SQS) rewriteCreate(ctx context.Context, c *call, body []byte) []byte {
	s.mu.Lock()
	queue := s.precreated[c.QueueName]
	s.mu.Unlock()
	if queue == nil {
		return body
	}
	asked := c.attributes()
	if queue.clientAttributes == nil {
		queue.clientAttributes = asked
		for name, value := range asked {
			// Set them one by one, because some cannot be changed or are unknown to the emulator.
			_ = s.client.do(ctx, actionSetAttributes, map[string]any{"QueueUrl": queue.address, "Attributes": map[string]string{name: value}}, nil)
		}
	}
	for name, value := range asked {
		if queue.clientAttributes[name] != value {
			return body
		}
	}
	return withAttributes(body, defaultAttributes(c.QueueName))
}

// withAttributes replaces the queue attributes in a request body.
func withAttributes(body []byte, attributes map[string]string) []byte {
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
