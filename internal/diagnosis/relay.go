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

// checkEventReachedBroker checks that the broker's log holds a message.
func (o *observation) checkEventReachedBroker() Step {
	n := o.ledgers.messageCount()
	if n == 0 {
		role := o.view.Publisher()
		return missingEvent{o, role, o.traffic.summarizeBetween(role, faults.Postgres), o.traffic.summarizeBetween(role, faults.Broker)}.explain()
	}
	text := "the log holds " + plural(n, "message")
	if len(o.facts.StoredMessages) > 0 {
		text += " on " + strings.Join(subjectsOf(o.facts.StoredMessages), ", ")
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
	observation *observation
	// publisher is the role that publishes. postgresTraffic and brokerTraffic summarize that role's traffic to the
	// two servers.
	publisher                      faults.Role
	postgresTraffic, brokerTraffic *linkSummary
}

func (e missingEvent) wrongStep(why, fix string) Step {
	evidence := slices.Concat(e.observation.traffic.evidence(e.publisher, faults.Postgres), e.observation.traffic.evidence(e.publisher, faults.Broker), e.observation.facts.logEvidence(e.publisher))
	return e.observation.facts.failedStepIfTrialEnded("no event reached the broker's log: "+why, fix, evidence...)
}

func (e missingEvent) explain() Step {
	if len(e.observation.facts.PublishedMessages) > 0 {
		return e.explainPublishedButNotStored()
	}
	m, bypassed, resting := e.observation.manifest, e.observation.ledgers.bypassNote(), e.observation.facts.AreRelaysInactive
	relay, fixReady, fixLogin := "the relay", "", "read its log; the broker needs the user and the password from "+whereToFindAddress(faults.Broker)+
		"; some clients do not read them from the URL, so pass {{.Broker.User}} and {{.Broker.Password}}"
	if m.Relay.InApp {
		relay = "the app, which is also the relay,"
	}
	if !e.observation.hasReadyRule(e.publisher) { // without a ready rule, the harness cannot know whether the relay has finished starting
		fixReady = fmt.Sprintf("; if it first waits for something else, set %s.ready so that the harness knows when it is up", e.publisher)
	}
	if brokers.Of(m.Broker.Kind).HasVirtualHosts {
		fixLogin += "; the virtual host is {{.Stream}}, not /"
	}
	rejected := e.wrongStep(relay+" connected to the broker, but the broker did not accept it", fixLogin)
	switch {
	case e.postgresTraffic.isUnreadable || e.brokerTraffic.isUnreadable:
		return e.wrongStep(relay+" sends traffic that the proxies cannot read", disableTLSAdvice)
	case slices.ContainsFunc(e.brokerTraffic.errors, isSubjectsOverlapError):
		return e.wrongStep(relay+" could not create its stream", streamConflictAdvice)
	case len(e.brokerTraffic.errors) > 0 && e.brokerTraffic.countByLabel[label.Publish] == 0: // checked first, because the relay may connect to Postgres only afterwards
		return rejected
	case !e.postgresTraffic.hasTraffic && !e.brokerTraffic.hasTraffic:
		return e.wrongStep(relay+" was seen on neither of its proxies"+bypassed,
			fmt.Sprintf("connect the %s to the addresses that it is given: %s; and %s%s", e.publisher, whereToFindAddress(faults.Postgres), whereToFindAddress(faults.Broker), fixReady)).markCertainIf(resting)
	case !e.postgresTraffic.hasTraffic:
		return e.wrongStep("nothing passed between "+relay+" and its proxy to Postgres, so it reads another database or none"+bypassed,
			proxyAddressAdvice(e.publisher, faults.Postgres)+fixReady).markCertainIf(resting)
	case !e.brokerTraffic.wasConnected:
		return e.wrongStep(relay+" talked to Postgres and never connected to the broker through its proxy"+bypassed,
			"if it found the event, "+proxyAddressAdvice(e.publisher, faults.Broker)+"; otherwise check what its query excludes").markCertainIf(e.countPollsThatFoundRows() >= minFailuresToGiveUp)
	case !e.brokerTraffic.hasTraffic:
		return rejected
	}
	fix := fmt.Sprintf("check that it reads what the app writes (%s), and often enough: an event must be published within drain.seconds (%g s)",
		e.observation.traffic.summarizeBetween(faults.App, faults.Postgres).describeWrittenTables(), m.Drain.Seconds)
	if m.Relay.Replicas > 1 && !m.Limits.Partitioned {
		fix += fmt.Sprintf("; only one of its %d replicas was started: if each has its own part of the events, write limits: {partitioned: true}", m.Relay.Replicas)
	}
	return e.wrongStep(relay+" talked to both servers and published nothing", fix).markPossibleOutboxBug()
}

// explainPublishedButNotStored says why the broker kept none of the messages that were published.
func (e missingEvent) explainPublishedButNotStored() Step {
	f := e.observation.facts
	fixTopics := func(noun, names string) string {
		return fmt.Sprintf("publish to {{.Topic}} (the variable %s), or name the %s in the manifest: broker: {topics: [%s]}", targets.EnvTopic, noun, names)
	}
	misrouted := slices.DeleteFunc(slices.Clone(f.PublishedMessages), func(m Message) bool { return len(f.Subjects) == 0 || matchesSubject(f.Subjects, m.Subject) })
	if len(misrouted) > 0 {
		subjects, from := quoteAll(subjectsOf(misrouted)), history.InstanceOf(misrouted[0].Link)
		// The routing mistake is certain if the misrouted messages name the order. In addition, the relays must be
		// idle, or must keep sending these messages.
		ofOrder := len(slices.DeleteFunc(misrouted, func(m Message) bool { return len(e.observation.ruleAdvisor().rulesThatFindOrder(m)) == 0 }))
		return e.wrongStep(fmt.Sprintf("a message of %s was published to the subject %s, and the trial's stream takes %s", from, subjects, quoteAll(f.Subjects)),
			fixTopics("subjects", subjects)).markCertainIf(ofOrder >= minFailuresToGiveUp || ofOrder > 0 && f.AreRelaysIdle)
	}
	subjects, fix := quoteAll(subjectsOf(f.PublishedMessages)), "check what the broker answered"
	if n := e.countMissingExchangeErrors(); n > 0 {
		return e.wrongStep("a message was published to "+subjects+", and there is no such exchange", fixTopics("exchanges", subjects)).markCertainIf(n >= minFailuresToGiveUp)
	}
	if brokers.Of(f.Manifest.Broker.Kind).HasExchanges {
		fix = "bind a queue to the exchange, because RabbitMQ drops a message that no queue takes: name the queues that exist in production, broker: {queues: [...]}, or let the consumer declare and bind its own before the relay starts"
	}
	return e.wrongStep("a message was published to "+subjects+", and the broker did not keep it", fix)
}

// countMissingExchangeErrors returns the number of publishes that RabbitMQ refused because their exchange does not
// exist. A consumer may create the exchange, so a publish counts only after all consumers have subscribed. The
// result is 0 if any publish got another answer.
func (e missingEvent) countMissingExchangeErrors() (n int) {
	subscribed := 0
	for _, event := range e.observation.view.Events {
		switch w := event.Wire; {
		case w == nil || w.What != history.WireReply && w.What != history.WireAnswered:
		case label.Of(w.Label) == label.BasicConsume && history.IsLinkBetween(w.Link, faults.Consumer, faults.Broker):
			subscribed++
		case label.Of(w.Label) != label.Publish || !history.IsLinkBetween(w.Link, e.publisher, faults.Broker):
		case !strings.HasPrefix(w.Error, "404: NOT_FOUND - no exchange"):
			return 0
		case subscribed >= len(e.observation.view.Trial.Consumers):
			n++
		}
	}
	return n
}

// countPollsThatFoundRows counts the relays' statements that returned rows of a table which the app wrote.
func (e missingEvent) countPollsThatFoundRows() (n int) {
	tables := e.observation.traffic.summarizeBetween(faults.App, faults.Postgres).writtenTables
	for _, x := range e.observation.view.Exchanges() {
		if x.ReplyDelivered() && x.Reply.Wire.Rows != 0 && history.IsLinkBetween(x.Link, e.publisher, faults.Postgres) && slices.Contains(tables, label.Of(x.Label).WordsAfterVerb()) {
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

const streamConflictAdvice = "your service creates its own stream, but the harness had already created one for these subjects: name your stream in the manifest, and the harness creates none: broker: {stream: ORDERS, topics: ['orders.>']}"

// AdviceForStreamConflict returns the fix for a target that could not create its NATS stream, because the
// harness's stream already has the same subjects. It returns "" if that did not happen.
func AdviceForStreamConflict(h []history.Event) string {
	if slices.ContainsFunc(h, func(e history.Event) bool {
		return e.Wire != nil && isSubjectsOverlapError(e.Wire.Label+": "+e.Wire.Error)
	}) {
		return streamConflictAdvice
	}
	return ""
}

// isSubjectsOverlapError reports whether an error is JetStream's code 10065: another stream has these subjects.
func isSubjectsOverlapError(err string) bool {
	return strings.HasPrefix(err, "api stream.") && (strings.Contains(err, "10065") || strings.Contains(err, "subjects overlap"))
}
