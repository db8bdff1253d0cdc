package kafkawire

import (
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	publishLabel = "publish"
	pullLabel    = "pull"
	deliverLabel = "deliver"
	ackLabel     = "ack"
	// apiPrefix begins the label of a request that only sets things up.
	apiPrefix = "api "
)

// labelOf returns the label of a request. It returns "" for housekeeping requests without a lasting effect, such
// as heartbeats and metadata requests.
func labelOf(q request, r kmsg.Request) string {
	switch q.api {
	case kmsg.Produce:
		return publishLabel
	case kmsg.Fetch:
		return pullLabel
	case kmsg.OffsetCommit:
		return ackLabel
	case kmsg.TxnOffsetCommit:
		return "txn ack"
	case kmsg.EndTxn:
		switch end, ok := r.(*kmsg.EndTxnRequest); {
		case !ok:
			return "txn end"
		case end.Commit:
			return "txn commit"
		}
		return "txn abort"
	case kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat:
		return memberLabel(r)
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.Metadata, kmsg.FindCoordinator,
		kmsg.Heartbeat, kmsg.OffsetForLeaderEpoch, kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry:
		return ""
	}
	if q.api.Request() == nil {
		return apiPrefix + "other"
	}
	return apiPrefix + splitCamelCase(q.api.Name())
}

// memberLabel returns the label of a heartbeat that also joins or leaves a group. The member epoch is 0 for a join
// and negative for a leave.
func memberLabel(r kmsg.Request) string {
	var epoch int32 = 1
	switch r := r.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		epoch = r.MemberEpoch
	case *kmsg.ShareGroupHeartbeatRequest:
		epoch = r.MemberEpoch
	case *kmsg.StreamsGroupHeartbeatRequest:
		epoch = r.MemberEpoch
	}
	switch {
	case epoch == 0:
		return apiPrefix + "join group"
	case epoch < 0:
		return apiPrefix + "leave group"
	}
	return ""
}

// splitCamelCase splits a name at its capital letters: SyncGroup becomes "sync group".
func splitCamelCase(name string) string {
	var b strings.Builder
	small := false
	for _, r := range name {
		if small && unicode.IsUpper(r) {
			b.WriteByte(' ')
		}
		small = unicode.IsLower(r)
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
