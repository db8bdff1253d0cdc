package sqsbroker

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
)

// ahead is a queue that we have made before the trial, for clients that expect one.
type ahead struct {
	address string
	// asked are the attributes with which a client has made it since; nil when none has.
	// One such call passes the door at a time.
	asked map[string]string
}

// yield lets the first client that makes a queue which we have made ahead have it as it
// wants it, and then all that want the same. It returns the request to pass on.
//
// SQS refuses to make a queue again with other attributes, and ElasticMQ compares them
// with those that it was first made with, whatever they have been set to since. So they
// are set, and the request has those of ours.
func (s *SQS) yield(ctx context.Context, c *call, body []byte) []byte {
	s.mu.Lock()
	queue := s.ahead[c.QueueName]
	s.mu.Unlock()
	if queue == nil {
		return body
	}
	asked := c.attributes()
	if queue.asked == nil {
		queue.asked = asked
		for name, value := range asked {
			// One by one: some cannot be changed, or are not known to the emulator.
			_ = s.client.ask(ctx, configure, map[string]any{"QueueUrl": queue.address, "Attributes": map[string]string{name: value}}, nil)
		}
	}
	for name, value := range asked {
		if queue.asked[name] != value {
			return body
		}
	}
	return withAttributes(body, attributesOf(c.QueueName))
}

// withAttributes is a request for a queue, with other attributes.
func withAttributes(body []byte, attributes map[string]string) []byte {
	inJSON := func(told map[string]any) { told["Attributes"] = attributes }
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
