package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/targets"
)

func (o *observation) checkRelay() Step {
	if o.manifest.Relay.InApp {
		return okStep("the relay is a part of the app (relay: app)")
	}
	return o.checkRunning(faults.Relay)
}

// checkEvent checks that the broker's log holds a message.
func (o *observation) checkEvent() Step {
	n := o.ledgers.messageCount()
	if n == 0 {
		role := o.view.Publisher()
		return missingEvent{o, role, o.traffic.between(role, faults.Postgres), o.traffic.between(role, faults.Broker)}.explain()
	}
	text := "the log holds " + plural(n, "message")
	if len(o.facts.Stored) > 0 {
		text += " on " + strings.Join(subjectsOf(o.facts.Stored), ", ")
	}
	return okStep(text)
}

func subjectsOf(messages []Message) (subjects []string) {
	for _, m := range messages {
		subjects = appendUnique(subjects, m.Subject)
	}
	return subjects
}

// missingEvent explains why the broker's log is empty although an order was committed.
type missingEvent struct {
	o *observation
	// role is the role that publishes. db and broker are its traffic to the two servers.
	role       faults.Role
	db, broker *linkSummary
}

func (e missingEvent) wrongStep(why, fix string) Step {
	evidence := slices.Concat(e.o.traffic.evidence(e.role, faults.Postgres), e.o.traffic.evidence(e.role, faults.Broker), e.o.facts.logEvidence(e.role))
	return e.o.facts.wrongStep("no event reached the broker's log: "+why, fix, evidence...)
}

func (e missingEvent) explain() Step {
	if len(e.o.facts.Published) > 0 {
		return e.explainPublished()
	}
	m, bypassed, resting := e.o.manifest, e.o.ledgers.bypassNote(), e.o.facts.Resting
	relay, fixReady, fixLogin := "the relay", "", "read its log; the broker needs the user and the password from "+addressOf(faults.Broker)+
		"; some clients do not read them from the URL, so pass {{.Broker.User}} and {{.Broker.Password}}"
	if m.Relay.InApp {
		relay = "the app, which is also the relay,"
	}
	if !e.o.hasReadyRule(e.role) { // then the harness cannot know whether the relay has finished starting
		fixReady = fmt.Sprintf("; if it first waits for something else, set %s.ready so that the harness knows when it is up", e.role)
	}
	if brokers.Of(m.Broker.Kind).HasVirtualHosts {
		fixLogin += "; the virtual host is {{.Stream}}, not /"
	}
	rejected := e.wrongStep(relay+" connected to the broker, but the broker did not accept it", fixLogin)
	switch {
	case e.db.unreadable || e.broker.unreadable:
		return e.wrongStep(relay+" sends traffic that the proxies cannot read", fixUnreadable)
	case slices.ContainsFunc(e.broker.errors, isStreamOverlap):
		return e.wrongStep(relay+" could not create its stream", fixOwnStream)
	case len(e.broker.errors) > 0 && e.broker.counts[label.Publish] == 0: // checked first, because the relay may connect to Postgres only afterwards
		return rejected
	case !e.db.used && !e.broker.used:
		return e.wrongStep(relay+" was seen on neither of its proxies"+bypassed,
			fmt.Sprintf("connect the %s to the addresses that it is given: %s; and %s%s", e.role, addressOf(faults.Postgres), addressOf(faults.Broker), fixReady)).certainIf(resting)
	case !e.db.used:
		return e.wrongStep("nothing passed between "+relay+" and its proxy to Postgres, so it reads another database or none"+bypassed,
			fixAddress(e.role, faults.Postgres)+fixReady).certainIf(resting)
	case !e.broker.connected:
		return e.wrongStep(relay+" talked to Postgres and never connected to the broker through its proxy"+bypassed,
			"if it found the event, "+fixAddress(e.role, faults.Broker)+"; otherwise check what its query excludes").certainIf(e.pollsThatFoundRows() >= minRepeats)
	case !e.broker.used:
		return rejected
	}
	fix := fmt.Sprintf("check that it reads what the app writes (%s), and often enough: an event must be published within drain.seconds (%g s)",
		e.o.traffic.between(faults.App, faults.Postgres).tablesText(), m.Drain.Seconds)
	if m.Relay.Replicas > 1 && !m.Limits.Partitioned {
		fix += fmt.Sprintf("; only one of its %d replicas was started: if each has its own part of the events, write limits: {partitioned: true}", m.Relay.Replicas)
	}
	return e.wrongStep(relay+" talked to both servers and published nothing", fix).mayBeOutbox()
}

