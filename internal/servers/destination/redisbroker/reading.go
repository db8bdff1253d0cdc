package redisbroker

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// reading collects what the plain commands of one request do with messages. It does not change the queues.
type reading struct {
	queues    *queues
	jobQueues []string // with those that the request has shown
	// commandIndex is the place of the client's current command in its transaction.
	commandIndex int
	// records are the writes of hashes. Such a write becomes a job when its id is put into a queue.
	records []rediswire.Command

	additions  []addition
	moves      []move
	removals   []removal
	departures []departure
	sources    []rediswire.Source
}

// addition is a new message.
type addition struct {
	message broker.Message
	handles []string
	place   place
	// isEvent means that the message belongs into the log.
	isEvent      bool
	commandIndex int
}

// move puts a message of the log into another key. The sequence is 0 if the command does not say which.
type move struct {
	sequence uint64
	to       place
}

// removal takes a message from the consumer that holds it.
type removal struct {
	sequence     uint64
	group        string
	commandIndex int
}

// departure takes a message out of any key.
type departure struct {
	sequence uint64
	key      string
}

func (q *queues) newReading() *reading {
	return &reading{queues: q, jobQueues: slices.Clip(q.jobQueues)}
}

func (q *queues) readAll(commands []rediswire.Command) *reading {
	r := q.newReading()
	for _, c := range commands {
		r.read(c)
	}
	return r
}

func (r *reading) read(c rediswire.Command) {
	switch key := c.Arg(1); c.Name() {
	case "lpush", "rpush", "lpushx", "rpushx":
		r.put(list, key, c.From(2))
	case "linsert":
		r.put(list, key, c.From(4))
	case "zadd":
		r.put(sortedSet, key, membersOf(c))
	case "sadd":
		r.putIntoSet(key, c.From(2))
	case "publish", "spublish":
		r.addUnlessMachinery(place{key: key, structure: channel}, broker.Message{Data: []byte(c.Arg(2))}, c.Arg(2))
	case "xadd":
		entry := entryOf(c)
		r.addUnlessMachinery(place{key: key, structure: stream}, messageOfFields(entry.From(1)), entry.Arg(0))
	case "hset", "hmset":
		r.readHashWrite(c)
	case "rpoplpush", "brpoplpush", "lmove", "blmove":
		r.moveNext(key, c.Arg(2))
	case "lrem":
		r.remove(key, "", c.From(3))
	case "zrem", "srem", "hdel":
		r.remove(key, "", c.From(2))
	case "xack", "xackdel":
		r.remove(key, c.Arg(2), c.From(3))
	case "lrange", "lindex": // a restarted consumer looks for what it has left unfinished
		if r.queues.isHolding(key) && !r.isInJobQueue(key) {
			r.takeFrom(rediswire.Source{}, key)
		}
	default:
		source, keys := sourcesOf(c)
		r.takeFrom(source, keys...)
	}
}

func (r *reading) isInJobQueue(key string) bool { return r.queues.jobQueueOf(key, r.jobQueues) != "" }

func (r *reading) readHashWrite(c rediswire.Command) {
	r.records = append(r.records, c)
	if key := c.Arg(1); bodyIndex(c.From(2)) == 0 && r.queues.isHolding(key) {
		r.moveTo(place{key: key, structure: hash, stage: held}, r.queues.find(key, c.Arg(2)))
	}
}

// put reads the new elements of a list or a sorted set.
func (r *reading) put(s structure, key string, texts []string) {
	for _, text := range texts {
		p := place{key: key, structure: s, stage: stageByName(key)}
		if r.addJob(p, text) {
			continue
		}
		message, id := unwrap(text)
		switch known := r.queues.sequenceByHandle[handle{text: id}]; {
		case r.isInJobQueue(key), r.queues.findJob(key, text) != 0:
			r.moveTo(p, r.queues.find(key, text))
		case r.isRemoved(known):
			r.moveTo(p, known)
		case known != 0 && s == sortedSet && len(r.sources) > 0: // the consumer notes what it has just taken
			p.stage = max(held, p.stage)
			r.moveTo(p, known)
		case s == list || slices.Contains(r.queues.topics, key):
			r.addUnlessMachinery(place{key: key, structure: s}, message, text, id)
		case holdsWholeJobs(key) && strings.HasPrefix(text, "{"): // most sorted sets are indexes, and no queues
			r.addUnlessMachinery(p, message, text, id)
		}
	}
}

