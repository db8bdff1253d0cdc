package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/targets"
)

// checkEventApplied checks that each consumer applied an event of the broker's log.
func (o *observation) checkEventApplied() Step {
	consumers := o.view.Trial.Consumers
	if control := o.view.EffectBeforeDelivery(); control != nil && !o.manifest.HasBuiltinConsumer() {
		effect := control.Applied[0]
		return o.facts.failedStepIfTrialEnded(
			fmt.Sprintf("the applied query returns an effect of %s while the event is held back at its %s, so it cannot show a missing effect", effect.Consumer, control.Stop),
			"make consumer.applied count only what the consumer writes. If the consumer updates a row, test the new value, as in WHERE status = 'confirmed'",
			fmt.Sprintf("before any delivery, applied returned: %s | %s | %d", truncate(effect.EventID), truncate(effect.Consumer), effect.Count)).markCertainIf(true)
	}
	if missing := slices.DeleteFunc(slices.Clone(consumers), o.ledgers.hasApplied); len(missing) > 0 {
		program := o.view.Trial.ProgramWith(missing[0])
		missing = slices.DeleteFunc(missing, func(name string) bool { return o.view.Trial.ProgramWith(name) != program })
		return missingEffect{o.withOnlyConsumer(program), missing}.explain()
	}
	if !manifest.HasOwnConsumer(o.manifest) {
		return okStep(strings.Join(consumers, ", ") + ", the harness's own consumer")
	}
	return o.checkStateAfter(strings.Join(consumers, ", "))
}

// withOnlyConsumer returns the observation as if one of several programs were the manifest's consumer. The traffic of another
// one would hide where this one has failed.
func (o observation) withOnlyConsumer(program faults.Role) *observation {
	for _, c := range manifest.ConsumersOf(o.manifest) {
		if c.Key == string(program) {
			o.manifest.Consumer, o.manifest.State = &c.Consumer, c.State
		}
	}
	o.traffic = maps.Clone(o.traffic)
	maps.DeleteFunc(o.traffic, func(link string, _ []*history.Wire) bool { return history.IsOfOtherConsumer(link, program) })
	process := history.GuestsOf(o.view.Trial).ProcessOf(program)
	for _, x := range o.view.Exchanges() {
		if process != program && x.IsOf(program) {
			o.traffic.addAs(program.Instance(x.Link.Index).To(x.Link.Server), x)
		}
	}
	o.facts.LogTailByInstance = map[string]string{faults.Consumer.Instance(0).String(): o.facts.LogTailByInstance[process.Instance(0).String()]}
	return &o
}

// missingEffect explains why some consumers have no effect although the event could be read.
type missingEffect struct {
	observation *observation
	consumers   []string
}

func (e missingEffect) wrongStep(why, fix string) Step {
	o := e.observation
	backlog := formatFirstItems(o.view.LatestReading(history.LedgerBroker).Broker, o.noun.The()+" knows no consumer", func(b history.Backlog) string {
		return fmt.Sprintf("the %s's consumer %s: %d not delivered yet, %d delivered and not acknowledged", o.noun, truncate(b.Consumer), b.Pending, b.Unacked)
	})
	if len(o.view.Trial.Consumers) > 0 {
		backlog = append(o.ledgers.effectEvidence(), backlog...)
	}
	evidence := slices.Concat(backlog,
		o.traffic.evidence(faults.Consumer, faults.Broker, o.servers), o.traffic.evidence(faults.Consumer, faults.Postgres, o.servers), o.facts.logEvidence(faults.Consumer))
	what := fmt.Sprintf("no effect of %s is seen: %s", strings.Join(e.consumers, ", "), why)
	return o.facts.failedStepIfTrialEnded(what, fix, evidence...).markCertainIf(!o.facts.isTrialRunning && o.manifest.Consumer != nil)
}

func (e missingEffect) explain() Step {
	o := e.observation
	if o.manifest.Consumer == nil {
		return e.explainBuiltinConsumer()
	}
	if step, found := e.explainUnknownConsumerOrEventID(); found {
		return step.markCertainIf(o.allEventsPublished() || !o.facts.isTrialRunning)
	}
	if step, found := e.explainByTraffic(); found {
		return step
	}
	if f := manifest.FootprintOf(*o.manifest.Consumer); len(f) > 0 {
		return e.wrongStep(fmt.Sprintf("a message was delivered and the consumer wrote into %s, but it did not commit all of %s", o.traffic.summarizeBetween(faults.Consumer, faults.Postgres).describeWrittenTables(), f),
			"if the consumer is meant to have changed, correct its key effects").markPossibleOutboxBug()
	}
	query := truncate(o.manifest.Consumer.Applied)
	others := strings.Join(slices.DeleteFunc(slices.Clone(o.manifest.Consumer.Names), func(name string) bool { return slices.Contains(e.consumers, name) }), ", ")
	if others != "" {
		return e.wrongStep("a message was delivered, and the applied query finds only the effect of "+others,
			fmt.Sprintf("check why %s applies nothing while %s does, or how the applied query spells its name: %s", strings.Join(e.consumers, ", "), others, query)).markPossibleOutboxBug()
	}
	return e.wrongStep(fmt.Sprintf("a message was delivered and the consumer wrote into %s, but the applied query does not find the effect", o.traffic.summarizeBetween(faults.Consumer, faults.Postgres).describeWrittenTables()),
		"make the applied query return event id, consumer and the number of effects from the table that the consumer writes: "+query)
}