// explainPublished says why the broker kept none of the messages that were published.
func (e missingEvent) explainPublished() Step {
	f := e.o.facts
	fixTopics := func(noun, names string) string {
		return fmt.Sprintf("publish to {{.Topic}} (the variable %s), or name the %s in the manifest: broker: {topics: [%s]}", targets.EnvTopic, noun, names)
	}
	misrouted := slices.DeleteFunc(slices.Clone(f.Published), func(m Message) bool { return len(f.Subjects) == 0 || matchesSubject(f.Subjects, m.Subject) })
	if len(misrouted) > 0 {
		subjects, from := quoteAll(subjectsOf(misrouted)), history.InstanceOf(misrouted[0].Link)
		// The mistake is certain if these messages name the order, and the relays are idle or send them again and again.
		ofOrder := len(slices.DeleteFunc(misrouted, func(m Message) bool { return len(e.o.ruleAdvisor().orderRules(m)) == 0 }))
		return e.wrongStep(fmt.Sprintf("a message of %s was published to the subject %s, and the trial's stream takes %s", from, subjects, quoteAll(f.Subjects)),
			fixTopics("subjects", subjects)).certainIf(ofOrder >= minRepeats || ofOrder > 0 && f.Idle)
	}
	subjects, fix := quoteAll(subjectsOf(f.Published)), "check what the broker answered"
	if n := e.missingExchangeErrors(); n > 0 {
		return e.wrongStep("a message was published to "+subjects+", and there is no such exchange", fixTopics("exchanges", subjects)).certainIf(n >= minRepeats)
	}
	if brokers.Of(f.Manifest.Broker.Kind).HasExchanges {
		fix = "bind a queue to the exchange, because RabbitMQ drops a message that no queue takes: name the queues that exist in production, broker: {queues: [...]}, or let the consumer declare and bind its own before the relay starts"
	}
	return e.wrongStep("a message was published to "+subjects+", and the broker did not keep it", fix)
}

// missingExchangeErrors counts the publishes that RabbitMQ refused because their exchange does not exist. A consumer may
// create the exchange, so only publishes after all consumers subscribed count. It returns 0 if any publish got another answer.
func (e missingEvent) missingExchangeErrors() (n int) {
	subscribed := 0
	for _, event := range e.o.view.Events {
		switch w := event.Wire; {
		case w == nil || w.What != history.WireReply && w.What != history.WireAnswered:
		case label.Of(w.Label) == label.BasicConsume && history.Joins(w.Link, faults.Consumer, faults.Broker):
			subscribed++
		case label.Of(w.Label) != label.Publish || !history.Joins(w.Link, e.role, faults.Broker):
		case !strings.HasPrefix(w.Error, "404: NOT_FOUND - no exchange"):
			return 0
		case subscribed >= len(e.o.view.Trial.Consumers):
			n++
		}
	}
	return n
}

// pollsThatFoundRows counts the relays' statements that returned rows of a table which the app wrote.
func (e missingEvent) pollsThatFoundRows() (n int) {
	tables := e.o.traffic.between(faults.App, faults.Postgres).writtenTables
	for _, x := range e.o.view.Exchanges() {
		if x.ReplyDelivered() && x.Reply.Wire.Rows != 0 && history.Joins(x.Link, e.role, faults.Postgres) && slices.Contains(tables, label.Of(x.Label).Object()) {
			n++
		}
	}
	return n
}

// matchesSubject reports whether a subject matches one of the patterns, which may have NATS wildcards.
func matchesSubject(patterns []string, subject string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		want, got := strings.Split(pattern, "."), strings.Split(subject, ".")
		for i, token := range want {
			switch {
			case token == ">":
				return len(got) > i
			case i >= len(got), token != "*" && token != got[i]:
				return false
			}
		}
		return len(want) == len(got)
	})
}

const fixOwnStream = "your service creates its own stream, but the harness had already created one for these subjects: name your stream in the manifest, and the harness creates none: broker: {stream: ORDERS, topics: ['orders.>']}"

// StreamOverlapFix returns the fix for a target that could not create its NATS stream, because the
// harness's stream already has the same subjects. It returns "" if that did not happen.
func StreamOverlapFix(h []history.Event) string {
	if slices.ContainsFunc(h, func(e history.Event) bool { return e.Wire != nil && isStreamOverlap(e.Wire.Label+": "+e.Wire.Error) }) {
		return fixOwnStream
	}
	return ""
}

// isStreamOverlap reports whether an error is JetStream's code 10065: another stream has these subjects.
func isStreamOverlap(err string) bool {
	return strings.HasPrefix(err, "api stream.") && (strings.Contains(err, "10065") || strings.Contains(err, "subjects overlap"))
}
