package kafkawire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Kafka stores or refuses the batch of a partition as a whole. So the codec takes the batch of a refused record out
// of the produce request, and adds its error to the response. The broker then answers in its usual order, even if no
// batch is left. It never sees the batch's sequence numbers, and so treats the producer's later batches and its
// retry as it would after an error of its own.

var _ frame.Refuser = (*Conversation)(nil)

// maxErrorCode is above every error code that Kafka has.
const maxErrorCode = 255

// batchRefusal is the error for the batch of one partition.
type batchRefusal struct {
	with     faults.Refusal
	code     int16
	isStored bool    // the broker gets the batch, and only its answer changes
	records  []int32 // the positions in the batch of the records that the error is about
}

// errorCodeOf returns the code of the error with the given name.
func errorCodeOf(name faults.Refusal) (int16, error) {
	if name == "NOT_LEADER_OR_FOLLOWER" { // package kerr has the name from before Kafka 2.6
		return kerr.NotLeaderForPartition.Code, nil
	}
	for code := int16(-1); code <= maxErrorCode; code++ {
		if known := kerr.TypedErrorForCode(code); known != nil && known.Message == string(name) {
			return known.Code, nil
		}
	}
	return 0, fmt.Errorf("kafka: no error code has the name %s", name)
}

// Refuse makes the batch fail that holds a record of the latest produce request.
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	with, kafka := faults.Refusal(r.With), brokers.Of(brokers.Kafka)
	if err := kafka.CheckRefusable(with, request.Answers); err != nil {
		return err
	}
	code, err := errorCodeOf(with)
	if err != nil {
		return err
	}
	known, _ := kafka.Refusal(with) // CheckRefusable has found the name
	p := &c.pendingRequests[len(c.pendingRequests)-1]
	refusal, position := &p.refusalOfAllBatches, int(request.Exchange-p.exchangeID)
	for i := range p.partitions {
		if position < p.partitions[i].recordCount {
			refusal = &p.partitions[i].refusal
			break
		}
		position -= p.partitions[i].recordCount
	}
	// Of two errors for one batch, the one that keeps the batch from the broker counts.
	if *refusal == nil || (*refusal).isStored && !known.IsStored {
		*refusal = &batchRefusal{with: with, code: code, isStored: known.IsStored}
	}
	if (*refusal).with == with {
		(*refusal).records = append((*refusal).records, int32(position))
	}
	c.isLatestRequestRefused = true
	return nil
}

// Edit takes the refused batches out of a produce request, and puts their errors into its response.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromServer {
		return c.addErrorsToResponse(f)
	}
	if !c.isLatestRequestRefused {
		return f
	}
	c.isLatestRequestRefused = false
	return c.pendingRequests[len(c.pendingRequests)-1].removeRefusedBatches(f)
}

func (p *pendingRequest) removeRefusedBatches(f []byte) []byte {
	body, err := p.decodeBody(f)
	if err != nil {
		return f // the broker cannot read the request either
	}
	r, index := body.(*kmsg.ProduceRequest), 0
	for i := range r.Topics {
		t := &r.Topics[i]
		var kept []kmsg.ProduceRequestTopicPartition
		for _, partition := range t.Partitions {
			refusal := p.refusalOfAllBatches
			if index < len(p.partitions) {
				refusal = p.partitions[index].refusal
			}
			index++
			if refusal != nil {
				p.refusedBatches = append(p.refusedBatches, partitionBatch{topicPartition: topicPartition{t.Topic, t.TopicID, partition.Partition}, refusal: refusal})
			}
			if refusal == nil || refusal.isStored {
				kept = append(kept, partition)
			}
		}
		t.Partitions = kept
	}
	r.Topics = slices.DeleteFunc(r.Topics, func(t kmsg.ProduceRequestTopic) bool { return len(t.Partitions) == 0 })
	return replaceBody(f, len(f)-len(skipRequestHeader(f, r)), r)
}

func (c *Conversation) addErrorsToResponse(f []byte) []byte {
	at, found := c.pendingRequests.find(int32(binary.BigEndian.Uint32(f[sizeFieldLength:])))
	if !found || len(c.pendingRequests[at].refusedBatches) == 0 {
		return f
	}
	p := &c.pendingRequests[at]
	response, head, err := p.decodeResponse(f)
	if err != nil {
		return f
	}
	for _, batch := range p.refusedBatches {
		// An error of the broker's own stays, because it may say that the batch is not stored.
		if answer := findOrAddAnswer(response.(*kmsg.ProduceResponse), batch.topicPartition); answer.ErrorCode == 0 {
			*answer = batch.refusal.answer(batch.partition)
		}
	}
	return replaceBody(f, head, response)
}

func findOrAddAnswer(r *kmsg.ProduceResponse, to topicPartition) *kmsg.ProduceResponseTopicPartition {
	i := slices.IndexFunc(r.Topics, func(t kmsg.ProduceResponseTopic) bool { return t.Topic == to.topic && t.TopicID == to.topicID })
	if i < 0 {
		i, r.Topics = len(r.Topics), append(r.Topics, kmsg.ProduceResponseTopic{Topic: to.topic, TopicID: to.topicID})
	}
	t := &r.Topics[i]
	j := slices.IndexFunc(t.Partitions, func(p kmsg.ProduceResponseTopicPartition) bool { return p.Partition == to.partition })
	if j < 0 {
		j, t.Partitions = len(t.Partitions), append(t.Partitions, kmsg.ProduceResponseTopicPartition{})
	}
	return &t.Partitions[j]
}

func (r *batchRefusal) answer(partition int32) kmsg.ProduceResponseTopicPartition {
	a := kmsg.NewProduceResponseTopicPartition()
	a.Partition, a.ErrorCode, a.BaseOffset = partition, r.code, -1
	if r.code == kerr.InvalidRecord.Code { // the only error that names its records (KIP-467)
		for _, position := range r.records {
			a.ErrorRecords = append(a.ErrorRecords, kmsg.ProduceResponseTopicPartitionErrorRecord{RelativeOffset: position, ErrorMessage: new("The record is invalid")})
		}
	}
	return a
}
