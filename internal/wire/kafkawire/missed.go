package kafkawire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxMissingTopics limits how many missing topics a link remembers.
const maxMissingTopics = 64

// createsNoTopics reports whether a metadata request asks for topics without creating them, as a consumer does.
// Before version 4 of this request, the broker always created missing topics.
func createsNoTopics(r kmsg.Request) bool {
	m, ok := r.(*kmsg.MetadataRequest)
	return ok && m.Version >= 4 && !m.AllowAutoTopicCreation
}

// recordMissingTopics records the topics that a client asked for and that did not exist. The client library
// librdkafka does not tell its consumer group that it subscribes to a missing topic. The library just asks for the
// topic again five minutes later. So the metadata request is the only sign that the client will read the topic.
func (l *Link) recordMissingTopics(decoded *kmsg.MetadataResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range decoded.Topics {
		if t.Topic != nil && t.ErrorCode == kerr.UnknownTopicOrPartition.Code && len(l.missingTopicNames) < maxMissingTopics && !slices.Contains(l.missingTopicNames, *t.Topic) {
			l.missingTopicNames = append(l.missingTopicNames, *t.Topic)
		}
	}
}

// recordCreatedTopics removes the topics that a request creates from the list of missing topics. The client had
// asked for those topics only to check whether it had to create them.
func (l *Link) recordCreatedTopics(r kmsg.Request) {
	create, ok := r.(*kmsg.CreateTopicsRequest)
	if !ok {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range create.Topics {
		l.missingTopicNames = slices.DeleteFunc(l.missingTopicNames, func(topic string) bool { return topic == t.Topic })
	}
}

func (l *Link) missingTopics() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.missingTopicNames)
}
