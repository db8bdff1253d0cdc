package target

import (
	"slices"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/targets"
)

// groupWithRedis also returns the address of the group's only service.
func groupWithRedis(t *testing.T) (*Group, string) {
	t.Helper()
	g, err := groupWithServices(t, launcherWith(t, map[string]targets.Service{"cache": redisService()}), nil)
	if err != nil {
		t.Fatal(err)
	}
	return g, g.services.list[0].addr
}

// wantHoursToLive rounds, so that the speed of the machine does not matter. A key that has expired has 0.
func wantHoursToLive(t *testing.T, addr string, hoursByKey map[string]int) {
	t.Helper()
	for key, want := range hoursByKey {
		seconds, err := redis.Int(callRedis(t.Context(), addr, "TTL", key))
		if err != nil || (seconds+3599)/3600 != want {
			t.Errorf("%s has %d seconds to live, want %d hours: %v", key, seconds, want, err)
		}
	}
}

func TestKeysGrowOlder(t *testing.T) {
	g, addr := groupWithRedis(t)
	probe := Aging{By: time.Hour, LongestLease: 5 * time.Hour, OnlyLeases: true}
	askRedis(t, addr, "SET forever 1", "SET seen 1 EX 86400", "LPUSH jobs a", "EXPIRE jobs 3600")
	if got := g.AgeServices(t.Context(), nil, probe)[0]; !got.WasMoved || got.HasChanged {
		t.Errorf("without a lease the result is %+v", got)
	}
	askRedis(t, addr, "SET due 1 EX 1800", "SET lease 1 EX 10800")
	if got := g.AgeServices(t.Context(), nil, probe)[0]; !got.WasMoved || !got.HasChanged || len(got.Expiries) != 3 {
		t.Errorf("with leases the result is %+v", got)
	}
	wantHoursToLive(t, addr, map[string]int{"due": 0, "lease": 2, "seen": 24, "jobs": 1})
	g.AgeServices(t.Context(), nil, Aging{By: 4 * time.Hour})
	wantHoursToLive(t, addr, map[string]int{"lease": 0, "seen": 20, "jobs": 0})
	if reply := askRedis(t, addr, "TTL forever"); reply != ":-1" {
		t.Errorf("a key without an expiry has the TTL %s", reply)
	}
}

func TestAKeyThatMayBeAHeartbeatIsSpared(t *testing.T) {
	g, addr := groupWithRedis(t)
	askRedis(t, addr, "SET heartbeat 1 EX 3600", "SET lock 1 EX 18000")
	g.AgeServices(t.Context(), nil, Aging{By: 4 * time.Hour, LongestLease: 5 * time.Hour, OnlyLeases: true, Spared: time.Hour})
	wantHoursToLive(t, addr, map[string]int{"heartbeat": 1, "lock": 0})
}

func TestARenewedLockGrowsOlderOnlyLater(t *testing.T) {
	g, addr := groupWithRedis(t)
	askRedis(t, addr, "SET renewed 1 EX 3000", "SET left 1 EX 3000", "SET forever 1")
	renewed := lease.Name{Addr: addr, Key: "0 renewed"}
	if got := g.ReadExpiries(t.Context(), nil); len(got) != 2 || got[renewed].Left.Round(time.Hour) != time.Hour {
		t.Errorf("the expiries are %v", got)
	}
	probe := Aging{By: 2 * time.Hour, LongestLease: 5 * time.Hour, OnlyLeases: true, Renewed: []lease.Lease{{Name: renewed}}}
	if got := g.AgeServices(t.Context(), nil, probe)[0].PutOff; !slices.Equal(got, []lease.Name{renewed}) {
		t.Errorf("the aging of %v was put off", got)
	}
	wantHoursToLive(t, addr, map[string]int{"renewed": 1, "left": 0})
	AgeKey(t.Context(), renewed, probe.By)
	wantHoursToLive(t, addr, map[string]int{"renewed": 0})
}

func TestPendingEntriesGrowOlderAndKeepTheirOwner(t *testing.T) {
	g, addr := groupWithRedis(t)
	for _, command := range []string{"XADD s 1 a b", "XADD s 2 a b", "XGROUP CREATE s g 0", "XREADGROUP GROUP g dead STREAMS s >", "XDEL s 2"} {
		askRedis(t, addr, command)
	}
	for range 2 {
		if got := g.AgeServices(t.Context(), nil, Aging{By: time.Hour, OnlyLeases: true})[0]; !got.WasMoved || !got.HasChanged {
			t.Errorf("the result is %+v", got)
		}
	}
	type entry struct {
		id, owner         string
		hours, deliveries int64
	}
	var got []entry
	rows, err := redis.Values(callRedis(t.Context(), addr, "XPENDING", "s", "g", "-", "+", 10))
	for _, row := range rows {
		var e entry
		if _, err := redis.Scan(row.([]any), &e.id, &e.owner, &e.hours, &e.deliveries); err != nil {
			t.Fatal(err)
		}
		e.hours /= time.Hour.Milliseconds()
		got = append(got, e)
	}
	if want := []entry{{"1-0", "dead", 2, 1}, {"2-0", "dead", 0, 1}}; !slices.Equal(got, want) {
		t.Errorf("the entries are %v, want %v: %v", got, want, err)
	}
}

func TestARedisThatRefusesAChangeHasNotMoved(t *testing.T) {
	g, addr := groupWithRedis(t)
	askRedis(t, addr, "SET lease 1 EX 3600", "ACL SETUSER default -pexpire")
	if got := g.AgeServices(t.Context(), nil, Aging{By: time.Hour, LongestLease: time.Hour})[0]; got.WasMoved || len(got.Expiries) != 1 {
		t.Errorf("the result is %+v", got)
	}
}

func TestARedisBehindATunnelIsOnlyRead(t *testing.T) {
	g, _ := groupWithRedis(t)
	other, err := groupWithServices(t, &Launcher{
		Target:         targets.Target{Dir: t.TempDir(), Manifest: targets.Manifest{Services: map[string]targets.Service{"other": redisService()}}},
		ConfigFilesDir: t.TempDir(), Ports: NewPortPool(),
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	addr := other.services.list[0].addr
	g.services.list[0].addr = addr // another process answers at the service's address
	askRedis(t, addr, "SET lease 1 EX 3600")
	if got := g.AgeServices(t.Context(), nil, Aging{By: time.Hour, LongestLease: time.Hour})[0]; got.WasMoved || len(got.Expiries) != 1 {
		t.Errorf("the result is %+v", got)
	}
	wantHoursToLive(t, addr, map[string]int{"lease": 1})
}