// putIntoSet follows only jobs. A set has no order, so a job in it waits for no turn: a consumer has it.
func (r *reading) putIntoSet(key string, texts []string) {
	for _, text := range texts {
		r.moveTo(place{key: key, structure: set, stage: max(held, stageByName(key))}, r.queues.findJob(key, text))
	}
}

// fieldsOfJob returns nil unless a write of a hash stores the job. A job has a hash of its own, or a field in the hash of its queue.
func fieldsOfJob(record rediswire.Command, queue, id string) []string {
	switch key := record.Arg(1); {
	case strings.HasSuffix(key, ":"+id) && bodyIndex(record.From(2)) > 0:
		return record.From(2)
	case strings.HasPrefix(key, queue) && record.Arg(2) == id && strings.Contains(record.Arg(3), id):
		return []string{"data", record.Arg(3)}
	}
	return nil
}

// addJob reports whether the text is the id of a record that the request has just written. The topic is what the names of
// the record and the queue have in common.
func (r *reading) addJob(p place, id string) bool {
	i := slices.IndexFunc(r.records, func(c rediswire.Command) bool { return fieldsOfJob(c, p.key, id) != nil })
	if i < 0 || p.stage != waiting || r.isRemoved(r.queues.find(p.key, id)) {
		return false
	}
	record := r.records[i]
	r.records = slices.Delete(r.records, i, i+1)
	if p.topic = commonNamespace(record.Arg(1), p.key); p.topic == "" || slices.Contains(r.queues.topics, p.key) {
		p.topic = p.key
	}
	if !slices.Contains(r.jobQueues, p.topic) {
		r.jobQueues = append(r.jobQueues, p.topic)
	}
	r.additions = slices.DeleteFunc(r.additions, func(a addition) bool { return a.message.BrokerID == "" && r.isInJobQueue(a.place.key) })
	message := messageOfJob(id, fieldsOfJob(record, p.key, id))
	message.BrokerID = p.topic + ":" + id
	r.add(p, message, id, string(message.Data))
	return true
}

func (r *reading) addUnlessMachinery(p place, m broker.Message, handles ...string) {
	isListed := slices.Contains(r.queues.topics, p.key)
	if !isListed && (r.isInJobQueue(p.key) || isMachinery(p.key)) {
		return
	}
	if p.topic = withoutPriority(p.key); !isListed && holdsDeadLetters(p.key) {
		p.stage = dead
	}
	r.add(p, m, handles...)
}

func (r *reading) add(p place, m broker.Message, handles ...string) {
	m.Topic, m.Key, m.Partition = p.topic, p.topic, p.topic
	isEvent := p.stage == waiting && r.queues.topics.Matches(p.topic)
	r.additions = append(r.additions, addition{message: m, handles: handles, place: p, isEvent: isEvent, commandIndex: r.commandIndex})
}

func (r *reading) moveTo(p place, sequence uint64) {
	if sequence != 0 {
		p.topic = r.queues.log[sequence-1].Topic
		r.moves = append(r.moves, move{sequence, p})
	}
}

// moveNext reads a move between two lists. It is a delivery, unless it gives a message back or up.
func (r *reading) moveNext(from, to string) {
	target, isKnown := r.queues.placeByKey[to]
	isGivenBack := isKnown && target.stage != held
	if from != to && (holdsDeadLetters(to) || isGivenBack) {
		return
	}
	r.takeFrom(rediswire.Source{}, from)
	if source, hasMessages := r.queues.placeByKey[from]; hasMessages {
		r.moves = append(r.moves, move{to: place{key: to, topic: source.topic, structure: list, stage: held}})
	}
}

func (r *reading) remove(key, group string, texts []string) {
	isHeld := group != "" || r.queues.isHolding(key)
	for _, text := range texts {
		sequence := r.queues.find(key, text)
		if sequence == 0 {
			continue
		}
		if r.departures = append(r.departures, departure{sequence, key}); isHeld && !r.isRemoved(sequence) {
			r.removals = append(r.removals, removal{sequence, group, r.commandIndex})
		}
	}
}

func (r *reading) isRemoved(sequence uint64) bool {
	return slices.ContainsFunc(r.removals, func(other removal) bool { return other.sequence == sequence })
}

func (r *reading) takeFrom(source rediswire.Source, keys ...string) {
	for _, source.Key = range keys {
		if !isWakeUpSignal(source.Key) {
			r.sources = append(r.sources, source)
		}
	}
}
