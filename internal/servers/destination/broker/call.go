package broker

import (
	"context"
	"net/http"
)

// ConsumerCaller is a [Stream] that can pass its requests on to a consumer that serves HTTP.
type ConsumerCaller interface {
	// CallConsumerWith makes the consumer answer all later requests. A message then joins the log only if that answer is a 2xx.
	CallConsumerWith(ConsumerCall)
}

// ConsumerCall gives a request to the consumer. The parameter event is nil if the request is not meant for the log. An
// error means that the consumer gave no answer. It may still have got the request.
type ConsumerCall func(ctx context.Context, r *http.Request, body []byte, event *Message) (Answer, error)

// Answer is a consumer's whole response.
type Answer struct {
	Status int
	Header http.Header
	Body   []byte
}
