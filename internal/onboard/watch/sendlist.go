package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/request"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file sends a list of requests once, and keeps those that work as the value of requests.send.

// sentList is what has become of a list.
type sentList struct {
	accepted []sentRequest
	// LeftOut has a sentence for each other request.
	LeftOut []string
}

// sentRequest is a request that has worked.
type sentRequest struct {
	exchange
	// index is the position in the list for which it was sent.
	index   int
	hasRows bool
}

func (l sentList) Requests() []manifest.Request {
	var requests []*manifest.Request
	for _, s := range l.accepted {
		requests = append(requests, s.request)
	}
	dropUnusedRules(requests)
	return plainRequests(requests)
}

// listSender holds the state of one call of [Watcher.SendList].
type listSender struct {
	*Watcher
	sentList
	answers trackedOrder
	// index is the position in the list, and sampleCount the last argument of [request.WithSamples].
	index, sampleCount int
}

// SendList calls afterEach between the requests. It returns the first refusal if the service has committed nothing, or lacks a table.
func (w *Watcher) SendList(ctx context.Context, afterEach func()) error {
	w.OnProgress(fmt.Sprintf("sending the requests (%d)", len(w.List)))
	s := &listSender{Watcher: w, sampleCount: 1, answers: *w.newOrder()}
	var firstRefusal error
	for i, r := range w.List {
		s.index = i
		refusal, err := s.sendNext(ctx, r)
		if afterEach(); err != nil {
			return err
		}
		if refusal != nil {
			firstRefusal, s.LeftOut = cmp.Or[error](firstRefusal, refusal), append(s.LeftOut, r.Name()+": "+describeRefusal(refusal)+".")
		}
	}
	w.Found.Sent = s.sentList
	lacksTable := false
	w.traffic.withLock(func() { lacksTable = w.traffic.missingTableError != "" })
	if lacksTable || !slices.ContainsFunc(s.accepted, func(r sentRequest) bool { return r.hasRows }) {
		return firstRefusal
	}
	return nil
}

// sendNext returns the refusal of the request as it stands in the list, if nothing has made it work.
func (s *listSender) sendNext(ctx context.Context, r manifest.Request) (refusal *target.TargetError, err error) {
	r = request.WithSamples(r, 1)
	s.bindVersions(r)
	if refusal = s.bindVariables(&r, s.answers.exchanges); refusal != nil {
		return refusal, nil
	}
	if refusal, err = s.sendOne(ctx, r); refusal == nil || err != nil {
		return nil, err
	}
	mayNeedNewValues := s.mayHaveMetOldRow()
	hasWorked, err := s.sendForNewSubject(ctx, r)
	if !hasWorked && err == nil && mayNeedNewValues {
		hasWorked, err = s.sendWithNewValues(ctx, r)
	}
	if hasWorked {
		refusal = nil
	}
	return refusal, err
}

func (s *listSender) sendOne(ctx context.Context, r manifest.Request) (*target.TargetError, error) {
	refusal, err := s.send(ctx, &s.answers, []*manifest.Request{&r})
	if refusal != nil || err != nil {
		return refusal, err
	}
	step := s.answers.Steps[len(s.answers.Steps)-1]
	s.accepted = append(s.accepted, sentRequest{s.answers.exchanges[len(s.accepted)], s.index, step.Answered > step.Start || step.IsAcceptedForLater})
	return nil, wait.Sleep(ctx, PollInterval) // a run also lets the workers go on between two requests
}

// sendWithNewValues changes as few fields as it takes.
func (s *listSender) sendWithNewValues(ctx context.Context, r manifest.Request) (hasWorked bool, _ error) {
	always, fields := splitFields(r)
	for _, fresh := range combinations(fields[:min(len(fields), maxTriedFields)]) {
		s.sampleCount++
		if refusal, err := s.sendOne(ctx, request.WithSamples(request.WithFresh(r, slices.Concat(always, fresh)...), s.sampleCount)); refusal == nil || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// sendForNewSubject repeats the write whose id the request uses, and then the request. A file or a document lists both the payment and
// the cancellation of one order, of which only the first can work.
func (s *listSender) sendForNewSubject(ctx context.Context, r manifest.Request) (hasWorked bool, err error) {
	creation, isFound := s.creationFor(r)
	if !isFound {
		return false, nil
	}
	count, rules := len(s.accepted), creation.Save
	creation.Save = map[string]string{}
	for name, rule := range rules { // the later requests still mean the first one
		other := fmt.Sprintf("%s_%d", name, count+1)
		creation.Save[other], r = rule, request.WithRenamed(r, name, other)
	}
	if hasWorked, err = s.sendWithNewValues(ctx, creation); !hasWorked {
		return false, err
	}
	refusal, err := s.sendOne(ctx, r)
	if refusal != nil {
		s.accepted, s.answers.exchanges = s.accepted[:count], s.answers.exchanges[:count]
	}
	return refusal == nil, err
}

// creationFor returns the last write that supplies a value of the path or the body, if another request has come since.
func (s *listSender) creationFor(r manifest.Request) (_ manifest.Request, isFound bool) {
	names := slices.DeleteFunc(manifest.SavedNamesIn(r.HTTP+r.Body), request.IsVersionName)
	for i, earlier := range slices.Backward(s.accepted) {
		if earlier.hasRows && slices.ContainsFunc(names, func(name string) bool { return earlier.request.Save[name] != "" }) {
			return *earlier.request, i < len(s.accepted)-1
		}
	}
	return manifest.Request{}, false
}

// bindVersions lets a variable for a version mean that of the latest answer, unless the list has its own rule for it.
func (s *listSender) bindVersions(r manifest.Request) {
	for _, name := range lists.Keep(request.SavedNames(r), request.IsVersionName) {
		if !slices.ContainsFunc(s.List, func(other manifest.Request) bool { return other.Save[name] != "" }) {
			renewVersions(s.answers.exchanges)
		}
	}
}
