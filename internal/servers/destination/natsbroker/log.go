package natsbroker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// These are the headers and status codes of a reply to a JetStream direct get request. See ADR-31 of the NATS
// project.
const (
	headerStream       = "Nats-Stream"
	headerSubject      = "Nats-Subject"
	headerSequence     = "Nats-Sequence"
	headerTimestamp    = "Nats-Time-Stamp"
	headerNumPending   = "Nats-Num-Pending"
	headerLastSequence = "Nats-Last-Sequence"
	headerStatus       = "Status"
	statusEndOfBatch   = "204"
	statusNoMessages   = "404"
)

const (
	// readBatchSize is the number of messages that one request asks for.
	readBatchSize = 1000
	// readLogTimeout is the timeout for reading the log. An earlier deadline of the context takes precedence.
	readLogTimeout = 30 * time.Second
)

// Log implements [broker.Stream].
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	log, err := s.readLog(ctx, max(from, 1))
	if err != nil {
		return broker.Log{}, fmt.Errorf("read the log of the stream %s: %w", s.name, err)
	}
	return log, nil
}

func (s *Stream) readLog(ctx context.Context, from uint64) (broker.Log, error) {
	conn, js, _ := s.broker.currentConnections()
	if js == nil {
		return broker.Log{}, errors.New("the stack is closed")
	}
	ctx, cancel := context.WithTimeout(ctx, readLogTimeout)
	defer cancel()
	stream, err := js.Stream(ctx, s.name) // this call fetches the current state
	if s.meansStreamNotCreatedYet(err) {
		return broker.Log{}, nil
	}
	if err != nil {
		return broker.Log{}, err
	}
	config := stream.CachedInfo().Config
	if config.Retention != jetstream.LimitsPolicy {
		return broker.Log{}, fmt.Errorf("the stream deletes acknowledged messages (retention %s), so the harness cannot see what was published: give the trial's stream the retention limits", config.Retention)
	}
	state := stream.CachedInfo().State
	log := broker.Log{LastSequence: state.LastSeq}
	for next := from; next <= state.LastSeq && state.Msgs > 0; {
		batch, err := s.readBatch(ctx, conn, next, state.LastSeq, config.AllowDirect)
		if err != nil {
			return broker.Log{}, err
		}
		if len(batch) == 0 {
			break
		}
		if batch[0].Sequence < next {
			return broker.Log{}, fmt.Errorf("the broker answers with sequence %d when asked from %d on", batch[0].Sequence, next)
		}
		log.Messages = append(log.Messages, batch...)
		next = batch[len(batch)-1].Sequence + 1
	}
	log.MissingSequences = missingSequences(log.Messages, from, state.LastSeq)
	return log, nil
}

// missingSequences returns the sequence numbers in the range [first, last] that none of the given messages has.
func missingSequences(messages []broker.Message, first, last uint64) []uint64 {
	var missing []uint64
	for _, m := range messages {
		for ; first < m.Sequence; first++ {
			missing = append(missing, first)
		}
		first = m.Sequence + 1
	}
	for ; first <= last; first++ {
		missing = append(missing, first)
	}
	return missing
}

// readBatch reads the next batch of messages with sequence numbers in the range [from, last]. An empty result
// means that this range has no more messages.
func (s *Stream) readBatch(ctx context.Context, conn *nats.Conn, from, last uint64, direct bool) ([]broker.Message, error) {
	if !direct || !supportsBatchGet(s.broker.ServerVersion) {
		return readNextMessage(ctx, conn, s.name, from, last)
	}
	inbox := conn.NewRespInbox()
	answers, err := conn.SubscribeSync(inbox)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answers.Unsubscribe() }()
	request := fmt.Appendf(nil, `{"batch":%d,"seq":%d}`, min(readBatchSize, last-from+1), from)
	if err := conn.PublishRequest("$JS.API.DIRECT.GET."+s.name, inbox, request); err != nil {
		return nil, err
	}
	var batch []broker.Message
	for {
		answer, err := answers.NextMsgWithContext(ctx)
		if err != nil {
			return nil, err
		}
		if status := answer.Header.Get(headerStatus); status != "" && answer.Header.Get(headerSequence) == "" {
			if status == statusEndOfBatch || status == statusNoMessages {
				return batch, nil
			}
			return nil, fmt.Errorf("the broker answers %s %s", status, answer.Header.Get("Description"))
		}
		m, err := parseDirectGetReply(answer)
		if err != nil {
			return nil, err
		}
		// The request limits the number of messages, not their sequence numbers. So if some sequence numbers are
		// missing, the batch can include messages beyond the requested range.
		if m.Sequence <= last {
			batch = append(batch, m)
		}
	}
}

