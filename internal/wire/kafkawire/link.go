package kafkawire

import (
	"encoding/base64"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxTopics is the maximum size of the map from topic ids to names. Clearing a full map is safe, because a client
// asks for the names again every few minutes.
const maxTopics = 1 << 14

// Link holds the state that all Kafka connections of one client share: the topic names and the consumer group. In
// Kafka 4 and later, a client learns a topic's id on one connection and uses it on another. It joins its group on
// a third connection. A Link is safe for concurrent use, and its zero value is ready to use.
type Link struct {
	mu                sync.Mutex
	topicNamesByID    map[[16]byte]string
	missingTopicNames []string
	consumerGroup     string
	inSeveralGroups   bool // the client is in several groups
}

// Conversation returns a [*Conversation] that decodes a new connection of this client.
func (l *Link) Conversation() frame.Conversation { return l.newConversation() }

func (l *Link) newConversation() *Conversation {
	return &Conversation{link: l, committedOffsets: map[topicPartition]int64{}, lastFetchOffsets: map[topicPartition]int64{}}
}

// recordTopicNames records the topic names in a metadata response.
func (l *Link) recordTopicNames(decoded *kmsg.MetadataResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range decoded.Topics {
		if t.Topic == nil || t.TopicID == [16]byte{} {
			continue
		}
		if l.topicNamesByID == nil || len(l.topicNamesByID) >= maxTopics {
			l.topicNamesByID = map[[16]byte]string{}
		}
		l.topicNamesByID[t.TopicID] = *t.Topic
	}
}

// topicName returns the name of a topic, given either its name or its id. If the id is unknown, the result is the id
// in base64, as Kafka prints it.
func (l *Link) topicName(name string, id [16]byte) string {
	if id == [16]byte{} {
		return name
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if known, ok := l.topicNamesByID[id]; ok {
		return known
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// recordGroupMembership records that the client is a member of a consumer group.
func (l *Link) recordGroupMembership(group string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inSeveralGroups = l.inSeveralGroups || l.consumerGroup != "" && l.consumerGroup != group
	l.consumerGroup = group
}

// soleConsumerGroup returns the client's consumer group. A fetch request does not name its group, so the result is ""
// unless the client is in exactly one known group.
func (l *Link) soleConsumerGroup() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inSeveralGroups {
		return ""
	}
	return l.consumerGroup
}
