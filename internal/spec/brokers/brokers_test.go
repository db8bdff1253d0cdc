package brokers

import (
	"slices"
	"strings"
	"testing"
)

func TestDescriptorsAreCompleteAndDistinct(t *testing.T) {
	seen := map[string]bool{}
	for _, d := range All() {
		fields := map[string]string{"Kind": string(d.Kind), "Title": d.DisplayName, "Noun": string(d.Noun)}
		if d.IsAbsent { // there is nothing for a report to name
			delete(fields, "Noun")
		}
		if !d.IsFinal { // the built-in consumer finds its broker by the scheme
			fields = map[string]string{
				"Kind": string(d.Kind), "Title": d.DisplayName, "Scheme": d.ServerURLScheme, "ClientScheme": d.ClientURLScheme, "Port": d.DefaultPort, "TopicNoun": d.WordForTopic,
			}
		}
		if d.MayBeCache { // a trial empties such a server, so it is never the user's
			delete(fields, "Scheme")
		}
		for field, value := range fields {
			if value == "" || seen[field+" "+value] {
				t.Errorf("%s: the %s %q is empty, or another broker has it too", d.Kind, field, value)
			}
			seen[field+" "+value] = true
		}
		if got := Of(string(d.Kind)).Kind; got != d.Kind {
			t.Errorf("Of(%q) returns the descriptor of %s", d.Kind, got)
		}
	}
}

func TestAnEmptyOrUnknownKindIsTheDefault(t *testing.T) {
	for _, kind := range []string{"", "pigeon"} {
		if got := Of(kind).Kind; got != Default {
			t.Errorf("Of(%q) returns the descriptor of %s", kind, got)
		}
	}
}

func TestCheckTopic(t *testing.T) {
	for kind, names := range map[Kind]struct{ valid, invalid []string }{
		NATS:     {[]string{"orders", "orders.*.eu", "orders.>"}, []string{"a..b", "a b", ">.a", "a*"}},
		RabbitMQ: {[]string{"orders", "a b"}, []string{"amq.topic", strings.Repeat("x", 256)}},
		Kafka:    {[]string{"orders.v1", "orders-*"}, []string{"a/b", strings.Repeat("x", 250)}},
		HTTP:     {[]string{"/", "/hooks/*"}, []string{"hooks", "http://a.test/hooks", "/hooks?a=1"}},
		SQS:      {[]string{"orders.fifo", "orders_*"}, []string{"orders.v1", strings.Repeat("x", 81)}},
	} {
		for _, name := range slices.Concat(names.valid, names.invalid) {
			if err := Of(kind).CheckTopic(name); (err == nil) != slices.Contains(names.valid, name) {
				t.Errorf("%s, %q: got %v", kind, name, err)
			}
		}
	}
}

func TestTheNounOfADestination(t *testing.T) {
	for kind, want := range map[Kind][4]string{
		NATS: {"the broker", "the broker's log holds", "is in the broker's log", "its event never reached the broker's log"},
		HTTP: {"the endpoint", "the endpoint has accepted", "was accepted by the endpoint", "the endpoint never accepted its event"},
	} {
		n := Of(kind).Noun
		if got := [4]string{n.The(), n.LogHolds(), n.IsInLog(), n.NeverGotEvent()}; got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}
