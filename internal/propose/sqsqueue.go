package propose

import (
	"fmt"
	"strings"
)

const (
	fifoSuffix = ".fifo"
	// madeUpFIFO is the name of a queue for a service that can be told any.
	madeUpFIFO = "orders" + fifoSuffix
)

var (
	goodQueue = lazily(`^[A-Za-z0-9_*-]*[A-Za-z0-9][A-Za-z0-9_*-]*(?:\.fifo)?$`)
	// ofFIFO are the parts of a message that a FIFO queue wants.
	ofFIFO         = lazily(`\b[mM]essage(?:GroupId|DeduplicationId)\b`)
	deduplicatedBy = lazily(`\b[mM]essageDeduplicationId\b`)
)

func sqsQueues() topicKind {
	return topicKind{
		name: "queue", good: goodQueue, longest: 80,
		named: queuesOf,
		otherwise: "the queue that it sends to. Without a name here only those that it makes itself are there: have it read its queue's name or URL from a variable, " +
			"or name it: topics: [orders]",
	}
}

// queuesOf are the names of the queues that a call can send to. Where the URL is no text, it was
// asked for by the name.
func queuesOf(call publish, files []*source) []meaning {
	list := call.topic.meanings(files, mostSteps)
	for _, s := range files {
		if len(list) > 0 {
			break
		}
		for _, name := range partsIn(s.whole(), queueNamed()) {
			list = append(list, name.meanings(files, mostSteps)...)
		}
	}
	for i := range list {
		list[i].text = queueName(list[i].text)
	}
	return list
}

// queueName is the name of a queue that is given by its URL, or by itself.
func queueName(text string) string { return text[strings.LastIndex(text, "/")+1:] }

// findQueue finds the queues of a service that sends to SQS. A FIFO queue is named in any case:
// the one that the harness makes by itself is a standard one.
func (p *Proposal) findQueue() {
	p.followTopic(sqsQueues())
	if len(p.m.Broker.Topics) > 0 || !p.toldTopic() {
		return
	}
	for _, v := range variablesOf(p.callers) {
		if !strings.Contains(p.valueOf(v), topicName) || p.sample(v) == "" {
			continue
		}
		name := queueName(p.sample(v))
		if strings.HasSuffix(name, fifoSuffix) && sqsQueues().fits(name) {
			p.m.Broker.Topics = []string{name}
			p.found(Topic, fmt.Sprintf("%s, which is told a FIFO queue", v.where))
		}
		return
	}
	if hits := find(p.callers, ofFIFO()); len(hits) > 0 {
		p.m.Broker.Topics = []string{madeUpFIFO}
		p.found(Topic, fmt.Sprintf("%s wants a FIFO queue; its name is made up, and the service is told it", hits[0].where()))
	}
}

// forDeduplication tells of an id that SQS gets and keeps to itself.
func forDeduplication(files []*source) string {
	if hits := find(files, deduplicatedBy()); len(hits) > 0 {
		return fmt.Sprintf("; the deduplication id (%s) is not part of the message: send it as a message attribute as well", hits[0].where())
	}
	return ""
}

// asksByName tells whether a program looks for its queue by a name. One that does not has to be
// told the URL, whatever it calls that.
func asksByName(files []*source) bool {
	return len(find(files, queueNamed()))+len(find(files, typedSQS())) > 0
}
