package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// slotReader is a relay that confirms what it has read of a replication slot
// while its publish is on the way.
func slotReader() *tape {
	t := newTape("relay")
	t.wire("relay.0/postgres", 1, properties.WirePush, 1, "xlogdata", 1, "", false)
	t.wire("relay.0/broker", 2, properties.WireRequest, 1, "publish", 1, "", false)
	t.wire("relay.0/postgres", 1, properties.WireOneWay, 2, "status idle", 1, "", false)
	t.wire("relay.0/postgres", 1, properties.WireOneWay, 3, "status", 1, "", false)
	t.wire("relay.0/broker", 2, properties.WireReply, 1, "publish", 1, "", true)
	return t
}

// Nobody answers a publish of core NATS, or what a client confirms on a replication
// slot: that they are effects is in no reply.
func TestAnEffectThatIsNotAnsweredIsAnEffect(t *testing.T) {
	for _, c := range []struct {
		name  string
		tape  *tape
		fault string
		rank  int
	}{
		{"a mark, the publish before it lost", relay(properties.WireOneWay),
			`kill at relay.0/postgres "update outbox" #1 unanswered, dropping relay.0/broker "publish" #1`, rankKillBetweenEffects},
		{"a commit, the publish before it lost", relay(properties.WireOneWay),
			`kill at relay.0/postgres "commit" #1 unanswered, dropping relay.0/broker "publish" #1`, rankKillBetweenEffects},
		{"a position confirmed, the publish lost", slotReader(),
			`kill at relay.0/postgres "status" #1 after, dropping relay.0/broker "publish" #1`, rankKillBetweenEffects},
		{"a publish, the position confirmed lost", slotReader(),
			`kill at relay.0/broker "publish" #1 unanswered, dropping relay.0/postgres "status" #1`, rankKillBetweenEffects},
		{"nothing confirmed, the publish lost", slotReader(),
			`kill at relay.0/postgres "status idle" #1 after, dropping relay.0/broker "publish" #1`, rankKillWithLostMessages},
	} {
		t.Run(c.name, func(t *testing.T) {
			cells, _ := ExchangeCells(c.tape.recording(), Options{Faults: []faults.Kind{faults.Kill}})
			for _, cell := range cells {
				if cell.Fault.String() == c.fault {
					if cell.Rank != c.rank {
						t.Errorf("rank %d, want %d", cell.Rank, c.rank)
					}
					return
				}
			}
			t.Errorf("no cell %s, only\n%v", c.fault, texts(cells))
		})
	}
}
