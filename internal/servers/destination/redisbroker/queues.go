package redisbroker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// structure is the data type of a key.
type structure uint8

const (
	list structure = iota
	set
	sortedSet
	hash
	stream
	channel
)

// stage says what the messages in a key wait for.
type stage uint8

const (
	waiting stage = iota // for a consumer, or for their time
	held                 // for the acknowledgement of a consumer
	dead                 // for a person
	done                 // for nothing
)

// place is a key or a channel that has had messages.
type place struct {
	key, topic string
	database   int
	structure  structure
	stage      stage
}

// handle is a text by which clients refer to a message: the message itself, or its id. The topic is empty for a search in
// all topics.
type handle struct{ topic, text string }

// queues is what the server's writes have shown in one trial.
type queues struct {
	topics           broker.Names
	log              []broker.Message
	sequenceByHandle map[handle]uint64
	placeByKey       map[string]place
	// jobQueues are the topics whose messages are hashes. Every key that begins with such a topic is part of its machinery.
	jobQueues   []string
	deadLetters []broker.DeadLetter
	leases      leases
	// keepers are the keys into which a message was put since its last delivery, and which still have it.
	keepers map[uint64][]string
}

func newQueues(topics broker.Names) *queues {
	if len(topics) == 0 {
		topics = broker.Names{"events", "*"}
	}
	return &queues{topics: topics, sequenceByHandle: map[handle]uint64{}, placeByKey: map[string]place{}, keepers: map[uint64][]string{}}
}

// jobQueueOf returns the one of the job queues to which a key belongs, or "".
func (q *queues) jobQueueOf(key string, jobQueues []string) string {
	i := slices.IndexFunc(jobQueues, func(topic string) bool { return strings.HasPrefix(key, topic+":") })
	if i < 0 || slices.Contains(q.topics, key) {
		return ""
	}
	return jobQueues[i]
}

func (q *queues) topicOf(key string) string {
	return cmp.Or(q.jobQueueOf(key, q.jobQueues), q.placeByKey[key].topic, withoutPriority(key))
}

// find returns the sequence number of the message that a text in a key stands for, or 0.
func (q *queues) find(key, text string) uint64 {
	sequence := q.sequenceByHandle[handle{q.topicOf(key), text}]
	if sequence == 0 && q.isHolding(key) && q.jobQueueOf(key, q.jobQueues) == "" { // a consumer may have one key for all its queues
		sequence = q.sequenceByHandle[handle{text: text}]
	}
	return cmp.Or(sequence, q.findJob(key, text))
}

// findJob is [queues.find] for the id of a job, which may be followed by that of an attempt. A number could be anything.
func (q *queues) findJob(key, text string) uint64 {
	id, _, _ := strings.Cut(text, ":")
	if isNumber(id) {
		return 0
	}
	if topic := q.jobQueueOf(key, q.jobQueues); topic != "" {
		return q.sequenceByHandle[handle{topic, id}]
	}
	for _, topic := range q.jobQueues { // a manifest may name one list as the topic, and the queue's other keys are then beside it
		_, isList := q.placeByKey[topic]
		if sequence := q.sequenceByHandle[handle{topic, id}]; sequence != 0 && isList && commonNamespace(key, topic) != "" {
			return sequence
		}
	}
	return 0
}

// isHolding reports whether a key has the messages that consumers are working on.
func (q *queues) isHolding(key string) bool {
	if p, isKnown := q.placeByKey[key]; isKnown {
		return p.stage == held
	}
	return stageByName(key) == held
}

// record notes the writes of a transaction that the server has run.
func (q *queues) record(database int, commands []rediswire.Command) {
	r := q.readAll(commands)
	q.jobQueues = r.jobQueues
	for _, a := range r.additions {
		switch {
		case a.place.stage == dead:
			q.deadLetters = append(q.deadLetters, broker.DeadLetter{Queue: a.place.key, Message: a.message})
		case a.isEvent:
			q.appendToLog(a)
			q.addPlace(database, a.place)
		case a.place.structure == sortedSet && a.message.BrokerID == "": // the retries of all queues may share a key
			q.addPlace(database, a.place)
		}
	}
	for _, m := range r.moves {
		if q.addPlace(database, m.to); m.to.stage == dead && m.sequence != 0 {
			q.deadLetters = append(q.deadLetters, broker.DeadLetter{Queue: m.to.key, Message: q.log[m.sequence-1], WasMoved: true})
		}
		if m.sequence != 0 && m.to.stage <= held && !slices.Contains(q.keepers[m.sequence], m.to.key) {
			q.keepers[m.sequence] = append(q.keepers[m.sequence], m.to.key)
		}
	}
	for _, d := range r.departures {
		q.keepers[d.sequence] = slices.DeleteFunc(q.keepers[d.sequence], func(key string) bool { return key == d.key })
	}
}

func (q *queues) addPlace(database int, p place) {
	if known, isKnown := q.placeByKey[p.key]; !isKnown || known.structure == channel { // a key may have the name of a channel
		p.database = database
		q.placeByKey[p.key] = p
	}
}

// appendToLog keeps a handle for the first message that has it, so that a delivery and its acknowledgement agree. Only the
// id of a job passes to a new message.
func (q *queues) appendToLog(a addition) {
	a.message.Sequence = uint64(len(q.log)) + 1
	q.log = append(q.log, a.message)
	for _, text := range a.handles {
		for _, h := range []handle{{a.message.Topic, text}, {text: text}} {
			if q.sequenceByHandle[h] == 0 || a.message.BrokerID != "" {
				q.sequenceByHandle[h] = a.message.Sequence
			}
		}
	}
	if a.message.BrokerID != "" { // a queue may add a job again, and only then remove the id of its last attempt
		q.keepers[a.message.Sequence] = []string{a.place.key}
	}
	q.leases.observeMessage(a.message)
}
