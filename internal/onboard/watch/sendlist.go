package watch

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// This file sends a list of requests once, and keeps those that work as the value of requests.send.

// SentList is what has become of a list.
type SentList struct {
	// Requests have worked, and LeftOut has a sentence for each other request.
	Requests []manifest.Request
	LeftOut  []string
	// HasRows means that one of them has committed something. Redirect describes the last answer that was one.
	HasRows  bool
	Redirect string
}

// maxTriedFields limits the requests that are sent to find new values, because stock or credit may run out.
const maxTriedFields = 8

// listSender holds the state of one call of [Watcher.SendList].
type listSender struct {
	*Watcher
	sender   Sender
	accepted []exchange
	// hasRows says for each accepted request whether it has committed something.
	hasRows []bool
	// sampleCount is the last argument of [request.WithSamples].
	sampleCount int
}

// Sender calls send, which returns the request with what it accepts as an answer.
type Sender func(r manifest.Request, send func() manifest.Request)

// SendList sends each request through the sender. It returns the first refusal if the service has committed nothing, or lacks a table.
func (w *Watcher) SendList(ctx context.Context, sender Sender) error {
	w.OnProgress(fmt.Sprintf("sending the requests (%d)", len(w.List)))
	s, sent := &listSender{Watcher: w, sender: sender, sampleCount: 1}, &w.Found.Sent
	var firstRefusal error
	for _, r := range w.List {
		refusal, err := s.sendNext(ctx, r)
		if err != nil {
			return err
		}
		if refusal != nil {
			firstRefusal, sent.LeftOut = cmp.Or[error](firstRefusal, refusal), append(sent.LeftOut, r.Name()+": "+describeRefusal(refusal)+".")
		}
	}
	sent.Requests, sent.HasRows = withoutUnusedRules(s.accepted), slices.Contains(s.hasRows, true)
	lacksTable := false
	w.traffic.withLock(func() { lacksTable = w.traffic.missingTableError != "" })
	if lacksTable || !sent.HasRows {
		return firstRefusal
	}
	return nil
}

// describeRefusal returns what the app did, and the fix if there is one.
func describeRefusal(e *target.TargetError) string {
	text := e.What
	if e.Instance != "" {
		text = "the service " + text
	}
	return strings.TrimSuffix(text+"; "+e.Mend, "; ")
}

// sendNext returns the refusal of the request as it stands in the list, if nothing has made it work.
func (s *listSender) sendNext(ctx context.Context, r manifest.Request) (refusal *target.TargetError, err error) {
	r = request.WithSamples(r, 1)
	s.bindVersions(r)
	if unbound := s.bindVariables(&r, s.accepted); unbound != nil {
		return unbound, nil
	}
	if refusal, err = s.sendOne(ctx, r); refusal == nil || err != nil {
		return nil, err
	}
	mayNeedNewValues := s.mayHaveMetOldRow()
	hasWorked := false
	for _, state := range []manifest.EventState{"", manifest.Undelivered, manifest.Unpublished} {
		if !hasWorked && err == nil {
			hasWorked, err = s.sendForNewSubject(ctx, r, state)
		}
	}
	if !hasWorked && err == nil && mayNeedNewValues {
		hasWorked, err = s.sendWithNewValues(ctx, r)
	}
	if hasWorked {
		refusal = nil
	}
	return refusal, err
}

// mayHaveMetOldRow reports whether the last request may have failed because the dump has its row. Services answer that with
// all kinds of status, so only those are ruled out that are about the login or the route.
func (s *listSender) mayHaveMetOldRow() bool {
	others := []int{0, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusUnsupportedMediaType, http.StatusTooManyRequests}
	return !slices.Contains(others, s.lastReply.Status) && s.mayHaveOldRows()
}

