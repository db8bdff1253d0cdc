package kafkawire

import (
	"encoding/base64"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxTopics limits the map from topic ids to names. A full map is cleared; a client asks for the names again every
// few minutes.
const maxTopics = 1 << 14

// Link holds what the connections of one link share: the names of the topics and the client's consumer group.
// Since Kafka 4 a client learns a topic's id on one connection, uses the id on another, and joins its group on a
// third. A Link is safe for concurrent use, and its zero value is ready to use.
type Link struct {
	mu              sync.Mutex
	topics          map[[16]byte]string
	missed          []string
	group           string
	inSeveralGroups bool // the client is in several groups
}

// Conversation returns the conversation of a fresh connection of the link, a
// [*Conversation].
func (l *Link) Conversation() frame.Conversation { return l.newConversation() }

func (l *Link) newConversation() *Conversation {
	return &Conversation{link: l, offsets: map[topicPartition]int64{}, positions: map[topicPartition]int64{}}
}

// recordTopicNames records the topic names in a metadata response.
func (l *Link) recordTopicNames(decoded *kmsg.MetadataResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range decoded.Topics {
		if t.Topic == nil || t.TopicID == [16]byte{} {
			continue
		}
		if l.topics == nil || len(l.topics) >= maxTopics {
			l.topics = map[[16]byte]string{}
		}
		l.topics[t.TopicID] = *t.Topic
	}
}

// topic returns the name of a topic that a message gives by name or by id. An unknown id is formatted as Kafka
// formats it.
func (l *Link) topic(name string, id [16]byte) string {
	if id == [16]byte{} {
		return name
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if known, ok := l.topics[id]; ok {
		return known
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// join notes a group that the client is in.
func (l *Link) join(group string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inSeveralGroups = l.inSeveralGroups || l.group != "" && l.group != group
	l.group = group
}

// consumer returns the group that records are delivered to. It returns "" if the client is in no known group or in
// several, because a fetch does not name its group.
func (l *Link) consumer() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inSeveralGroups {
		return ""
	}
	return l.group
}
