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

// returns finds where RabbitMQ brings messages by itself: what expires in a queue is dead-lettered,
// and may so come to another one that is read. That is how a delayed retry is made. Dead letters
// that do not expire, or go nowhere, stay where they are.
type returns struct {
	queues   map[string]queue
	policies map[string]map[string]any
	types    map[string]string // of the exchanges
	bindings []binding
	routes
}

// routes are what messages were published with, by the queues that they went to: their routing keys,
// and the longest time that one had until it expires.
type routes struct {
	keys     map[string][]string
	expiring map[string]time.Duration
}

func newRoutes() routes {
	return routes{keys: map[string][]string{}, expiring: map[string]time.Duration{}}
}

// note takes a message that the firehose tells of.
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

// addReturning adds to the consumers what waits elsewhere and will come to their queues.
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

// setting is what a queue was declared with, or what its policy says.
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

// delay is how long a message waits in the queue at most until it expires; 0 where it does not.
func (r *returns) delay(q queue) time.Duration {
	if ms, ok := r.setting(q, "message-ttl"); ok {
		ms, _ := ms.(float64)
		return max(time.Duration(ms)*time.Millisecond, 1)
	}
	return r.expiring[q.Name]
}

// follow notes the queues that a message comes to when it expires in q, and when it does in those,
// with the time until then.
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

// route lists the queues to which an exchange gives messages with any of the keys, or with keys that
// nobody knows, as of messages that were dead-lettered before. Who is in passed has been asked.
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

// fits reports whether an exchange of the type gives a message with the key to who is bound by the
// pattern. Types that go by something else may.
func fits(kind, pattern, key string) bool {
	switch kind {
	case amqp.ExchangeDirect:
		return pattern == key
	case amqp.ExchangeTopic:
		return matches(strings.Split(pattern, "."), strings.Split(key, "."))
	}
	return true
}

// matches follows the rules of a topic exchange: * is one word, # any number of them.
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
