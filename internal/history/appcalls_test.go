package history

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestTheAppCommitsForTheConsumerThatWaits(t *testing.T) {
	worker, other := faults.ConsumerNamed("worker"), faults.ConsumerNamed("other")
	call := func(program faults.Role, id int64, isAnswer bool) Event {
		return Event{Kind: KindAppCall, AppCall: &AppCall{Program: program, ID: id, IsAnswer: isAnswer}}
	}
	request := Event{Kind: KindCall, Call: &Call{Order: "o1", Instance: "app.0"}}
	for name, c := range map[string]struct {
		before []Event
		want   faults.Role
	}{
		"no call":          {nil, ""},
		"an open call":     {[]Event{call(worker, 1, false)}, worker},
		"an answered call": {[]Event{call(worker, 1, false), call(worker, 1, true)}, ""},
		"one of two calls": {[]Event{call(worker, 1, false), call(other, 2, false), call(worker, 1, true)}, other},
		"two programs":     {[]Event{call(worker, 1, false), call(other, 2, false)}, ""},
		"a client as well": {[]Event{request, call(worker, 1, false)}, ""},
	} {
		commit := Event{Kind: KindWire, Wire: &Wire{Link: "app.0/postgres", Conn: 1, Exchange: 1, What: WireRequest, Label: "update accounts"}}
		events := append(c.before, commit, call(other, 9, false))
		for i := range events {
			events[i].Seq = i + 1
		}
		v := NewView(events)
		if got := v.AppCallers()(v.Exchanges()[0]).Only(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
