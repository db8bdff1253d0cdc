package kafkawire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxMissed bounds the topics that a client is known to miss.
const maxMissed = 64

// onlyLooks reports whether a request asks for topics without having them made, as a consumer does. Before
// version 4 the broker always made them.
func onlyLooks(r kmsg.Request) bool {
	m, ok := r.(*kmsg.MetadataRequest)
	return ok && m.Version >= 4 && !m.AllowAutoTopicCreation
}

// miss notes the topics that a client looked for in vain. librdkafka tells its group nothing of a subscription
// to such a topic, and looks again after five minutes: this is the only sign that it will read it.
func (l *Link) miss(told *kmsg.MetadataResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range told.Topics {
		if t.Topic != nil && t.ErrorCode == kerr.UnknownTopicOrPartition.Code && len(l.missed) < maxMissed && !slices.Contains(l.missed, *t.Topic) {
			l.missed = append(l.missed, *t.Topic)
		}
	}
}

// made takes back what miss has noted of the topics that a request makes: the client only looked whether it has to.
func (l *Link) made(r kmsg.Request) {
	create, ok := r.(*kmsg.CreateTopicsRequest)
	if !ok {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range create.Topics {
		l.missed = slices.DeleteFunc(l.missed, func(topic string) bool { return topic == t.Topic })
	}
}

func (l *Link) misses() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.missed)
}
