package httpbroker

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// CallConsumerWith implements [broker.ConsumerCaller].
func (s *Stream) CallConsumerWith(call broker.ConsumerCall) { s.consumer.Store(&call) }

// askConsumer returns the consumer's answer to a request, or 502 if it gives none, as a gateway does. A target without a
// consumer gets 2xx. The call outlasts a sender that hangs up, because the consumer may still accept the event.
func (s *Stream) askConsumer(r *http.Request, body []byte, event *broker.Message) broker.Answer {
	call := s.consumer.Load()
	if call == nil && event != nil {
		return s.eventAnswer
	} else if call == nil {
		return ownAnswer(http.StatusOK)
	}
	answer, err := (*call)(context.WithoutCancel(r.Context()), r, body, event)
	if err != nil {
		return ownAnswer(http.StatusBadGateway)
	}
	return answer
}

// ownAnswer has an empty JSON object as its body, because some senders parse every answer.
func ownAnswer(status int) broker.Answer {
	return broker.Answer{Status: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte("{}")}
}

func eventAnswerOf(l broker.Layout) broker.Answer {
	answer := ownAnswer(cmp.Or(l.AnswerStatus, http.StatusOK))
	if l.AnswerBody != "" {
		answer.Body = []byte(l.AnswerBody)
	}
	if !json.Valid(answer.Body) {
		answer.Header.Set("Content-Type", http.DetectContentType(answer.Body))
	}
	return answer
}

func writeAnswer(w http.ResponseWriter, answer broker.Answer) {
	maps.Copy(w.Header(), answer.Header)
	w.WriteHeader(answer.Status)
	_, _ = w.Write(answer.Body) // the sender may have hung up
}
