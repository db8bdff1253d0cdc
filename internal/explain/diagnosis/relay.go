package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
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
	text := "the log holds " + lists.Count(n, "message")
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
	o := e.observation
	evidence := slices.Concat(o.traffic.evidence(e.publisher, faults.Postgres, o.servers), o.traffic.evidence(e.publisher, faults.Broker, o.servers), o.facts.logEvidence(e.publisher))
	return o.facts.failedStepIfTrialEnded("no event reached "+o.noun.The()+"'s log: "+why, fix, evidence...)
}

// unconnectedStep is the failed step for a publisher that works with Postgres and has not connected to its broker proxy.
func (e missingEvent) unconnectedStep(why, fix string) Step {
	o := e.observation
	why, fix = WithTLSAdvice(why, fix, DestinationsInTLS(o.facts.RefusedTLSByRole[e.publisher], brokers.Of(o.manifest.Broker.Kind)), o.manifest.TLS)
	return e.wrongStep(why, fix)
}

func (e missingEvent) explain() Step {
	if step, found := e.explainReceiver(); found {
		return step
	}
	if len(e.observation.facts.PublishedMessages) > 0 {
		return e.explainPublishedButNotStored()
	}
	o, relay := e.observation, "the relay"
	if o.manifest.Relay.InApp {
		relay = "the app, which is also the relay,"
	}
	hasTrialEnded := !o.facts.isTrialRunning
	if failed, found := o.traffic.findFailedHandshake(e.publisher, o.servers); found {
		return e.wrongStep(relay+" "+failed.what, failed.fix).markCertainIf(failed.isPermanent || o.facts.AreRelaysIdle)
	}
	if what, fix := o.facts.BrokerKey.Advice(e.publisher); what != "" {
		return e.wrongStep(what, fix)
	}
	// A relay that has not connected may still be starting. Only a connection past the proxies shows that it is not.
	bypassed := o.ledgers.bypassNote()
	switch {
	case slices.ContainsFunc(e.brokerTraffic.errors, isSubjectsOverlapError):
		return e.wrongStep(relay+" could not create its stream", streamConflictAdvice)
	case slices.ContainsFunc(e.brokerTraffic.errors, isBrokerLoginError) && e.brokerTraffic.countByKind[label.KindPublish]+e.brokerTraffic.countByKind[label.KindPublishOther] == 0: // checked first, because the relay may connect to Postgres only afterwards
		return e.wrongStep(fmt.Sprintf("%s connected to the %s, but the %s did not accept it", relay, o.noun, o.noun), brokerLoginAdvice(brokers.Of(o.manifest.Broker.Kind)))
	case e.brokerTraffic.wasConnected && !e.brokerTraffic.hasTraffic:
		return e.wrongStep(o.sentNoRequest(relay)).markCertainIf(e.keepsFindingRows())
	case !e.postgresTraffic.hasTraffic && !e.brokerTraffic.hasTraffic:
		fix := fmt.Sprintf("connect the %s to the addresses that it is given: %s; and %s", e.publisher, whereToFindAddress(faults.Postgres), whereToFindAddress(faults.Broker))
		if bypassed == "" {
			fix = notConnectedAdvice(e.publisher, fix)
		}
		return e.wrongStep(relay+" was seen on neither of its proxies"+bypassed, fix).markCertainIf(bypassed != "" || hasTrialEnded)
	case !e.postgresTraffic.hasTraffic:
		return e.wrongStep("nothing passed between "+relay+" and its proxy to "+o.servers.database.Noun+bypassed,
			o.adviceForUnusedProxy(e.publisher, faults.Postgres)).markCertainIf(bypassed != "" || hasTrialEnded)
	case !e.brokerTraffic.wasConnected && (bypassed != "" || e.keepsFindingRows()):
		return e.unconnectedStep(relay+" talked to "+o.servers.database.Noun+" and never connected to "+o.noun.The()+" through its proxy"+bypassed,
			"if it found the event, "+proxyAddressAdvice(e.publisher, faults.Broker)+"; otherwise check what its query excludes").markCertainIf(true)
	case !e.brokerTraffic.wasConnected: // many clients connect only at their first publish
		return e.unconnectedStep(relay+" talked to "+o.servers.database.Noun+" and published nothing through its proxy",
			e.adviceForUnreadEvent()+"; if it did find the event, "+proxyAddressAdvice(e.publisher, faults.Broker))
	}
	fix := e.adviceForUnreadEvent()
	// A mail client that requires STARTTLS does not send that command, unless the server's greeting offers it.
	if greetings := e.brokerTraffic.countByKind[label.KindConnect]; brokers.Of(o.manifest.Broker.Kind).TakesMail && greetings > 0 && len(e.brokerTraffic.errors) == 0 {
		step := e.wrongStep(relay+" greeted "+o.noun.The()+" "+lists.Count(greetings, "time")+" and sent no mail", o.unlessTLSIsOffered("if the client requires STARTTLS, %s; otherwise ")+fix)
		if greetings >= minFailuresToGiveUp && e.keepsFindingRows() {
			return step.markCertainIf(true)
		}
		return step.markPossibleOutboxBug()
	}
	if o.facts.Destinations.MayMissUnnamedTopic(e.publisher) {
		fix = "it asked for the list of topics, so if it expects its topic to exist, name that topic in broker.topics; otherwise " + fix
	}
	if len(e.brokerTraffic.errors) > 0 {
		fix = "check whether an error of " + o.noun.The() + " stopped it; otherwise " + fix
	}
	return e.wrongStep(relay+" talked to both servers and published nothing", fix).markPossibleOutboxBug()
}

