package kafkawire

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

var _ frame.PollShortener = (*Conversation)(nil)

// ShortenPoll lowers the time for which the broker may hold a fetch. It changes only a request that arrives in one piece, so that
// no byte has to wait.
func (c *Conversation) ShortenPoll(p []byte, longest time.Duration) []byte {
	const fieldLength, firstVersionWithoutReplicaID = 4, 15
	if !c.addressRewriter.isBetweenRequests() || len(p) < minRequestBytes {
		return p
	}
	q := parseRequestHeader(p)
	if size, _ := messageLength(frame.FromClient, p); size != len(p) || q.apiKey != kmsg.Fetch || !q.isKnownVersion() {
		return p
	}
	body, err := q.decodeBody(p)
	if err != nil || int64(body.(*kmsg.FetchRequest).MaxWaitMillis) <= longest.Milliseconds() {
		return p
	}
	at := len(p) - len(skipRequestHeader(p, body))
	if q.version < firstVersionWithoutReplicaID {
		at += fieldLength
	}
	p = slices.Clone(p)
	binary.BigEndian.PutUint32(p[at:], uint32(longest.Milliseconds()))
	return p
}

func (r *addressRewriter) isBetweenRequests() bool {
	return !r.undecodable && r.headerBytesRead == 0 && r.bodyBytesLeft == 0
}