// supportsBatchGet reports whether a server can return several messages for one direct get request. NATS 2.11
// added this feature.
func supportsBatchGet(version string) bool { return versionAtLeast(version, 11) }

// versionAtLeast reports whether a server's version is 2.minMinor or later.
func versionAtLeast(version string, minMinor int) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	return err == nil && (major > 2 || major == 2 && minor >= minMinor)
}

// errorCodeNoMessage is JetStream's error code for a sequence that the stream does not hold.
const errorCodeNoMessage = 10037

// readNextMessage reads one message with the STREAM.MSG.GET request, which older servers support too.
func readNextMessage(ctx context.Context, conn *nats.Conn, name string, from, last uint64) ([]broker.Message, error) {
	for seq := from; seq <= last; seq++ {
		answer, err := conn.RequestWithContext(ctx, "$JS.API.STREAM.MSG.GET."+name, fmt.Appendf(nil, `{"seq":%d}`, seq))
		if err != nil {
			return nil, err
		}
		m, found, err := parseGetReply(answer.Data)
		if err != nil {
			return nil, err
		}
		if found {
			return []broker.Message{m}, nil
		}
	}
	return nil, nil
}

// parseGetReply extracts the stored message from the reply to a STREAM.MSG.GET request.
func parseGetReply(data []byte) (m broker.Message, found bool, err error) {
	var got struct {
		Message *struct {
			Subject string    `json:"subject"`
			Seq     uint64    `json:"seq"`
			Headers []byte    `json:"hdrs"`
			Data    []byte    `json:"data"`
			Time    time.Time `json:"time"`
		} `json:"message"`
		Error *struct {
			Code        int    `json:"err_code"`
			Description string `json:"description"`
		} `json:"error"`
	}
	if err := json.Unmarshal(data, &got); err != nil {
		return m, false, fmt.Errorf("read the broker's answer: %w", err)
	}
	switch {
	case got.Error != nil && got.Error.Code == errorCodeNoMessage:
		return m, false, nil
	case got.Error != nil:
		return m, false, fmt.Errorf("the broker answers: %s", got.Error.Description)
	case got.Message == nil:
		return m, false, errors.New("the broker's answer holds no message")
	}
	m = broker.Message{Sequence: got.Message.Seq, Topic: got.Message.Subject, Key: got.Message.Subject, Data: got.Message.Data, StoredAt: got.Message.Time, Header: nats.Header{}}
	if len(got.Message.Headers) > 0 {
		if m.Header, err = nats.DecodeHeadersMsg(got.Message.Headers); err != nil {
			return m, false, fmt.Errorf("read the headers of message %d: %w", m.Sequence, err)
		}
	}
	return m, true, nil
}

// parseDirectGetReply extracts the stored message from the reply to a direct get. The server appends its own
// headers after the message's.
func parseDirectGetReply(answer *nats.Msg) (broker.Message, error) {
	last := func(name string) string {
		values := answer.Header[name]
		if len(values) == 0 {
			return ""
		}
		return values[len(values)-1]
	}
	m := broker.Message{Topic: last(headerSubject), Key: last(headerSubject), Data: answer.Data, Header: nats.Header{}}
	var err error
	if m.Sequence, err = strconv.ParseUint(last(headerSequence), 10, 64); err != nil {
		return m, fmt.Errorf("the broker's answer has no sequence: %w", err)
	}
	if m.StoredAt, err = time.Parse(time.RFC3339Nano, last(headerTimestamp)); err != nil {
		return m, fmt.Errorf("the broker's answer has no time: %w", err)
	}
	for name, values := range answer.Header {
		switch name {
		case headerStream, headerSubject, headerSequence, headerTimestamp, headerNumPending, headerLastSequence:
			if values = slices.Clone(values[:len(values)-1]); len(values) == 0 {
				continue
			}
		}
		m.Header[name] = values
	}
	return m, nil
}
