package properties

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

func (b *builder) restart(r Restart) *builder {
	server := string(r.Server)
	b.trial.Faults = []string{"restart " + server + " at clock 1ms"}
	return b.fault("fired", "restart", server).reading(Ledger{Name: LedgerRestart, Restart: &r}).fault("healed", "restart", server)
}

func TestWhatAServerLosesInARestartIsNoViolation(t *testing.T) {
	database := func(l ...Loss) Restart { return Restart{Server: faults.Postgres, Report: loss.Report{Losses: l}} }
	queues := func(l ...Loss) Restart {
		return Restart{Server: faults.Broker, Report: loss.Report{FilledQueues: []string{"kitchen", "billing"}, Losses: l}}
	}
	// In each of these trials, o2 or its event or its effects are missing in the end.
	eventMissing := func(r Restart) *builder {
		return begin("o1", "o2").place("o1", "o2").relay("o1").apply("o1").restart(r)
	}
	queuedBefore := func(r Restart) *builder {
		return begin("o1", "o2").place("o1", "o2").relay("o1").apply("o1").relay("o2").restart(r)
	}
	publishedAfter := func(r Restart) *builder { return eventMissing(r).relay("o2") }
	transient := Loss{Kind: loss.Messages, Name: "kitchen", IsBySetting: true}
	temporary := []Loss{{Kind: loss.Queue, Name: "kitchen", IsBySetting: true}, {Kind: loss.Queue, Name: "billing", IsBySetting: true}}
	listed := Ledger{Name: LedgerBroker, Broker: []Backlog{{Consumer: "kitchen"}, {Consumer: "billing"}}}
	withoutQueues := func(b *builder) *builder {
		b.backlog = []Backlog{{Consumer: "other"}}
		return b
	}
	for _, c := range []struct {
		name    string
		trial   *builder
		verdict Verdict
		blame   string
	}{
		{"PostgreSQL lost nothing", eventMissing(database()), Fail, ""},
		{"an asynchronous commit", eventMissing(database(Loss{Kind: loss.Commits, IsBySetting: true})), UnknownResult, "synchronous_commit"},
		{"an unlogged table", eventMissing(database(Loss{Kind: loss.Rows, Name: "outbox", IsBySetting: true})), UnknownResult, "the unlogged table outbox"},
		{"a lost commit without consequences", publishedAfter(database(Loss{Kind: loss.Commits, IsBySetting: true})).apply("o2"), Pass, ""},
		{"no queue held a message", queuedBefore(Restart{Server: faults.Broker}), Fail, ""},
		{"a transient message", queuedBefore(queues(transient)), UnknownResult, "transient messages"},
		{"a persistent message", queuedBefore(queues()), UnknownResult, "the broker: it lost queued messages"},
		{"a message that was delivered after the restart", queuedBefore(queues(transient)).deliver("o2").effect("billing", "o2", 1), Fail, ""},
		{"a message that was published after the restart", publishedAfter(queues(transient)), Fail, ""},
		{"a durable queue", publishedAfter(queues(Loss{Kind: loss.Queue, Name: "kitchen"})), UnknownResult, "it lost a durable queue"},
		{"a temporary queue that is declared again too late", publishedAfter(queues(temporary...)).reading(listed), UnknownResult, "not durable"},
		{"a temporary queue that is not declared again", withoutQueues(publishedAfter(queues(temporary...))), Fail, ""},
	} {
		j := Judge(c.trial.drain(BasisPendingZero).end())
		if j.Verdict != c.verdict || !strings.Contains(j.Blame, c.blame) || c.blame == "" && j.Blame != "" {
			t.Errorf("%s: the verdict is %s and the blame %q, want %s and %q: %+v", c.name, j.Verdict, j.Blame, c.verdict, c.blame, j)
		}
	}
}