// explainByTraffic looks for the step at which a message's way into the consumer's tables ended.
func (e missingEffect) explainByTraffic() (Step, bool) {
	o := e.observation
	if failed, found := o.traffic.findFailedHandshake(faults.Consumer, o.servers); found {
		return e.wrongStep("the consumer "+failed.what, failed.fix).markCertainIf(failed.isPermanent || !o.facts.isTrialRunning), true
	}
	if advice := o.facts.BrokerKey.AdviceForFailure(faults.Consumer); advice != "" {
		return e.wrongStep(o.noun.The()+" refused a request of the consumer", advice), true
	}
	const readLog = "read the consumer's log to see what happened to the message"
	db, broker := o.traffic.summarizeBetween(faults.Consumer, faults.Postgres), o.traffic.summarizeBetween(faults.Consumer, faults.Broker)
	switch {
	case broker.wasConnected && !broker.hasTraffic:
		return e.wrongStep(o.sentNoRequest("the consumer")), true
	case !broker.hasTraffic:
		return e.wrongStep("nothing passed between the consumer and its proxy to "+o.noun.The()+o.ledgers.bypassNote(), o.adviceForUnusedProxy(faults.Consumer, faults.Broker)), true
	case broker.countByKind[label.KindDeliver] == 0:
		return e.wrongStep(fmt.Sprintf("the consumer talked to the %s, and no message was delivered to it", o.noun), subscriptionAdvice(brokers.Of(o.manifest.Broker.Kind))), true
	case len(o.view.Trial.Called) > 0:
		return e.wrongStep("a message was delivered, and the consumer did not make all calls and commits of its key effects",
			"check each call's path, and the address of its destination; then "+readLog), true
	case !db.hasTraffic:
		return e.wrongStep("a message was delivered, and nothing passed between the consumer and its proxy to "+o.servers.database.Noun+o.ledgers.bypassNote(), proxyAddressAdvice(faults.Consumer, faults.Postgres)), true
	case !db.hasWrite && !db.hasCommit:
		return e.wrongStep("a message was delivered, and the consumer wrote nothing to "+o.servers.database.Noun, readLog), true
	case broker.countByKind[label.KindAck] == 0 && !db.hasCommit:
		return e.wrongStep("a message was delivered, and the consumer neither committed nor acknowledged it", readLog), true
	}
	return Step{}, false
}

// explainBuiltinConsumer blames the machine only if the traffic shows no other reason.
func (e missingEffect) explainBuiltinConsumer() Step {
	const subject, readLog = "this is the harness's own consumer, and ", "read the consumer's log and the server's errors"
	o := e.observation
	db, broker := o.traffic.summarizeBetween(faults.Consumer, faults.Postgres), o.traffic.summarizeBetween(faults.Consumer, faults.Broker)
	backlog := o.view.LatestReading(history.LedgerBroker).Broker
	hasNoBacklog := len(backlog) > 0 && !slices.ContainsFunc(backlog, func(b history.Backlog) bool { return b.Pending > 0 || b.Unacked > 0 })
	switch {
	case len(db.errors) > 0:
		return e.wrongStep(subject+o.servers.database.Noun+" answered it with an error", readLog)
	case broker.countByKind[label.KindDeliver] == 0 && hasNoBacklog:
		_, fix := o.facts.BrokerKey.Advice(o.view.Publisher())
		return e.wrongStep(subject+o.noun.The()+" has no message for it", cmp.Or(fix, "check that broker.topics names the destination of the events"))
	}
	return e.wrongStep(subject+"it did not finish in time", readLog+"; if they show nothing wrong, try again when the machine is less busy")
}

// explainUnknownConsumerOrEventID looks for effects whose consumer is not in the manifest, or whose event id is not in the broker's log.
func (e missingEffect) explainUnknownConsumerOrEventID() (Step, bool) {
	l, consumers := e.observation.ledgers, e.observation.view.Trial.Consumers
	var unknownNames []string
	for _, effect := range l.effects {
		if !slices.Contains(consumers, effect.Consumer) {
			unknownNames = appendUnique(unknownNames, effect.Consumer)
		}
	}
	if slices.Sort(unknownNames); len(unknownNames) > 0 {
		return e.wrongStep(fmt.Sprintf("the applied query returns the consumer %s, but the manifest names %s", quoteAll(unknownNames), quoteAll(consumers)),
			"spell consumer.names as the second column of the applied query does"), true
	}
	for _, effect := range l.effects {
		if slices.Contains(e.consumers, effect.Consumer) && !l.isInLog(effect.EventID) {
			return e.wrongStep(fmt.Sprintf("the applied query returns the event id %q, but the %s's log has %q", truncate(effect.EventID), e.observation.noun, truncate(l.brokerLog[0].EventID)),
				"make the first column of the applied query the value that event.id finds: "+e.observation.manifest.Event.ID), true
		}
	}
	return Step{}, false
}

// subscriptionAdvice says how a consumer receives the trial's messages from this broker.
func subscriptionAdvice(broker brokers.Descriptor) string {
	switch {
	case broker.HasExchanges:
		return fmt.Sprintf("consume from a queue that is bound to the exchange {{.Topic}} (the variable %s), in the virtual host of {{.Broker.URL}}", targets.EnvTopic)
	case broker.HasConsumerGroups:
		return fmt.Sprintf("join a consumer group that subscribes to {{.Topic}} (the variable %s) and begins at the earliest offset", targets.EnvTopic)
	case broker.MayBeCache:
		return "read the key or channel that the event is sent to, with the relay's database number and key prefix"
	case broker.HasStreams:
		return fmt.Sprintf("create a JetStream consumer on the stream {{.Stream}} (the variable %s), for all subjects or for {{.Topic}}", targets.EnvStream)
	}
	return fmt.Sprintf("receive from the queue that the event is sent to: {{.Topic}} (the variable %s), or a queue in broker.topics; each consumer needs a queue of its own", targets.EnvTopic)
}
