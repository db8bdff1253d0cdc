package rabbitbroker

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// deadLetterGraph finds the queues to which RabbitMQ moves expired messages. RabbitMQ sends an expired message to
// the queue's dead-letter exchange, which can route it to another queue that has readers. Services build delayed
// retries in this way. A dead letter that never expires, or has no route, stays where it is.
type deadLetterGraph struct {
	queues   map[string]queue
	policies map[string]map[string]any
	types    map[string]string
	bindings []binding
	routingHistory
}

// routingHistory records two facts about the messages that each queue has received: their routing keys and their
// longest expiration time.
type routingHistory struct {
	keys          map[string][]string
	maxExpiration map[string]time.Duration
}

func newRoutingHistory() routingHistory {
	return routingHistory{keys: map[string][]string{}, maxExpiration: map[string]time.Duration{}}
}

// record adds a published message, with the queues that it was routed to.
func (r routingHistory) record(m broker.Message, queues []any) {
	for _, q := range queues {
		name, _ := q.(string)
		if !slices.Contains(r.keys[name], m.Key) {
			r.keys[name] = append(r.keys[name], m.Key)
		}
		if ms, err := strconv.ParseUint(firstValue(m.Header["expiration"]), 10, 32); err == nil {
			r.maxExpiration[name] = max(r.maxExpiration[name], time.Duration(ms)*time.Millisecond, 1)
		}
	}
}

// addDelayedMessages adds to each consumer the messages that wait in other queues and will be dead-lettered to its
// queue.
func (s *Stream) addDelayedMessages(ctx context.Context, queues []queue, messageCounts map[string]int, consumers []broker.Consumer) error {
	r := deadLetterGraph{queues: map[string]queue{}, policies: map[string]map[string]any{}, types: map[string]string{}, routingHistory: s.observer.ledger.routingSnapshot()}
	hasPolicies := false
	for _, q := range queues {
		r.queues[q.Name] = q
		hasPolicies = hasPolicies || q.Policy != ""
	}
	if hasPolicies {
		policies, err := s.broker.api.policies(ctx, s.name)
		if err != nil {
			return err
		}
		for _, p := range policies {
			r.policies[p.Name] = p.Definition
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(queues), func(q queue) bool {
		_, deadLetters := r.stringSetting(q, "dead-letter-exchange")
		return messageCounts[q.Name] == 0 || !deadLetters || r.delay(q) == 0
	})
	if len(waiting) == 0 {
		return nil
	}
	exchanges, bindings, err := s.broker.api.topology(ctx, s.name)
	if err != nil {
		return err
	}
	for _, e := range exchanges {
		r.types[e.Name] = e.Type
	}
	r.bindings = bindings
	for _, q := range waiting {
		to := map[string]time.Duration{}
		r.follow(q, 0, to)
		for i := range consumers {
			if delay, reaches := to[consumers[i].Name]; reaches && consumers[i].Name != q.Name {
				consumers[i].Pending += messageCounts[q.Name]
				consumers[i].Delay = max(consumers[i].Delay, delay)
			}
		}
	}
	return nil
}

// queueSetting returns the value of a queue's setting, such as message-ttl. An argument in the queue's declaration
// takes precedence over the queue's policy.
func (r *deadLetterGraph) setting(q queue, name string) (value any, ok bool) {
	if value, ok = q.Arguments["x-"+name]; !ok {
		value, ok = r.policies[q.Policy][name]
	}
	return value, ok
}

func (r *deadLetterGraph) stringSetting(q queue, setting string) (stringSetting string, ok bool) {
	value, _ := r.setting(q, setting)
	stringSetting, ok = value.(string)
	return stringSetting, ok
}

// delay returns the longest time until a message in the queue expires, or 0 if messages do not expire there.
func (r *deadLetterGraph) delay(q queue) time.Duration {
	if ms, ok := r.setting(q, "message-ttl"); ok {
		ms, _ := ms.(float64)
		return max(time.Duration(ms)*time.Millisecond, 1)
	}
	return r.maxExpiration[q.Name]
}

// collectReachableQueues finds every queue that a message can reach after it expires in q, also by expiring again
// in other queues. For each such queue it stores the time until the message arrives there.
func (r *deadLetterGraph) follow(q queue, before time.Duration, to map[string]time.Duration) {
	name, ok := r.stringSetting(q, "dead-letter-exchange")
	delay := r.delay(q)
	if !ok || delay == 0 {
		return
	}
	keys := r.keys[q.Name]
	if key, ok := r.stringSetting(q, "dead-letter-routing-key"); ok {
		keys = []string{key}
	}
	for _, next := range r.route(name, keys, nil) {
		if _, known := to[next]; !known {
			to[next] = before + delay
			r.follow(r.queues[next], before+delay, to)
		}
	}
}

// destinationQueues lists the queues to which an exchange sends messages that have one of the routing keys. An
// empty list means that the routing keys are unknown, for example for messages that were already dead-lettered
// once. The exchanges in visited are not followed again.
func (r *deadLetterGraph) route(name string, keys, visited []string) (queues []string) {
	for _, b := range r.bindings {
		if b.Source != name || len(keys) > 0 && !slices.ContainsFunc(keys, func(key string) bool { return bindingMatches(r.types[name], b.Key, key) }) {
			continue
		}
		switch {
		case b.Kind == "queue":
			queues = append(queues, b.To)
		case !slices.Contains(visited, b.To):
			queues = append(queues, r.route(b.To, keys, append(visited, name, b.To))...)
		}
	}
	return queues
}

// bindingMatches reports whether a routing key matches a binding's pattern on an exchange of the given type. It
// returns true for exchange types that do not route by key.
func bindingMatches(kind, pattern, key string) bool {
	switch kind {
	case amqp.ExchangeDirect:
		return pattern == key
	case amqp.ExchangeTopic:
		return topicMatches(strings.Split(pattern, "."), strings.Split(key, "."))
	}
	return true
}

// topicMatches applies the rules of a topic exchange: * matches one word, and # any number of words.
func topicMatches(pattern, words []string) bool {
	switch {
	case len(pattern) == 0:
		return len(words) == 0
	case pattern[0] == "#":
		return topicMatches(pattern[1:], words) || len(words) > 0 && topicMatches(pattern, words[1:])
	}
	return len(words) > 0 && (pattern[0] == "*" || pattern[0] == words[0]) && topicMatches(pattern[1:], words[1:])
}

func (l *ledger) routingSnapshot() routingHistory {
	l.mu.Lock()
	defer l.mu.Unlock()
	return routingHistory{keys: maps.Clone(l.routing.keys), maxExpiration: maps.Clone(l.routing.maxExpiration)}
}
