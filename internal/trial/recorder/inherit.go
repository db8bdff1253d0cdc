package recorder

import (
	"maps"

	"github.com/outboxtest/outboxtest/internal/history"
)

// AddInherited continues a history that has only its header with events that an earlier trial has seen. They keep their times, which
// must ascend, and the history's time goes on from the last one. Nothing else may use the recorder yet.
func (r *Recorder) AddInherited(events []history.Event) {
	if len(events) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.StartTime, r.events[0].At = r.Now().Add(-events[len(events)-1].At), 0
	for _, e := range events {
		e.Seq = len(r.events) + 1
		r.events = append(r.events, e)
	}
}

// Inherit takes what an earlier trial's recorder knows about the processes that still run.
func (d *Deliveries) Inherit(from *Deliveries) {
	from.mu.Lock()
	defer from.mu.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.Copy(d.startCountByInstance, from.startCountByInstance)
	maps.Copy(d.lastReceiverByConsumer, from.lastReceiverByConsumer)
	maps.Copy(d.processByGroupMember, from.processByGroupMember)
	for p, offsets := range from.firstOffsetsByPartition {
		d.firstOffsetsByPartition[p] = maps.Clone(offsets)
	}
	r := from.retryTopics
	d.retryTopics = retryTopics{
		publishedTopics: maps.Clone(r.publishedTopics), fetchedTopics: maps.Clone(r.fetchedTopics), missingTopicsByLink: maps.Clone(r.missingTopicsByLink),
	}
}
