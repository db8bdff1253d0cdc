package amqpwire

import "slices"

// maxPendingRequests is the maximum number of requests that wait for a reply. Above this limit, the codec forgets the
// oldest request and ignores its reply.
const maxPendingRequests = 1 << 14

// pendingRequest is a request that waits for its reply.
type pendingRequest struct {
	exchangeID  uint64
	label       string
	channel     uint16
	replyMethod method // the AMQP method that answers the request; for a publish, the value basic.ack also matches basic.nack
	// successMeansStored is true if a successful answer means that the broker has stored messages.
	successMeansStored bool
	// transactionID is the transaction that the request ends, if any.
	transactionID string
	// These fields are set only for a publish. returnReason is set if the broker sent the message back to the
	// publisher.
	deliveryTag  uint64
	messageHash  uint64
	returnReason string
}

// pendingList holds the unanswered requests in the order in which they were sent.
type pendingList struct{ requests []pendingRequest }

func (w *pendingList) add(p pendingRequest) {
	if len(w.requests) == maxPendingRequests {
		w.requests = w.requests[1:]
	}
	w.requests = append(w.requests, p)
}

// find returns the first request that matches the filter, or nil.
func (w *pendingList) find(fits func(*pendingRequest) bool) *pendingRequest {
	if i := w.indexOfFirstMatch(fits); i >= 0 {
		return &w.requests[i]
	}
	return nil
}

// removeFirstMatch removes and returns the first request that matches the filter.
func (w *pendingList) removeFirstMatch(fits func(*pendingRequest) bool) (p pendingRequest, found bool) {
	i := w.indexOfFirstMatch(fits)
	if i < 0 {
		return p, false
	}
	p = w.requests[i]
	if i == 0 { // the usual case, because answers come in order
		w.requests = w.requests[1:]
	} else {
		w.requests = slices.Delete(w.requests, i, i+1)
	}
	return p, true
}

func (w *pendingList) indexOfFirstMatch(fits func(*pendingRequest) bool) int {
	for i := range w.requests {
		if fits(&w.requests[i]) {
			return i
		}
	}
	return -1
}
