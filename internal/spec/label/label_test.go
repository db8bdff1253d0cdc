package label

import (
	"slices"
	"testing"
)

func TestPartsOfALabel(t *testing.T) {
	type parts struct {
		verb, withoutIdle        Label
		object                   string
		idle, ends, setup, slots bool
	}
	for text, want := range map[string]parts{
		"update outbox":      {verb: Update, withoutIdle: "update outbox", object: "outbox"},
		"select outbox idle": {verb: Select, withoutIdle: "select outbox", object: "outbox", idle: true},
		"select idle_jobs":   {verb: Select, withoutIdle: "select idle_jobs", object: "idle_jobs"},
		"commit idle":        {verb: Commit, withoutIdle: Commit, idle: true, ends: true},
		"rollback":           {verb: Rollback, withoutIdle: Rollback, ends: true},
		"rollback to":        {verb: Rollback, withoutIdle: RollbackTo, object: "to"},
		"begin":              {verb: Begin, withoutIdle: Begin, setup: true},
		"api stream.info":    {verb: "api", withoutIdle: "api stream.info", object: "stream.info", setup: true},
		"publish":            {verb: Publish, withoutIdle: Publish},

		"create_replication_slot": {verb: "create_replication_slot", withoutIdle: "create_replication_slot", slots: true},
		"drop_replication_slot":   {verb: "drop_replication_slot", withoutIdle: "drop_replication_slot"},
	} {
		l := Of(text)
		if got := (parts{l.verb(), l.WithoutIdle(), l.WordsAfterVerb(), l.IsIdle(), l.EndsTransaction(), l.IsConnectionSetup(), l.CreatesReplicationSlot()}); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

func TestStatementsOfOneRequest(t *testing.T) {
	l := Of("begin; update outbox; commit").WithIdle()
	if got, want := l.Statements(), []Label{Begin, "update outbox", Commit}; !l.IsIdle() || !slices.Equal(got, want) {
		t.Errorf("%q has the statements %q, want %q", l, got, want)
	}
}

func TestKindOfALabel(t *testing.T) {
	for text, want := range map[string]Kind{
		"publish":       KindPublish,
		"publish other": KindPublishOther,
		"ack":           KindAck,
		"ack idle":      KindOther, // Kafka's commit of unchanged offsets acknowledges nothing
		"txn commit":    KindKafkaCommit,

		"commit":            KindCommit,
		"commit idle":       KindOther,
		"commit prepared":   KindCommitPrepared,
		"rollback":          KindRollback,
		"rollback to":       KindRollbackTo,
		"rollback prepared": KindRollbackPrepared,

		"select outbox idle":           KindSelect,
		"select publish":               KindSelect,
		"insert outbox; commit":        KindInsert,
		"begin; update outbox; commit": KindOther,
		"":                             KindOther,
	} {
		if got := KindOf(text); got != want {
			t.Errorf("%q has the kind %d, want %d", text, got, want)
		}
	}
}
