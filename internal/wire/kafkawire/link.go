package kafkawire

import (
	"encoding/base64"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxTopics bounds the topics whose names are known by their ids. At the bound
// all are forgotten; a client asks for them again every few minutes.
const maxTopics = 1 << 14

// Link is what the connections of one link share: the names of the topics, and the
// group that the client is in. Since Kafka 4 a client asks for a topic's id on one
// connection and names the topic by it on another, and it is in its group on a third.
// It may be used by several goroutines at once. The zero value is ready.
type Link struct {
	mu     sync.Mutex
	topics map[[16]byte]string
	missed []string
	group  string
	groups bool // it is in several
}

// Conversation returns the conversation of a fresh connection of the link, a
// [*Conversation].
func (l *Link) Conversation() frame.Conversation { return l.converse() }

func (l *Link) converse() *Conversation {
	return &Conversation{link: l, offsets: map[place]int64{}, positions: map[place]int64{}}
}

// learn takes the names of topics from what a client is told.
func (l *Link) learn(told *kmsg.MetadataResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range told.Topics {
		if t.Topic == nil || t.TopicID == [16]byte{} {
			continue
		}
		if l.topics == nil || len(l.topics) >= maxTopics {
			l.topics = map[[16]byte]string{}
		}
		l.topics[t.TopicID] = *t.Topic
	}
}

// topic is the name of a topic that a message names, or gives the id of. An id
// that nobody was told the name of is written as Kafka writes it.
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
	l.groups = l.groups || l.group != "" && l.group != group
	l.group = group
}

// consumer is the group that records are delivered to; empty when the client is in
// none that we have seen, or in several, for a fetch does not name it.
func (l *Link) consumer() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.groups {
		return ""
	}
	return l.group
}
