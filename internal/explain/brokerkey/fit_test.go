package brokerkey

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestTheKeyThatFits(t *testing.T) {
	relay := func(use frame.DestinationUse, kind frame.DestinationKind, name string, subjects ...string) Use {
		return Use{faults.Relay, frame.Destination{Kind: kind, Name: name, Use: use, Subjects: subjects}}
	}
	published := func(name string) Use { return relay(frame.Published, "", name) }
	key := func(kind string, topics ...string) manifest.Broker {
		return manifest.Broker{Kind: kind, Topics: topics}
	}
	for name, c := range map[string]struct {
		current   manifest.Broker
		uses      Uses
		want      string // is empty if the key fits
		isRefusal bool
	}{
		"a missing exchange":     {key("rabbitmq"), Uses{published("shop"), relay(frame.Missed, frame.Exchange, "shop")}, "{kind: rabbitmq, topics: [shop]}", true},
		"a look before creating": {key("rabbitmq"), Uses{relay(frame.Missed, frame.Exchange, "shop"), relay(frame.Declared, frame.Exchange, "shop"), published("shop")}, "", false},
		"other settings":         {key("rabbitmq", "shop"), Uses{relay(frame.Conflicted, frame.Exchange, "shop")}, `{kind: rabbitmq, topics: ["shop*"]}`, true},
		"a missing queue":        {key("rabbitmq"), Uses{relay(frame.Missed, frame.Queue, "kitchen")}, "{kind: rabbitmq, queues: [kitchen]}", true},
		"any topic":              {key("kafka"), Uses{published("shop")}, "", false},
		"an unread topic":        {key("kafka", "orders"), Uses{published("shop")}, "{kind: kafka, topics: [orders, shop]}", false},
		"a missing topic":        {key("kafka"), Uses{relay(frame.Missed, frame.Topic, "shop")}, "{kind: kafka, topics: [shop]}", true},
		"a queue of SQS":         {key("sqs"), Uses{relay(frame.Missed, frame.Queue, "shop")}, "{kind: sqs, topics: [shop]}", true},
		"a subject with an id":   {key("nats"), Uses{published("shop.17.v1"), published("shop.18.v1")}, `{kind: nats, topics: ["shop.*.v1"]}`, false},
		"a call":                 {key("nats"), Uses{published("price"), relay(frame.Called, frame.Subject, "price")}, "", false},
		"an expected stream":     {key("nats", "shop"), Uses{relay(frame.Missed, frame.Stream, "SHOP")}, "{kind: nats, existing-stream: SHOP, topics: [shop]}", true},
		"a stream of its own":    {key("nats"), Uses{relay(frame.Declared, frame.Stream, "SHOP", "shop.>"), published("shop.a")}, `{kind: nats, stream: SHOP, topics: ["shop.>"]}`, false},
	} {
		p, want := c.uses.Fit(c.current), ""
		if c.want != "" {
			want = "write this line in the manifest: broker: " + c.want
		}
		if _, fix := p.Advice(faults.Relay); fix != want || (p.AdviceForFailure(faults.Relay) != "") != c.isRefusal {
			t.Errorf("%s: the fix is %q for the reasons %v, want %q", name, fix, p.Reasons, want)
		}
		if what, _ := p.Advice(faults.App); what != "" {
			t.Errorf("%s: the app is blamed: %s", name, what)
		}
		if again := c.uses.Fit(p.Broker); len(again.Reasons) > 0 {
			t.Errorf("%s: the proposed key does not fit either: %v", name, again.Reasons)
		}
	}
}

func TestOnlyAClientThatHasNamedNoTopicMayMissAnUnnamedOne(t *testing.T) {
	use := func(role faults.Role, use frame.DestinationUse) Use {
		return Use{role, frame.Destination{Kind: frame.Topic, Name: "shop", Use: use}}
	}
	listed := use(faults.Relay, frame.Listed)
	for name, c := range map[string]struct {
		uses Uses
		want bool
	}{
		"only the list":       {Uses{listed}, true},
		"another role's list": {Uses{use(faults.App, frame.Listed)}, false},
		"a publish":           {Uses{listed, use(faults.Relay, frame.Published)}, false},
		"a created topic":     {Uses{listed, use(faults.Relay, frame.Declared)}, false},
	} {
		if got := c.uses.MayMissUnnamedTopic(faults.Relay); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestATopicThatKafkaCreatesLateIsSuppliedOnlyIfItsClientHasFailed(t *testing.T) {
	uses := Uses{{faults.App, frame.Destination{Kind: frame.Topic, Name: "shop", Use: frame.MissedAtFirst}}}
	for failed, want := range map[faults.Role]int{faults.App: 1, faults.Relay: 0} {
		if got := uses.AfterFailureOf(failed).Fit(manifest.Broker{Kind: "kafka"}).Broker.Topics; len(got) != want {
			t.Errorf("after a failure of the %s the topics are %v, want %d", failed, got, want)
		}
	}
	if got := uses.Fit(manifest.Broker{Kind: "kafka"}).Reasons; len(got) > 0 {
		t.Errorf("without a failure the key does not fit: %v", got)
	}
}
