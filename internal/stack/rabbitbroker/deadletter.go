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

// deadLetterGraph finds the queues to which RabbitMQ moves messages by itself. A message that expires is
// dead-lettered, and can reach another queue that has readers. Services build delayed retries in this way. A dead
// letter that never expires, or has no route, stays where it is.
type returns struct {
	queues   map[string]queue
	policies map[string]map[string]any
	types    map[string]string // exchange types by exchange name
	bindings []binding
	routes
}

// routingHistory records, for each queue, the routing keys of the messages that it received and their longest
// expiration time.
type routes struct {
	keys     map[string][]string
	expiring map[string]time.Duration
}

func newRoutes() routes {
	return routes{keys: map[string][]string{}, expiring: map[string]time.Duration{}}
}

// record adds a message that the firehose has reported.
func (r routes) note(m broker.Message, queues []any) {
	for _, q := range queues {
		name, _ := q.(string)
		if !slices.Contains(r.keys[name], m.Key) {
			r.keys[name] = append(r.keys[name], m.Key)
		}
		if ms, err := strconv.ParseUint(first(m.Header["expiration"]), 10, 32); err == nil {
			r.expiring[name] = max(r.expiring[name], time.Duration(ms)*time.Millisecond, 1)
		}
	}
}

// addDelayedMessages adds to each consumer the messages that wait in other queues and will be dead-lettered to its
// queue.
func (s *Stream) addReturning(ctx context.Context, queues []queue, held map[string]int, consumers []broker.Consumer) error {
	r := returns{queues: map[string]queue{}, policies: map[string]map[string]any{}, types: map[string]string{}, routes: s.observer.ledger.routesSoFar()}
	followed := false
	for _, q := range queues {
		r.queues[q.Name] = q
		followed = followed || q.Policy != ""
	}
	if followed {
		policies, err := s.r.api.policies(ctx, s.name)
		if err != nil {
			return err
		}
		for _, p := range policies {
			r.policies[p.Name] = p.Definition
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(queues), func(q queue) bool {
		_, letters := r.name(q, "dead-letter-exchange")
		return held[q.Name] == 0 || !letters || r.delay(q) == 0
	})
	if len(waiting) == 0 {
		return nil
	}
	exchanges, bindings, err := s.r.api.topology(ctx, s.name)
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
			if delay, comes := to[consumers[i].Name]; comes && consumers[i].Name != q.Name {
				consumers[i].Pending += held[q.Name]
				consumers[i].Delay = max(consumers[i].Delay, delay)
			}
		}
	}
	return nil
}

// setting returns a queue's declared argument of that name, or else the value in its policy.
func (r *returns) setting(q queue, name string) (value any, ok bool) {
	if value, ok = q.Arguments["x-"+name]; !ok {
		value, ok = r.policies[q.Policy][name]
	}
	return value, ok
}

func (r *returns) name(q queue, setting string) (name string, ok bool) {
	value, _ := r.setting(q, setting)
	name, ok = value.(string)
	return name, ok
}

// delay returns the longest time until a message in the queue expires, or 0 if messages do not expire there.
func (r *returns) delay(q queue) time.Duration {
	if ms, ok := r.setting(q, "message-ttl"); ok {
		ms, _ := ms.(float64)
		return max(time.Duration(ms)*time.Millisecond, 1)
	}
	return r.expiring[q.Name]
}

// follow records every queue that a message can reach by expiring in q and in the queues after q, with the time
// until it arrives.
func (r *returns) follow(q queue, before time.Duration, to map[string]time.Duration) {
	name, ok := r.name(q, "dead-letter-exchange")
	delay := r.delay(q)
	if !ok || delay == 0 {
		return
	}
	keys := r.keys[q.Name]
	if key, ok := r.name(q, "dead-letter-routing-key"); ok {
		keys = []string{key}
	}
	for _, next := range r.route(name, keys, nil) {
		if _, known := to[next]; !known {
			to[next] = before + delay
			r.follow(r.queues[next], before+delay, to)
		}
	}
}

// route lists the queues to which an exchange sends messages with any of the keys. An empty list of keys means
// that they are unknown, as for messages that were dead-lettered before. The exchanges in visited are not followed
// again.
func (r *returns) route(name string, keys, passed []string) (queues []string) {
	for _, b := range r.bindings {
		if b.Source != name || len(keys) > 0 && !slices.ContainsFunc(keys, func(key string) bool { return fits(r.types[name], b.Key, key) }) {
			continue
		}
		switch {
		case b.Kind == "queue":
			queues = append(queues, b.To)
		case !slices.Contains(passed, b.To):
			queues = append(queues, r.route(b.To, keys, append(passed, name, b.To))...)
		}
	}
	return queues
}

// bindingMatches reports whether an exchange of the given type sends a message with this key along a binding with
// this pattern. For types that do not route by key, it assumes so.
func fits(kind, pattern, key string) bool {
	switch kind {
	case amqp.ExchangeDirect:
		return pattern == key
	case amqp.ExchangeTopic:
		return matches(strings.Split(pattern, "."), strings.Split(key, "."))
	}
	return true
}

// topicMatches applies the rules of a topic exchange: * matches one word, and # any number of words.
func matches(pattern, words []string) bool {
	switch {
	case len(pattern) == 0:
		return len(words) == 0
	case pattern[0] == "#":
		return matches(pattern[1:], words) || len(words) > 0 && matches(pattern, words[1:])
	}
	return len(words) > 0 && (pattern[0] == "*" || pattern[0] == words[0]) && matches(pattern[1:], words[1:])
}

func (l *ledger) routesSoFar() routes {
	l.mu.Lock()
	defer l.mu.Unlock()
	return routes{keys: maps.Clone(l.routes.keys), expiring: maps.Clone(l.routes.expiring)}
}
