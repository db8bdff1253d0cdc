package natswire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxPendingRequests is the maximum number of requests that wait for a reply. Above this limit, the codec forgets the
// oldest request and treats its reply as a delivery. The codec also ignores a reply subject longer than
// maxSubjectBytes. A server with the default max_control_line rejects such a subject anyway.
const (
	maxPendingRequests = 4096
	maxSubjectBytes    = 4096
)

// pendingRequest is a request that waits for a message on its reply subject.
type pendingRequest struct {
	exchangeID  uint64
	label       string
	batch       *frame.Batch // set for a publish that is part of a batch
	refusedWith faults.Refusal
	target      requestTarget
}

// pendingBySubject holds the pending requests, indexed by reply subject. Requests that share a reply subject are
// answered in order.
type pendingBySubject struct {
	requestsByReplySubject map[string][]pendingRequest
	// recentReplySubjects is a ring buffer of the latest maxPendingRequests reply subjects. oldestIndex is the index of its
	// oldest entry.
	recentReplySubjects []replySubjectEntry
	oldestIndex         int
	hasRefusals         bool // a request of this connection has been refused
}

type replySubjectEntry struct {
	subject    string
	exchangeID uint64
}

func newPendingBySubject() pendingBySubject {
	return pendingBySubject{requestsByReplySubject: map[string][]pendingRequest{}}
}

func (w *pendingBySubject) add(subject string, p pendingRequest) {
	if len(subject) > maxSubjectBytes {
		return
	}
	s := replySubjectEntry{subject: subject, exchangeID: p.exchangeID}
	if len(w.recentReplySubjects) < maxPendingRequests {
		w.recentReplySubjects = append(w.recentReplySubjects, s)
	} else {
		old := w.recentReplySubjects[w.oldestIndex]
		// The oldest request for a subject is first in the subject's list, unless that request has already been
		// answered.
		if list := w.requestsByReplySubject[old.subject]; len(list) > 0 && list[0].exchangeID == old.exchangeID {
			w.removeOldest(old.subject)
		}
		w.recentReplySubjects[w.oldestIndex] = s
		w.oldestIndex = (w.oldestIndex + 1) % maxPendingRequests
	}
	w.requestsByReplySubject[subject] = append(w.requestsByReplySubject[subject], p)
}

// removeOldest removes and returns the request that has waited longest for a reply on the subject.
func (w *pendingBySubject) removeOldest(subject string) (pendingRequest, bool) {
	list := w.requestsByReplySubject[subject]
	if len(list) == 0 {
		return pendingRequest{}, false
	}
	if len(list) == 1 {
		delete(w.requestsByReplySubject, subject)
	} else {
		w.requestsByReplySubject[subject] = list[1:]
	}
	return list[0], true
}
