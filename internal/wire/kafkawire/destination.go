package kafkawire

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// missedIn returns the topics that a response to a metadata request calls unknown.
func missedIn(r *kmsg.MetadataResponse, use frame.DestinationUse) (list []frame.Destination) {
	for _, t := range r.Topics {
		if t.Topic != nil && t.ErrorCode == kerr.UnknownTopicOrPartition.Code && len(list) < maxMissingTopics {
			list = append(list, frame.Destination{Kind: frame.Topic, Name: *t.Topic, Use: use})
		}
	}
	return list
}

// destinationsOf returns the topics that a request creates, or says that it lists all topics.
func destinationsOf(r kmsg.Request) (list []frame.Destination) {
	if metadata, ok := r.(*kmsg.MetadataRequest); ok && metadata.Topics == nil {
		return []frame.Destination{{Kind: frame.Topic, Name: "*", Use: frame.Listed}}
	}
	if create, ok := r.(*kmsg.CreateTopicsRequest); ok && !create.ValidateOnly {
		for _, t := range create.Topics {
			list = append(list, frame.Destination{Kind: frame.Topic, Name: t.Topic, Use: frame.Declared})
		}
	}
	return list
}
