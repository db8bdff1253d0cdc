package properties

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// toEndpoint turns the trial into one whose events end at an HTTP endpoint.
func (b *builder) toEndpoint() *builder {
	b.trial.Destination, b.trial.Consumers, b.trial.Roles, b.backlog = brokers.HTTP, nil, []string{"app", "relay"}, nil
	return b
}

// refusedBeforeRollback has the app send the event of o2 inside its transaction, and roll back after the error.
func refusedBeforeRollback() *builder {
	b := begin("o1", "o2").toEndpoint().place("o1").relay("o1").call("o2").sql(app, "begin", work)
	b.next("app.0/broker", "publish", Wire{What: WireRequest, Order: "o2", EventID: "e-o2"}, Wire{What: WireReply, Error: "503: Service Unavailable"})
	return b.sql(app, "rollback").answer("o2", Failed)
}

func TestEventsThatEndAtAnEndpoint(t *testing.T) {
	withIDs := func(ids ...string) *builder {
		b := begin("o1", "o2", "o3").toEndpoint().place("o1", "o2", "o3").relay("o1", "o2", "o3")
		for i, id := range ids {
			b.log[i].EventID = id
		}
		return b
	}
	retriedAs := func(id string) *builder {
		b := begin("o1").toEndpoint().place("o1").relay("o1", "o1")
		b.trial.Baseline, b.log[1].EventID = &Baseline{Events: map[string]int{"o1": 1}}, id
		return b
	}
	sentByApp := begin("o1").toEndpoint().place("o1").publish("app.0/broker", "o1").sql(relay, "select outbox idle")
	onBroker := begin("o1").toEndpoint().place("o1").relay("o1")
	onBroker.trial.Destination = ""
	for name, c := range map[string]struct {
		*builder
		verdict Verdict
		text    string
	}{
		"no consumer is needed":        {withIDs(), Pass, "applied-once has checked only that each event keeps an id of its own"},
		"the relay is only a fallback": {sentByApp, Pass, ""},
		"a broker needs a consumer":    {onBroker, UnknownResult, "no consumer's effects were read"},
		"a retry keeps its id":         {retriedAs("e-o1"), Pass, ""},
		"a retry has a new id":         {retriedAs("new"), Fail, "published again under another id"},
		"two orders share an id":       {withIDs("a", "b", "b"), Fail, "the events of o2 and o3 have the same id"},
		"the id rule finds no id":      {withIDs("a", "a", "a"), UnknownResult, "does not tell events apart"},
		"an event is never accepted":   {begin("o1", "o2").toEndpoint().place("o1", "o2").relay("o1"), Fail, "o2 was committed and the endpoint never accepted its event"},
		"a refused ghost":              {refusedBeforeRollback(), Fail, "the endpoint got and refused an event of o2, which never committed"},
	} {
		j := Judge(c.drain(BasisPendingZero).end())
		text, _ := json.Marshal(j)
		if j.Verdict != c.verdict || !strings.Contains(string(text), c.text) || c.trial.Destination != "" && strings.Contains(string(text), "he broker") {
			t.Errorf("%s: want %s with %q: %s", name, c.verdict, c.text, text)
		}
	}
}

func TestARefusedPublishIsNoGhostOnABroker(t *testing.T) {
	b := refusedBeforeRollback()
	b.trial.Destination = ""
	if j := Judge(b.drain(BasisPendingZero).end()); slices.ContainsFunc(j.Results, func(r Result) bool { return r.Verdict == Fail }) {
		t.Errorf("%+v", j)
	}
}

// A receiver may commit its effect and lose its answer. Only an effect shows that, and a consumer that keeps a state has none.
func TestALostAnswerIsExcusedOnlyByAnEffect(t *testing.T) {
	for _, consumers := range [][]string{{"billing"}, nil} {
		b := begin("o1", "o2").toEndpoint()
		b.trial.Consumers, b.trial.Roles = consumers, []string{"app", "relay", "consumer"}
		b.place("o1", "o2").relay("o1").next("relay.0/broker", "publish", Wire{What: WireRequest, Order: "o2", EventID: "e-o2"}).closed("relay.0/broker")
		for _, name := range consumers {
			b.effect(name, "o1", 1).effect(name, "o2", 1)
		}
		j := Judge(b.drain(BasisPendingZero).end())
		isLost := slices.ContainsFunc(j.Results, func(r Result) bool { return r.Property == NoLostEvent && r.Verdict == Fail })
		if isLost != (consumers == nil) {
			t.Errorf("with the consumers %q, the event is lost: %v\n%+v", consumers, isLost, j)
		}
	}
}

func TestTheAppsOwnWordsAreQuotedAsTheyAre(t *testing.T) {
	const own = "the broker of this trade is unknown"
	h := refusedBeforeRollback().drain(BasisComplete).end()
	for _, e := range h {
		if e.Answer != nil && e.Answer.Order == "o2" {
			e.Answer.Error = own
		}
	}
	if text := render(Judge(h)); !strings.Contains(text, own) || !strings.Contains(text, "the endpoint got and refused") {
		t.Errorf("want the app's error unchanged, in a violation about the endpoint:\n%s", text)
	}
}
