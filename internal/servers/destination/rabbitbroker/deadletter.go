package rabbitbroker

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// deadLetterGraph finds the queues to which RabbitMQ moves expired messages. RabbitMQ sends an expired message to
// the queue's dead-letter exchange, which can route it to another queue that has readers. Services build delayed
// retries in this way. A dead letter that never expires, or has no route, stays where it is.
type deadLetterGraph struct {
	queueByName        map[string]queue
	policyByName       map[string]map[string]any
	exchangeTypeByName map[string]string
	bindings           []binding
	routingHistory
}

// routingHistory records two facts about the messages that each queue has received: their routing keys and their
// longest expiration time.
type routingHistory struct {
	routingKeysByQueue   map[string][]string
	maxExpirationByQueue map[string]time.Duration
}

func newRoutingHistory() routingHistory {
	return routingHistory{routingKeysByQueue: map[string][]string{}, maxExpirationByQueue: map[string]time.Duration{}}
}

// record adds a published message, with the queues that it was routed to.
func (r routingHistory) record(m broker.Message, queues []any) {
	for _, q := range queues {
		name, _ := q.(string)
		if !slices.Contains(r.routingKeysByQueue[name], m.Key) {
			r.routingKeysByQueue[name] = append(r.routingKeysByQueue[name], m.Key)
		}
		if ms, err := strconv.ParseUint(firstValue(m.Header["expiration"]), 10, 32); err == nil {
			r.maxExpirationByQueue[name] = max(r.maxExpirationByQueue[name], time.Duration(ms)*time.Millisecond, 1)
		}
	}
}

// addDelayedMessages adds delayed messages to each consumer's pending count. A delayed message waits in another
// queue, and RabbitMQ moves it to the consumer's queue when it expires.
func (s *Stream) addDelayedMessages(ctx context.Context, queues []queue, messageCounts map[string]int, consumers []broker.Consumer) error {
	r := deadLetterGraph{queueByName: map[string]queue{}, policyByName: map[string]map[string]any{}, exchangeTypeByName: map[string]string{}, routingHistory: s.observer.ledger.copyRoutingHistory()}
	hasPolicies := false
	for _, q := range queues {
		r.queueByName[q.Name] = q
		hasPolicies = hasPolicies || q.Policy != ""
	}
	if hasPolicies {
		policies, err := s.broker.api.listPolicies(ctx, s.name)
		if err != nil {
			return err
		}
		for _, p := range policies {
			r.policyByName[p.Name] = p.Definition
		}
	}
	for i, c := range consumers {
		consumers[i].IsUntimed = r.isUntimed(r.queueByName[c.Name])
	}
	waiting := slices.DeleteFunc(slices.Clone(queues), func(q queue) bool {
		_, deadLetters := r.queueSettingAsString(q, "dead-letter-exchange")
		return messageCounts[q.Name] == 0 || !deadLetters || r.maxTimeUntilExpiry(q) == 0
	})
	if len(waiting) == 0 {
		return nil
	}
	exchanges, bindings, err := s.broker.api.listExchangesAndBindings(ctx, s.name)
	if err != nil {
		return err
	}
	for _, e := range exchanges {
		r.exchangeTypeByName[e.Name] = e.Type
	}
	r.bindings = bindings
	for _, q := range waiting {
		to := map[string]time.Duration{}
		r.collectReachableQueues(q, 0, to)
		for i := range consumers {
			if delay, reaches := to[consumers[i].Name]; reaches && consumers[i].Name != q.Name {
				consumers[i].Pending += messageCounts[q.Name]
				consumers[i].IsUntimed = false
				consumers[i].MaxRetryDelay = max(consumers[i].MaxRetryDelay, delay)
			}
		}
	}
	return nil
}

// isUntimed is false for a quorum queue, because a timer updates its counters.
func (r *deadLetterGraph) isUntimed(q queue) bool {
	_, expires := r.queueSetting(q, "expires")
	_, hasAckTimeout := r.queueSetting(q, "consumer-timeout")
	hasTimer := expires || hasAckTimeout || r.maxTimeUntilExpiry(q) > 0
	return q.Type == queueTypeClassic && !hasTimer
}

// queueSetting returns the value of a queue's setting, such as message-ttl. An argument in the queue's declaration
// takes precedence over the queue's policy.
func (r *deadLetterGraph) queueSetting(q queue, name string) (value any, ok bool) {
	if value, ok = q.Arguments["x-"+name]; !ok {
		value, ok = r.policyByName[q.Policy][name]
	}
	return value, ok
}

func (r *deadLetterGraph) queueSettingAsString(q queue, setting string) (queueSettingAsString string, ok bool) {
	value, _ := r.queueSetting(q, setting)
	queueSettingAsString, ok = value.(string)
	return queueSettingAsString, ok
}

// maxTimeUntilExpiry returns the longest time until a message in the queue expires, or 0 if messages do not expire there.
func (r *deadLetterGraph) maxTimeUntilExpiry(q queue) time.Duration {
	if ms, ok := r.queueSetting(q, "message-ttl"); ok {
		ms, _ := ms.(float64)
		return max(time.Duration(ms)*time.Millisecond, 1)
	}
	return r.maxExpirationByQueue[q.Name]
}

// collectReachableQueues finds every queue that a message can reach after it expires in q, also by expiring again
// in other queues. For each such queue it stores the time until the message arrives there.
func (r *deadLetterGraph) collectReachableQueues(q queue, before time.Duration, to map[string]time.Duration) {
	name, ok := r.queueSettingAsString(q, "dead-letter-exchange")
	delay := r.maxTimeUntilExpiry(q)
	if !ok || delay == 0 {
		return
	}
	keys := r.routingKeysByQueue[q.Name]
	if key, ok := r.queueSettingAsString(q, "dead-letter-routing-key"); ok {
		keys = []string{key}
	}
	for _, next := range r.destinationQueues(name, keys, nil) {
		if _, known := to[next]; !known {
			to[next] = before + delay
			r.collectReachableQueues(r.queueByName[next], before+delay, to)
		}
	}
}

// destinationQueues lists the queues to which an exchange sends messages that have one of the routing keys. An
// empty list of keys means that the routing keys are unknown, for example for messages that were already
// dead-lettered once. The parameter "visited" lists the exchanges that must not be followed again.
func (r *deadLetterGraph) destinationQueues(name string, keys, visited []string) (queues []string) {
	for _, b := range r.bindings {
		if b.Source != name || len(keys) > 0 && !slices.ContainsFunc(keys, func(key string) bool { return bindingMatches(r.exchangeTypeByName[name], b.RoutingKey, key) }) {
			continue
		}
		switch {
		case b.DestinationType == "queue":
			queues = append(queues, b.Destination)
		case !slices.Contains(visited, b.Destination):
			queues = append(queues, r.destinationQueues(b.Destination, keys, append(visited, name, b.Destination))...)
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

func (l *ledger) copyRoutingHistory() routingHistory {
	l.mu.Lock()
	defer l.mu.Unlock()
	return routingHistory{routingKeysByQueue: maps.Clone(l.routingHistory.routingKeysByQueue), maxExpirationByQueue: maps.Clone(l.routingHistory.maxExpirationByQueue)}
}
