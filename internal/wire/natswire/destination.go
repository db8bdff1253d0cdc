package natswire

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These are JetStream's codes for the errors that concern a whole stream.
const (
	errStreamNameInUse = 10058
	errStreamNotFound  = 10059
	errOtherStream     = 10060
	errSubjectsOverlap = 10065
)

const (
	createStreamLabel = "api stream.create"
	updateStreamLabel = "api stream.update"
	findStreamLabel   = "api stream.names"
)

var _ frame.Feeder = (*Conversation)(nil)

// requestTarget is the stream and the subjects that a request names.
type requestTarget struct {
	stream   string
	subjects []string
	askedAt  time.Time // set for a request to create the stream
}

func targetOf(label string, m *frame.Message) (t requestTarget) {
	if label == "publish" {
		t.subjects = []string{m.Subject}
		if expected := m.Header["Nats-Expected-Stream"]; len(expected) > 0 {
			t.stream = expected[0]
		}
		return t
	}
	api, isAPI := trimAPIPrefix(m.Subject)
	if !isAPI {
		return t
	}
	if words := strings.Split(api, "."); len(words) > countFixedAPIWords(words) {
		t.stream = words[countFixedAPIWords(words)]
	}
	if label == createStreamLabel {
		t.askedAt = time.Now()
	}
	var body struct {
		Subject  string   `json:"subject"`
		Subjects []string `json:"subjects"`
	}
	if (label == createStreamLabel || label == findStreamLabel) && json.Unmarshal(m.Data, &body) == nil {
		if t.subjects = body.Subjects; body.Subject != "" {
			t.subjects = []string{body.Subject}
		}
	}
	return t
}

// destinationsIn returns what the answer to a request shows about the request's stream and subject.
func destinationsIn(p pendingRequest, a jetStreamReply) (list []frame.Destination) {
	code, hasNoResponders := 0, a.errorText == statusError("503")
	if a.Error != nil {
		code = a.Error.ErrCode
	}
	stream := frame.Destination{Kind: frame.Stream, Name: p.target.stream}
	switch {
	case p.refusedWith != "":
		return nil
	case p.label == createStreamLabel && code == errStreamNameInUse:
		stream.Use = frame.Conflicted
	case p.label == createStreamLabel && (a.errorText == "" || code == errSubjectsOverlap):
		stream.Use, stream.Subjects = frame.Declared, p.target.subjects
		// The server also reports success if the stream existed with the same settings. Only its age tells the two apart.
		if !a.Now.IsZero() && a.Now.Sub(a.Created) <= time.Since(p.target.askedAt) {
			stream.CreatedAt = a.Created
		}
	case code == errStreamNotFound, code == errOtherStream, p.label == "publish" && hasNoResponders:
		stream.Use = frame.Missed
	}
	if stream.Name != "" && stream.Use != "" {
		list = append(list, stream)
	}
	switch {
	case len(p.target.subjects) != 1:
	case p.label == "publish" && hasNoResponders, p.label == findStreamLabel && a.errorText == "" && a.Total == 0:
		list = append(list, frame.Destination{Kind: frame.Subject, Name: p.target.subjects[0], Use: frame.Missed})
	case p.label == "publish" && p.batch == nil && a.errorText == "" && a.Stream == "":
		list = append(list, frame.Destination{Kind: frame.Subject, Name: p.target.subjects[0], Use: frame.Called})
	}
	return list
}

// Feed makes the codec also change the retention "interest". That retention drops a message that has no consumer
// yet, but the built-in consumer stands for consumers that exist before the first message.
func (c *Conversation) Feed(frame.BuiltinConsumer) { c.hasBuiltinConsumer = true }

// keepingMessages returns a request that configures a stream with the retention "limits" in place of one that deletes
// acknowledged messages. The stream is the harness's only record of what was published. It returns nil for any other
// request.
func (c *Conversation) keepingMessages(label string, m *frame.Message) []byte {
	var config map[string]json.RawMessage
	if label != createStreamLabel && label != updateStreamLabel || json.Unmarshal(m.Data, &config) != nil {
		return nil
	}
	if retention := string(config["retention"]); retention != `"workqueue"` && (retention != `"interest"` || !c.hasBuiltinConsumer) {
		return nil
	}
	config["retention"] = json.RawMessage(`"limits"`)
	body, err := json.Marshal(config)
	if err != nil {
		return nil
	}
	return fmt.Appendf(nil, "PUB %s %d\r\n%s\r\n", strings.TrimSpace(m.Subject+" "+m.ReplySubject), len(body), body)
}
