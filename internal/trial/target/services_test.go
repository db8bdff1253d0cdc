package target

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/targets"
)

func redisService(flags ...string) targets.Service {
	return targets.Service{Process: targets.Process{Start: append([]string{"redis-server", "--bind", "127.0.0.1", "--port", "{{.Port}}", "--dir", "{{.Files}}"}, flags...)}}
}

func launcherWith(t *testing.T, services map[string]targets.Service) *Launcher {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts servers")
	}
	t.Parallel()
	return &Launcher{Target: targets.Target{Dir: t.TempDir(), Manifest: targets.Manifest{Services: services}}, ConfigFilesDir: t.TempDir(), Ports: NewPortPool()}
}

// groupWithServices returns a group that is released when the test ends.
func groupWithServices(t *testing.T, l *Launcher, onExit func(error)) (*Group, error) {
	t.Helper()
	g := &Group{ctx: t.Context(), OnServiceExit: onExit}
	t.Cleanup(func() {
		if err := g.Release(); err != nil {
			t.Error(err)
		}
	})
	return g, l.StartServices(g, t.TempDir())
}

// askRedis sends commands on one connection, and returns the first line of the last reply.
func askRedis(t *testing.T, addr string, commands ...string) (reply string) {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	replies := bufio.NewReader(conn)
	for _, command := range commands {
		fmt.Fprintf(conn, "%s\r\n", command)
		reply, _ = replies.ReadString('\n')
	}
	return strings.TrimSpace(reply)
}

func TestAKeyOfOneTrialIsGoneInTheNext(t *testing.T) {
	l, logs := launcherWith(t, map[string]targets.Service{"cache": redisService()}), t.TempDir()
	for range 2 {
		g := &Group{ctx: t.Context()}
		if err := l.StartServices(g, logs); err != nil {
			t.Fatal(errors.Join(err, g.Release()))
		}
		addr := g.services.list[0].addr
		if before, saved := askRedis(t, addr, "EXISTS key"), askRedis(t, addr, "SET key 1", "SAVE"); before != ":0" || saved != "+OK" {
			t.Errorf("EXISTS gives %q, and SAVE %q", before, saved)
		}
		if err := g.Release(); err != nil {
			t.Fatal(err)
		}
		if left, _ := os.ReadDir(l.ConfigFilesDir); len(left) > 0 || !g.services.list[0].process.State().Exited || g.ServiceError() != nil {
			t.Errorf("the folders %v are left, and Redis %s: %v", left, g.services.list[0].process.State(), g.ServiceError())
		}
	}
}

func TestTheExpiriesOfARedisAreRead(t *testing.T) {
	l := launcherWith(t, map[string]targets.Service{"a": redisService(), "b": redisService("--requirepass", "word")})
	g, err := groupWithServices(t, l, nil)
	if err != nil {
		t.Fatal(err)
	}
	askRedis(t, g.services.list[0].addr, "SET forever 1", "SET tomorrow 1 EX 86400", "SET later 1 EX 3000", "SELECT 15", "SET lease 1 EX 600")
	timers := g.AgeServices(t.Context(), nil, Aging{LongestLease: time.Hour})
	if e := timers[0].Expiries; len(e) != 2 || e[0] > 600*time.Second || e[1] <= 600*time.Second || !timers[0].WasRead || timers[1].WasRead {
		t.Errorf("the timers are %+v", timers)
	}
}

func TestAServiceStartsAfterTheOneThatItUses(t *testing.T) {
	user := targets.Service{Process: targets.Process{Start: sh("redis-cli -p {{.Services.z.Port}} set seen 1 && exec sleep 1000"), Ready: targets.Ready{Log: "^OK$"}}}
	g, err := groupWithServices(t, launcherWith(t, map[string]targets.Service{"a": user, "z": redisService()}), nil)
	if err != nil {
		t.Fatal(err)
	}
	if reply := askRedis(t, g.services.list[0].addr, "EXISTS seen"); reply != ":1" {
		t.Errorf("EXISTS gives %q", reply)
	}
}

func TestAServiceThatDoesNotStart(t *testing.T) {
	for name, c := range map[string]struct {
		process targets.Process
		want    []string
	}{
		"no program":    {targets.Process{Start: []string{"./nowhere"}}, []string{"the side service stub does not start", "services.stub"}},
		"it fails":      {targets.Process{Start: sh("echo no licence; exit 3")}, []string{"exited with status 3 before it was ready", "no licence"}},
		"it daemonizes": {targets.Process{Start: sh("true")}, []string{FixRunInForeground}},
		"no port":       {targets.Process{Start: sh("exec sleep 1000"), ReadyWithin: 0.1}, []string{"was not ready within 100ms", "{{.Port}}", "services.stub.ready-within"}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := groupWithServices(t, launcherWith(t, map[string]targets.Service{"stub": {Process: c.process}}), nil)
			failed, ok := errors.AsType[*TargetError](err)
			if !ok || failed.Stage != StageServices || slices.ContainsFunc(c.want, func(text string) bool { return !strings.Contains(err.Error(), text) }) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestAServiceThatDiesIsReportedWithItsLog(t *testing.T) {
	exits := make(chan error, 1)
	g, err := groupWithServices(t, launcherWith(t, map[string]targets.Service{"cache": redisService()}), func(err error) { exits <- err })
	if err != nil || g.ServiceError() != nil {
		t.Fatal(err, g.ServiceError())
	}
	askRedis(t, g.services.list[0].addr, "SHUTDOWN NOSAVE")
	if err := <-exits; g.ServiceError() == nil || !strings.Contains(err.Error(), "while the target needed it") || !strings.Contains(err.Error(), "bye bye") {
		t.Errorf("got %v", err)
	}
}

// Loopback stands in for this machine's address on the container's network.
func TestAContainerIsLedToAService(t *testing.T) {
	l := launcherWith(t, map[string]targets.Service{"cache": redisService()})
	g, err := groupWithServices(t, l, nil)
	if err != nil {
		t.Fatal(err)
	}
	port, err := l.Ports.Take("the test")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Release()
	s := g.services.list[0]
	s.config.Replaces, s.config.ComposeName = []int{0}, "shop-redis"
	fmt.Sscan(port.String(), &s.config.Replaces[0])
	for _, isPortFree := range []bool{false, true} {
		c := &container{network: &engine.Network{GatewayIP: "127.0.0.1"}, ipByHostName: map[string]string{}}
		addresses, err := g.services.addressesFor(c)
		if err != nil {
			t.Fatal(err)
		}
		a := addresses["cache"]
		if reply := askRedis(t, a.Addr, "PING"); reply != "+PONG" || (a.Port == port.String()) != isPortFree || (len(c.ipByHostName) == 2) != isPortFree {
			t.Errorf("%+v answers %q, and the names are %v", a, reply, c.ipByHostName)
		}
		open, err := net.Dial("tcp", a.Addr)
		if err != nil {
			t.Fatal(err)
		}
		c.forwarders.close() // it must not wait for the client
		open.Close()
		if !isPortFree {
			if err := port.FreeBeforeInstanceStart(); err != nil {
				t.Fatal(err)
			}
		}
	}
}
