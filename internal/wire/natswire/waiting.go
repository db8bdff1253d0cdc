package natswire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

// maxWaiting is the maximum number of requests that wait for a reply. Above this limit, the codec forgets the
// oldest request and treats its reply as a delivery. The codec also ignores a reply subject longer than
// maxSubjectBytes. A server with the default max_control_line rejects such a subject anyway.
const (
	maxWaiting = 4096
	maxSubject = 4096
)

// pending is an exchange that waits for a message on its reply subject.
type pending struct {
	exchange uint64
	label    string
	batch    *frame.Batch // set for a publish that is part of a batch
}

// pendingBySubject holds the pending requests, indexed by reply subject. Requests that share a reply subject are
// answered in order.
type pendingBySubject struct {
	bySubject map[string][]pending
	// ring is a ring buffer of the latest maxPendingRequests reply subjects. oldestIndex is the index of its
	// oldest entry.
	ring []slot
	next int
}

type slot struct {
	subject  string
	exchange uint64
}

func newWaiting() pendingBySubject { return pendingBySubject{bySubject: map[string][]pending{}} }

func (w *pendingBySubject) add(subject string, p pending) {
	if len(subject) > maxSubject {
		return
	}
	s := slot{subject: subject, exchange: p.exchange}
	if len(w.ring) < maxWaiting {
		w.ring = append(w.ring, s)
	} else {
		old := w.ring[w.next]
		// The oldest exchange of a subject is first in its list, unless it was answered already.
		if list := w.bySubject[old.subject]; len(list) > 0 && list[0].exchange == old.exchange {
			w.take(old.subject)
		}
		w.ring[w.next] = s
		w.next = (w.next + 1) % maxWaiting
	}
	w.bySubject[subject] = append(w.bySubject[subject], p)
}

// take returns the exchange that has waited longest on a subject.
func (w *pendingBySubject) take(subject string) (pending, bool) {
	list := w.bySubject[subject]
	if len(list) == 0 {
		return pending{}, false
	}
	if len(list) == 1 {
		delete(w.bySubject, subject)
	} else {
		w.bySubject[subject] = list[1:]
	}
	return list[0], true
}
