package propose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// goodExchange is a name that the harness can declare.
var goodExchange = lazily(`^[A-Za-z0-9_:/-][A-Za-z0-9_.:/-]{0,200}$`)

// findExchange finds the exchanges of a service that publishes to RabbitMQ, where it does
// not take them from outside, and the queues that are there in production.
func (p *Proposal) findExchange() {
	var names []string
	var where Place
	add := func(name string, at Place) {
		if goodExchange().MatchString(name) && !strings.HasPrefix(name, "amq.") && !slices.Contains(names, name) {
			if len(names) == 0 {
				where = at
			}
			names = append(names, name)
		}
	}
	var straight []publish
	for _, call := range p.calls {
		add(textIn(call.subject, call.where(), p.callers))
		if call.queue != "" {
			straight = append(straight, call)
		}
	}
	exchanges := slices.DeleteFunc(declaredIn(p.callers), func(d declared) bool { return d.queue })
	told := p.toldTopic()
	if len(names) == 0 && !told {
		for _, d := range exchanges {
			add(d.name, d.where())
		}
	}
	defer func() {
		p.findQueues(straight)
		if len(straight) > 0 && len(names) == 0 && !told && len(p.m.Broker.Queues) > 0 {
			p.found(Topic, fmt.Sprintf("%s publishes straight to a queue", straight[0].where()))
		}
	}()
	const topic = "topic" // what the harness makes if nothing is said
	kind := ""
	for _, d := range exchanges {
		if d.name != "" && !slices.Contains(names, d.name) {
			continue
		}
		if d.same && (kind == "" || d.kind == "" || kind == d.kind) {
			kind = cmp.Or(kind, d.kind)
			continue
		}
		p.differing = true
		p.lacks(Topic, fmt.Sprintf("an exchange that the harness can make. %s declares one that is not durable, or of another type than topic, fanout and headers, or not of that of the others, and RabbitMQ refuses two that differ: "+
			"have it declare a durable one of such a type. Else only a consumer of your own, which binds its queue to it, gets the events: see the key consumer in docs/manifest.md", d.where()))
		return
	}
	if kind != topic {
		p.m.Broker.ExchangeType = kind
	}
	switch {
	case len(names) > 0:
		p.m.Broker.Topics = names
		p.found(Topic, fmt.Sprintf("%s, where the exchange stands in the text", where))
	case told:
	case len(straight) > 0:
		p.lacks(Topic, fmt.Sprintf("an exchange. %s publishes straight to a queue: name it, queues: [orders], so that the harness's own consumer reads it", straight[0].where()))
	default:
		p.lacks(Topic, "the exchange that it publishes to; have it read OUTBOXTEST_TOPIC, or name it here: topics: [orders]")
	}
}

// findQueues finds the queues that are there before the service starts: those that it
// publishes to and does not make, that other programs of the folder make, or that a file of
// definitions has. One that somebody declares otherwise than the harness is left out.
func (p *Proposal) findQueues(straight []publish) {
	var own, others []declared
	for _, d := range declaredIn(codeIn(p.t.files)) {
		if !d.queue || d.name == "" {
			continue
		}
		if slices.Contains(p.callers, d.source) {
			own = append(own, d)
		} else {
			others = append(others, d)
		}
	}
	add := func(name string, at Place) {
		differs := func(d declared) bool { return d.name == name && !d.same }
		if !goodExchange().MatchString(name) || slices.Contains(p.m.Broker.Queues, name) || slices.ContainsFunc(own, differs) || slices.ContainsFunc(others, differs) {
			return
		}
		p.m.Broker.Queues = append(p.m.Broker.Queues, name)
		p.queueNotes = append(p.queueNotes, fmt.Sprintf("%s (%s)", name, at))
	}
	for _, call := range straight {
		name, _ := textIn(call.queue, call.where(), p.callers)
		add(name, call.where())
	}
	for _, d := range others {
		add(d.name, d.where())
	}
	for _, s := range p.t.of(definitions) {
		for _, name := range boundQueues(s, p.m.Broker.Topics) {
			add(name, s.placeOf(`"`+name+`"`))
		}
	}
}

// boundQueues are the queues of a file of definitions that get messages of these exchanges,
// or of any where none is given. See https://www.rabbitmq.com/docs/definitions.
func boundQueues(s *source, exchanges []string) []string {
	type file struct {
		Bindings []struct {
			Source      string `json:"source"`
			Destination string `json:"destination"`
			Kind        string `json:"destination_type"`
		} `json:"bindings"`
	}
	var names []string
	for _, b := range decoded[file]([]byte(s.raw)).Bindings {
		if b.Kind == "queue" && (len(exchanges) == 0 || slices.Contains(exchanges, b.Source)) {
			names = append(names, b.Destination)
		}
	}
	return names
}
