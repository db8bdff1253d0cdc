package httpbroker

import (
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/httpwire"
)

// maxBodyBytes limits one request, because the log is kept in memory. A longer request gets the status 413.
const maxBodyBytes = 32 << 20

// serve answers one request. It reads the whole body first: a request that breaks off is no delivery, and a client
// may miss an answer that comes while it is still writing.
func (s *Stream) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
		writeAnswer(w, ownAnswer(http.StatusRequestEntityTooLarge))
		return
	} else if err != nil {
		panic(http.ErrAbortHandler) // this closes the connection without an answer
	}
	if !httpwire.IsPublish(r, s.paths) {
		writeAnswer(w, s.askConsumer(r, body, nil))
		return
	}
	refusal, err := brokers.Of(brokers.HTTP).Refusal(faults.Refusal(r.Header.Get(httpwire.RefusalHeader)))
	if isRefused := err == nil && !refusal.IsStored; isRefused {
		refuse(w, refusal)
		return
	}
	r.Header.Del(httpwire.RefusalHeader)
	s.accept(w, r, body, refusal.AnswerDelay)
}

// accept adds a request to the log unless the consumer refuses it, and answers it after the delay. The request counts even
// if its sender has hung up.
func (s *Stream) accept(w http.ResponseWriter, r *http.Request, body []byte, delay time.Duration) {
	event := broker.Message{Topic: httpwire.PathOf(r), Key: r.URL.RawQuery, Header: r.Header, Data: body}
	answer := s.askConsumer(r, body, &event)
	if answer.Status/100 == 2 {
		s.Append(event)
	}
	if delay > 0 && wait.Sleep(r.Context(), delay) != nil {
		panic(http.ErrAbortHandler)
	}
	writeAnswer(w, answer)
}

func refuse(w http.ResponseWriter, refusal brokers.Refusal) {
	if refusal.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(refusal.RetryAfter.Seconds())))
	}
	status, _ := strconv.Atoi(string(refusal.Name)) // a refusal that stores nothing has the name of its status
	writeAnswer(w, ownAnswer(status))
}
