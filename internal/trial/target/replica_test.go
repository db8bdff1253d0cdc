package target

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire"
)

func TestAReplicaIsAnotherServerThatIsOnlyRead(t *testing.T) {
	reads, writes := wire.AddressUse{HasRead: true}, wire.AddressUse{HasRead: true, NeedsPrimary: true}
	for _, c := range []struct {
		addr      string
		use       wire.AddressUse
		isReplica bool
	}{
		{"localhost:5433", reads, true},
		{"standby:5432", reads, true},
		{"standby:5432", writes, false},
		{"standby:5432", wire.AddressUse{}, false},
		{"127.0.0.1:5432", reads, false},
		{"localhost:6432", reads, false},
	} {
		got := replicasAmong(map[string]wire.AddressUse{"localhost:5432": writes, c.addr: c.use})
		if (len(got) == 1) != c.isReplica {
			t.Errorf("%s with %+v: the replicas are %q", c.addr, c.use, got)
		}
	}
}