// isBrokerLoginError reports whether an error, which begins with its label, refuses the client itself. Other errors
// may be a part of the protocol, such as Kafka's MEMBER_ID_REQUIRED.
func isBrokerLoginError(err string) bool {
	err = strings.ToLower(err)
	return strings.HasPrefix(err, string(label.Connect)+":") || slices.ContainsFunc(
		[]string{"sasl", "authenticat", "authoriz", "access_refused", "accessdenied", "permissions violation", "invalidclienttokenid"},
		func(word string) bool { return strings.Contains(err, word) })
}

// sentNoRequest describes a client that hangs up at the broker's greeting. A NATS client does so if it requires TLS.
func (o *observation) sentNoRequest(client string) (what, fix string) {
	return client + " opened a connection to " + o.noun.The() + " and sent no request", "read its log" + o.unlessTLSIsOffered("; if it requires TLS, %s")
}

// brokerLoginAdvice returns the fix for a client that the broker did not accept.
func brokerLoginAdvice(broker brokers.Descriptor) string {
	fix := "read its log; " + broker.Noun.The() + " needs the user and the password from " + whereToFindAddress(faults.Broker) +
		"; some clients do not read them from the URL, so pass {{.Broker.User}} and {{.Broker.Password}}"
	if broker.HasVirtualHosts {
		fix += "; the virtual host is {{.Stream}}, not /"
	}
	return fix
}

// adviceForUnreadEvent returns the fix for a relay that runs, but seems not to have found the event.
func (e missingEvent) adviceForUnreadEvent() string {
	m := e.observation.manifest
	fix := "check that it reads what the app writes (" + e.observation.trafficSinceCall().summarizeBetween(faults.App, faults.Postgres).describeWrittenTables() + ")"
	if m.Drain.IsStated() {
		fix += fmt.Sprintf(", and often enough: an event must be published within drain.seconds (%g s)", m.Drain.Seconds)
	} else {
		fix += "; if it publishes on a slow timer, shorten that timer for the test, or write its period as drain.seconds"
	}
	if m.Relay.Replicas > 1 && !m.Limits.Partitioned {
		fix += fmt.Sprintf("; only one of its %d replicas was started: if each has its own part of the events, write limits: {partitioned: true}", m.Relay.Replicas)
	}
	return fix
}