func (s *listSender) sendOne(ctx context.Context, r manifest.Request) (*target.TargetError, error) {
	begin, plain := s.Live.Elapsed(), request.WithSaved(r, valuesOf(slices.Concat(s.setupExchanges, s.accepted)))
	plain.Save, plain.ID = nil, ""
	var a target.Answer
	var err error
	s.sender(plain, func() manifest.Request {
		a, err = s.send(ctx, plain)
		a = acceptRedirect(&r, a)
		r.Success = cmp.Or(r.Success, request.SuccessRule(a.Response.Body)) // many services answer 200 after an error too
		return r
	})
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	if a.Response.Status/100 == 3 {
		s.Found.Sent.Redirect = a.Status
	}
	if a.Outcome != properties.OK {
		a.TargetError.What = strings.ReplaceAll(a.TargetError.What, plain.Name(), r.Name()) // the values may be secrets
		return a.TargetError, nil
	}
	changes, err := s.ChangesSince(ctx, begin)
	s.accepted = append(s.accepted, exchange{&r, request.Answer{Request: r.Name(), Message: messageOf(a)}})
	s.hasRows = append(s.hasRows, len(changes) > 0 || a.Response.Status == http.StatusAccepted)
	return nil, cmp.Or(err, wait.Sleep(ctx, PollInterval)) // a run also lets the workers go on between two requests
}

// send sends a request that uses no saved value. An answer that is not ok has a TargetError.
func (w *Watcher) send(ctx context.Context, r manifest.Request) (target.Answer, error) {
	if err := w.Live.Instances.UsePlace([]manifest.Request{r}); err != nil {
		return target.Answer{}, err
	}
	a := w.Live.Place(ctx, scenario.Order{Order: "o1", Customer: "c1"})
	w.lastReply = Reply{Status: a.Response.Status}
	if a.Outcome != properties.OK && a.TargetError == nil {
		a.TargetError = w.app().NewError(target.StageOrder, "refused a request: "+a.Reason, "")
	}
	return a, cmp.Or(ctx.Err(), w.Live.Err())
}

func messageOf(a target.Answer) manifest.Message {
	return manifest.Message{Header: a.Response.Header, Body: a.Response.Body}
}

// sendWithNewValues changes as few fields as it takes. An idempotency key is always new.
func (s *listSender) sendWithNewValues(ctx context.Context, r manifest.Request) (hasWorked bool, _ error) {
	keys := lists.Keep(request.Fields(r), func(f request.Field) bool { return f.IsIdempotencyKey })
	others := lists.Keep(request.Fields(r), func(f request.Field) bool { return !f.IsIdempotencyKey })
	for _, fresh := range combinations(others[:min(len(others), maxTriedFields)]) {
		s.sampleCount++
		if refusal, err := s.sendOne(ctx, request.WithSamples(request.WithFresh(r, slices.Concat(keys, fresh)...), s.sampleCount)); refusal == nil || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// combinations lists the sets of fields that get new values: none, each one, each pair, and then ever more of the likeliest.
func combinations(fields []request.Field) [][]request.Field {
	sets := [][]request.Field{nil}
	for _, f := range fields {
		sets = append(sets, []request.Field{f})
	}
	for i, f := range fields {
		for _, other := range fields[i+1:] {
			sets = append(sets, []request.Field{f, other})
		}
	}
	for n := 3; n <= len(fields); n++ {
		sets = append(sets, fields[:n])
	}
	return sets
}

// sendForNewSubject serves a request that another has ruled out, or that works only while the events of its subject are in a state.
func (s *listSender) sendForNewSubject(ctx context.Context, r manifest.Request, while manifest.EventState) (hasWorked bool, err error) {
	at := s.creationFor(r)
	if isUntouched := at == len(s.accepted)-1; at < 0 || isUntouched && while == "" {
		return false, nil
	}
	creation := *s.accepted[at].request
	defer s.Live.HoldEvents(while)()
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
		s.accepted, s.hasRows = s.accepted[:count], s.hasRows[:count]
	}
	return refusal == nil, err
}

// creationFor returns the index of the last write that supplies a value of the path or the body, or -1.
func (s *listSender) creationFor(r manifest.Request) int {
	names := slices.DeleteFunc(manifest.SavedNamesIn(r.HTTP+r.Body), request.IsVersionName)
	for i, earlier := range slices.Backward(s.accepted) {
		if s.hasRows[i] && slices.ContainsFunc(names, func(name string) bool { return earlier.request.Save[name] != "" }) {
			return i
		}
	}
	return -1
}

// bindVersions lets a variable for a version mean that of the latest answer, unless the list has its own rule for it.
func (s *listSender) bindVersions(r manifest.Request) {
	for _, name := range lists.Keep(request.SavedNames(r), request.IsVersionName) {
		if !slices.ContainsFunc(s.List, func(other manifest.Request) bool { return other.Save[name] != "" }) {
			renewVersions(s.accepted)
		}
	}
}
