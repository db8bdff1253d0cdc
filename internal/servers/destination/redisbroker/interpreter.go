package redisbroker

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/rediswire"
)

// interpreter answers the proxies. They forward nothing meanwhile, so it asks the server only about scripts and deliveries.
type interpreter struct{ *Redis }

// Intent implements [rediswire.Interpreter].
func (i interpreter) Intent(database int, commands []rediswire.Command) rediswire.Intent {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.queues.jobQueues) > 0 && len(i.queues.readAll(commands).departures) > 0 {
		_ = i.catchUp() // the job may just have been put into another key; the next reading of the log reports an error
	}
	expanded := make([][]rediswire.Command, len(commands))
	for index, command := range commands { // this may show a new job queue, whose keys the reading must know
		expanded[index] = i.expand(database, command)
	}
	r := i.queues.newReading()
	for r.commandIndex = range commands {
		for _, plain := range expanded[r.commandIndex] {
			r.read(plain)
			i.queues.leases.observe(plain, i.Options.BrokerClock.Now())
		}
	}
	return r.intent()
}

// expand returns the commands that a script would send. Any other command stands for itself.
func (i interpreter) expand(database int, command rediswire.Command) []rediswire.Command {
	rehearsal := i.scripts.rehearsalOf(command)
	if rehearsal == nil {
		return []rediswire.Command{command}
	}
	commands := rehearse(i.conn, rehearsal, command, database)
	i.runMaintenance(database, command, commands)
	_ = i.catchUp() // the rehearsal may have met jobs that are not in the log yet; the next reading of the log reports an error
	if r := i.queues.readAll(commands); len(r.additions)+len(r.removals)+len(r.sources) > 0 {
		return commands
	}
	// A queue drops a job whose id it knows. That is still a publish, and an empty database shows it.
	onEmpty := rehearse(i.conn, rehearsal, command, rehearsalDatabase)
	if slices.ContainsFunc(i.queues.readAll(onEmpty).additions, func(a addition) bool { return a.message.BrokerID != "" }) {
		return onEmpty
	}
	return commands
}

func (r *reading) intent() rediswire.Intent {
	intent := rediswire.Intent{Sources: r.sources}
	for _, a := range r.additions {
		if !a.isEvent && a.place.stage == waiting {
			intent.Unread = append(intent.Unread, frame.Destination{Name: a.place.topic, Use: frame.Published})
		}
		if !a.isEvent && a.place.stage != dead {
			continue
		}
		action := rediswire.Action{Label: label.Publish, Message: onWire(a.message, ""), Answers: a.answers(), CommandIndex: a.commandIndex}
		if a.message.BrokerID != "" {
			action.IDPrefix = a.message.Topic + ":"
		}
		intent.Actions = append(intent.Actions, action)
	}
	for _, removal := range r.removals {
		m, settlement := r.queues.log[removal.sequence-1], r.settlementOf(removal.sequence)
		if settlement == label.Ack && r.isStillKept(removal.sequence) {
			continue
		}
		intent.Actions = append(intent.Actions, rediswire.Action{
			Label: settlement, Message: onWire(m, cmp.Or(removal.group, m.Topic)), CommandIndex: removal.commandIndex,
		})
	}
	return intent
}

func (a addition) answers() brokers.Answers {
	switch {
	case a.place.structure == channel:
		return brokers.NotKept
	case a.place.structure == list && a.message.BrokerID == "":
		return brokers.Acknowledged | brokers.GoneWhenTaken
	}
	return brokers.Acknowledged
}

// settlementOf tells by where a message goes why it is taken from its consumer.
func (r *reading) settlementOf(sequence uint64) label.Label {
	for _, m := range r.moves {
		switch {
		case m.sequence != sequence:
		case m.to.stage == waiting:
			return label.Nack
		case m.to.stage == dead:
			return label.Reject
		}
	}
	return label.Ack
}

// isStillKept reports whether another key has the message after the request. The queue may bring it back from there, so to call its
// removal an acknowledgement would be a guess.
func (r *reading) isStillKept(sequence uint64) bool {
	isHandedOver := slices.ContainsFunc(r.moves, func(m move) bool { return m.sequence == sequence && m.to.stage == held })
	return isHandedOver || slices.ContainsFunc(r.queues.keepers[sequence], func(key string) bool {
		return !slices.Contains(r.departures, departure{sequence, key})
	})
}

func onWire(m broker.Message, consumer string) *frame.Message {
	return &frame.Message{Subject: m.Topic, Key: m.Key, Header: m.Header, Data: m.Data, Sequence: m.Sequence, DeliveryTag: m.Sequence, Consumer: consumer}
}

// Deliveries implements [rediswire.Interpreter]. A reply delivers the messages of the log whose text or id it has.
func (i interpreter) Deliveries(sources []rediswire.Source, reply rediswire.Value) (messages []*frame.Message) {
	search := mentionSearch{sources: sources, current: sources}
	if search.visit(reply); len(search.found) == 0 {
		return nil
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	_ = i.catchUp() // the next reading of the log reports an error
	isDelivered := map[uint64]bool{}
	for _, mention := range search.found {
		if sequence := i.queues.find(mention.Key, mention.text); sequence != 0 && !isDelivered[sequence] {
			m := i.queues.log[sequence-1]
			delete(i.queues.keepers, sequence)
			isDelivered[sequence], messages = true, append(messages, onWire(m, cmp.Or(mention.Group, m.Topic)))
		}
	}
	return messages
}

// mention is a text in a reply that may stand for a message from the source.
type mention struct {
	rediswire.Source
	text string
}

// mentionSearch walks through a reply of any shape. A reply from several keys names each key before its messages.
type mentionSearch struct {
	sources, current []rediswire.Source
	found            []mention
}

func (s *mentionSearch) visit(v rediswire.Value) {
	named := slices.IndexFunc(s.sources, func(source rediswire.Source) bool { return source.Key == v.Text })
	switch {
	case v.Kind == rediswire.String && named >= 0:
		s.current = s.sources[named : named+1]
	case v.Kind == rediswire.String:
		s.add(v.Text, false)
	case s.current[0].IsStream && isStreamEntry(v):
		s.add(v.Item(0).Text, true)
	case isJobRecord(v): // its counters look like the ids of other jobs
	default:
		for _, item := range v.Items {
			s.visit(item)
		}
	}
}

func (s *mentionSearch) add(text string, isEntryID bool) {
	for _, source := range s.current {
		if source.IsStream == isEntryID {
			s.found = append(s.found, mention{source, text})
		}
	}
}

func isStreamEntry(v rediswire.Value) bool {
	return len(v.Items) >= 2 && v.Item(0).Kind == rediswire.String && v.Item(1).Item(0).Kind == rediswire.String
}

func isJobRecord(v rediswire.Value) bool { return len(v.Items) > 2 && bodyIndex(v.Texts()) > 0 }