// explainPublishedButNotStored says why the broker kept none of the messages that were published.
func (e missingEvent) explainPublishedButNotStored() Step {
	f := e.observation.facts
	fixTopics := func(noun, names string) string {
		return fmt.Sprintf("publish to {{.Topic}} (the variable %s), or name the %s in the manifest: broker: {topics: [%s]}", targets.EnvTopic, noun, names)
	}
	misrouted := slices.DeleteFunc(slices.Clone(f.PublishedMessages), func(m Message) bool { return len(f.Subjects) == 0 || brokers.MatchesSubject(f.Subjects, m.Subject) })
	if len(misrouted) > 0 {
		subjects, from := quoteAll(subjectsOf(misrouted)), history.InstanceOf(misrouted[0].Link)
		return e.wrongStep(fmt.Sprintf("a message of %s was published to the subject %s, and the trial's stream takes %s", from, subjects, quoteAll(f.Subjects)),
			fixTopics("subjects", subjects)).markCertainIf(e.isRoutingMistakeCertain(misrouted))
	}
	subjects, fix := quoteAll(subjectsOf(f.PublishedMessages)), fmt.Sprintf("check what the %s answered", e.observation.noun)
	// On RabbitMQ, the exchange or the queue may be missing only because the consumer could not declare it.
	if failed, found := e.observation.traffic.findFailedHandshake(faults.Consumer, e.observation.servers); found && brokers.Of(f.Manifest.Broker.Kind).HasExchanges {
		return e.wrongStep("a message was published to "+subjects+", but the consumer "+failed.what, failed.fix).markCertainIf(failed.isPermanent)
	}
	hasExchanges := brokers.Of(f.Manifest.Broker.Kind).HasExchanges
	refusals, haveConsumersSubscribed := e.countMissingExchangeErrors()
	if what, fix := f.BrokerKey.Advice(e.publisher); what != "" {
		// Without confirms, no publish gets an answer. A consumer that has not subscribed may still declare the exchange.
		return e.wrongStep(what, fix).markCertainIf(refusals >= minFailuresToGiveUp ||
			(haveConsumersSubscribed || !hasExchanges) && e.isRoutingMistakeCertain(f.PublishedMessages))
	}
	if refusals > 0 {
		return e.wrongStep("a message was published to "+subjects+", and there is no such exchange", fixTopics("exchanges", subjects)).markCertainIf(refusals >= minFailuresToGiveUp)
	}
	if hasExchanges {
		fix = "bind a queue to the exchange, because RabbitMQ drops a message that no queue takes: name the queues that exist in production, broker: {queues: [...]}, or let the consumer declare and bind its own before the relay starts"
	}
	return e.wrongStep("a message was published to "+subjects+", and "+e.observation.noun.The()+" did not keep it", fix)
}

// isRoutingMistakeCertain reports whether the misrouted messages name the order. In addition, the relays must be idle,
// or must keep sending these messages.
func (e missingEvent) isRoutingMistakeCertain(misrouted []Message) bool {
	ofOrder := len(slices.DeleteFunc(slices.Clone(misrouted), func(m Message) bool { return len(e.observation.ruleAdvisor().rulesThatFindOrder(m)) == 0 }))
	return ofOrder >= minFailuresToGiveUp || ofOrder > 0 && e.observation.facts.AreRelaysIdle
}

// countMissingExchangeErrors returns the number of publishes that RabbitMQ refused because their exchange does not
// exist. A consumer may create the exchange, so a publish counts only after all consumers have subscribed. The
// number is 0 if any publish got another answer.
func (e missingEvent) countMissingExchangeErrors() (n int, haveConsumersSubscribed bool) {
	subscribed, hasOtherAnswer := 0, false
	for _, event := range e.observation.view.Events {
		switch w := event.Wire; {
		case w == nil || w.What != history.WireReply && w.What != history.WireAnswered:
		case label.KindOf(w.Label) == label.KindSubscribe && history.PassesBetween(w, faults.Consumer, faults.Broker):
			subscribed++
		case !label.KindOf(w.Label).IsPublish() || !history.PassesBetween(w, e.publisher, faults.Broker):
		case !strings.HasPrefix(w.Error, "404: NOT_FOUND - no exchange"):
			hasOtherAnswer = true
		case subscribed >= len(e.observation.view.Trial.Consumers):
			n++
		}
	}
	if hasOtherAnswer {
		n = 0
	}
	return n, subscribed >= len(e.observation.view.Trial.Consumers)
}

// keepsFindingRows reports whether one statement of a relay has returned rows of a table that the app wrote, again and
// again for longer than the delivery deadline. Such a relay has had both a reason and the time to publish.
func (e missingEvent) keepsFindingRows() bool {
	o := e.observation
	tables, deadline := o.trafficSinceCall().summarizeBetween(faults.App, faults.Postgres).writtenTables, o.manifest.Drain
	timesByStatement := map[string][]time.Duration{}
	for _, x := range relayStatements(o.view) {
		if x.Reply.Wire.Rows != 0 && slices.Contains(tables, x.Label.WordsAfterVerb()) {
			statement := x.LinkName + " " + string(x.Label.WithoutIdle())
			times := append(timesByStatement[statement], x.Reply.At)
			if len(times) > max(minFailuresToGiveUp, deadline.Polls) && x.Reply.At-times[0] > deadline.Time() {
				return true
			}
			timesByStatement[statement] = times
		}
	}
	return false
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
