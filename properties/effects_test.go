package properties

import (
	"strings"
	"testing"
)

func resultOf(t *testing.T, h []Event, property string) Result {
	t.Helper()
	for _, r := range Judge(h).Results {
		if r.Property == property {
			return r
		}
	}
	t.Fatalf("nothing is said of %s", property)
	return Result{}
}

// If no effect is found at all, the rule doubts the applied query only if the links allow for hidden effects.
func TestNoEffectAtAll(t *testing.T) {
	const doubt = "the applied query may look in the wrong place"
	const consumer = "consumer.0/postgres"
	insert := Wire{What: WireReply, Write: true, Rows: 1}
	for _, c := range []struct {
		name string
		does func(*builder) *builder
		want Verdict
	}{
		{"the consumer wrote something", func(b *builder) *builder {
			return b.deliver("o1").next(consumer, "begin", request, reply).next(consumer, "insert effects", request, insert).next(consumer, "commit", request, Wire{What: WireReply, Ended: "commit"})
		}, UnknownResult},
		{"the app wrote something for it", func(b *builder) *builder { return b.deliver("o1").sql(consumer, "select").sql(app, "commit") }, UnknownResult},
		{"the consumer has no database here", func(b *builder) *builder { return b.deliver("o1") }, UnknownResult},
		{"the consumer could not be read", func(b *builder) *builder {
			return b.deliver("o1").sql(consumer, "select").wire("consumer.0/broker", Wire{What: WireOpaque, Error: "TLS"})
		}, UnknownResult},
		{"the consumer rolled it back", func(b *builder) *builder {
			return b.deliver("o1").next(consumer, "begin", request, reply).next(consumer, "insert effects", request, insert).sql(consumer, "rollback").sql(consumer, "commit idle")
		}, Fail},
		{"the consumer was given nothing", func(b *builder) *builder {
			return b.next("consumer.0/broker", "connect", request, reply).sql(consumer, "commit")
		}, Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := c.does(begin("o1").place("o1").relay("o1")).drain(BasisPendingZero).end()
			result := resultOf(t, h, AppliedOnce)
			doubted := has(result.Why, doubt)
			if result.Verdict != c.want || doubted != (c.want == UnknownResult) {
				t.Errorf("%s, because %q", result.Verdict, result.Why)
			}
		})
	}
}

func TestAnUncommittedPublishIsTold(t *testing.T) {
	in := func(label, transaction string, w Wire) func(*builder) {
		return func(b *builder) { w.Transaction = transaction; b.next(broker, label, w) }
	}
	publish := in("publish", "1", Wire{What: WireOneWay, Order: "o1", EventID: "e-o1"})
	for _, c := range []struct {
		name string
		does []func(*builder)
		want string
	}{
		{"never committed", []func(*builder){publish, in("tx.commit", "1", Wire{What: WireHeld})}, "no tx.commit for it reached the broker"},
		{"another one committed", []func(*builder){publish, in("tx.commit", "2", request)}, "no tx.commit for it reached the broker"},
		{"rolled back", []func(*builder){publish, in("tx.rollback", "1", request)}, "the client rolled it back"},
		{"committed", []func(*builder){publish, in("tx.commit", "1", request)}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := begin("o1").place("o1")
			for _, do := range c.does {
				do(b)
			}
			result := resultOf(t, b.drain(BasisPendingZero).end(), NoLostEvent)
			if result.Verdict != Fail || len(result.Violations) != 1 {
				t.Fatalf("%s, because %q", result.Verdict, result.Why)
			}
			told := strings.Join(result.Violations[0].Evidence, "\n")
			if strings.Contains(told, "did not commit") != (c.want != "") || !strings.Contains(told, c.want) {
				t.Errorf("want %q in\n%s", c.want, told)
			}
		})
	}
}
