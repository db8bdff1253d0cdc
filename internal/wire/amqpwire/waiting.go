package amqpwire

import "slices"

// maxWaiting is the maximum number of requests that wait for a reply. Above this limit, the codec forgets the
// oldest request and ignores its reply.
const maxWaiting = 1 << 14

// pending is an exchange that waits for its answer.
type pending struct {
	exchange uint64
	label    string
	channel  uint16
	reply    method // the method that ends the exchange; for a publish, basic.ack stands for basic.nack too
	// writes is true if a successful answer means that the broker has stored messages.
	writes bool
	// transaction is the transaction that the request ends, if any.
	transaction string
	// These fields are set only for a publish. returnReason is set if the broker returned the message.
	tag          uint64
	fingerprint  uint64
	returnReason string
}

// pendingList holds exchanges in the order of their requests.
type pendingList struct{ list []pending }

func (w *pendingList) add(p pending) {
	if len(w.list) == maxWaiting {
		w.list = w.list[1:]
	}
	w.list = append(w.list, p)
}

// find returns the first exchange that matches the filter, or nil.
func (w *pendingList) find(fits func(*pending) bool) *pending {
	if i := w.index(fits); i >= 0 {
		return &w.list[i]
	}
	return nil
}

// take removes and returns the first exchange that matches the filter.
func (w *pendingList) take(fits func(*pending) bool) (p pending, found bool) {
	i := w.index(fits)
	if i < 0 {
		return p, false
	}
	p = w.list[i]
	if i == 0 { // the usual case, because answers come in order
		w.list = w.list[1:]
	} else {
		w.list = slices.Delete(w.list, i, i+1)
	}
	return p, true
}

func (w *pendingList) index(fits func(*pending) bool) int {
	for i := range w.list {
		if fits(&w.list[i]) {
			return i
		}
	}
	return -1
}
