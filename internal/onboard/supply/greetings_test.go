package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestAnUnansweredGreetingLeadsToTheNext(t *testing.T) {
	in := preparedInit(t, true, nil)
	declined := func(offered isolate.Protocol) []isolate.Attempt {
		return []isolate.Attempt{{Host: "localhost", Port: 7001, Offered: offered, HasDeclined: offered != ""}}
	}
	answered := append(declined("mysql"), isolate.Attempt{Host: "localhost", Port: 7001, Protocol: "mysql", LedTo: isolate.LedToDatabase})
	if in.hasDeclinedGreeting(answered) || !in.hasDeclinedGreeting(declined("mysql")) {
		t.Error("only an address without any answer needs another start")
	}
	for _, step := range [][2]string{{"mysql", "smtp"}, {"smtp", "nats"}, {"nats", "other"}, {"", ""}} {
		why := adapted(t, in, &watch.Findings{Attempts: declined(isolate.Protocol(step[0]))})
		if got := in.svc.Draft.Manifest.Protocols["localhost:7001"]; why == "" || got != step[1] {
			t.Errorf("after %q comes %q, want %q: %s", step[0], got, step[1], why)
		}
	}
	if in.hasDeclinedGreeting(declined("mysql")) {
		t.Error("the search does not end")
	}
}
