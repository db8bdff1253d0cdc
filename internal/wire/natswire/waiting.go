package natswire

import "github.com/outboxtest/outboxtest/internal/wire/frame"

// maxPendingRequests is the maximum number of requests that wait for a reply. Above this limit, the codec forgets the
// oldest request and treats its reply as a delivery. The codec also ignores a reply subject longer than
// maxSubjectBytes. A server with the default max_control_line rejects such a subject anyway.
const (
	maxPendingRequests = 4096
	maxSubjectBytes    = 4096
)

// pendingRequest is a request that waits for a message on its reply subject.
type pendingRequest struct {
	exchangeID uint64
	label      string
	batch      *frame.Batch // set for a publish that is part of a batch
}

// pendingBySubject holds the pending requests, indexed by reply subject. Requests that share a reply subject are
// answered in order.
type pendingBySubject struct {
	bySubject map[string][]pendingRequest
	// recentSubjects is a ring buffer of the latest maxPendingRequests reply subjects. oldestIndex is the index of its
	// oldest entry.
	recentSubjects []subjectEntry
	oldestIndex    int
}

type subjectEntry struct {
	subject    string
	exchangeID uint64
}

func newPendingBySubject() pendingBySubject {
	return pendingBySubject{bySubject: map[string][]pendingRequest{}}
}

func (w *pendingBySubject) add(subject string, p pendingRequest) {
	if len(subject) > maxSubjectBytes {
		return
	}
	s := subjectEntry{subject: subject, exchangeID: p.exchangeID}
	if len(w.recentSubjects) < maxPendingRequests {
		w.recentSubjects = append(w.recentSubjects, s)
	} else {
		old := w.recentSubjects[w.oldestIndex]
		// The oldest request for a subject is first in the subject's list, unless that request has already been
		// answered.
		if list := w.bySubject[old.subject]; len(list) > 0 && list[0].exchangeID == old.exchangeID {
			w.removeOldest(old.subject)
		}
		w.recentSubjects[w.oldestIndex] = s
		w.oldestIndex = (w.oldestIndex + 1) % maxPendingRequests
	}
	w.bySubject[subject] = append(w.bySubject[subject], p)
}

// removeOldest removes and returns the request that has waited longest for a reply on the subject.
func (w *pendingBySubject) removeOldest(subject string) (pendingRequest, bool) {
	list := w.bySubject[subject]
	if len(list) == 0 {
		return pendingRequest{}, false
	}
	if len(list) == 1 {
		delete(w.bySubject, subject)
	} else {
		w.bySubject[subject] = list[1:]
	}
	return list[0], true
}
