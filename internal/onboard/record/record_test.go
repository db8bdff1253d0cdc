package record

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

func recorderOf(t *testing.T, svc *service.Service) *Recorder {
	t.Helper()
	r, err := New(svc, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func draftToRecord(t *testing.T, workers string, given map[service.Part]string) *Recorder {
	t.Helper()
	in := recorderOf(t, servicetest.In(t, map[string]string{"blog/requirements.txt": "", "blog/b.py": "", "Procfile": "web: python3 s.py\n" + workers, "s.py": ""}))
	for part, text := range given {
		if err := in.svc.Set(part, text); err != nil {
			t.Fatal(err)
		}
	}
	in.svc.Propose()
	in.svc.Prepare(true)
	in.svc.AddAllProcesses()
	validManifest(t, in)
	return in
}

func validManifest(t *testing.T, in *Recorder) manifest.Manifest {
	t.Helper()
	if _, err := in.svc.Target(); err != nil {
		t.Fatal(err)
	}
	return in.svc.Draft.Manifest
}

func TestARecordedProcessGetsTheRoleOfWhatItDid(t *testing.T) {
	type did = map[string]programActivity
	const two = "a: python3 s.py a\nb: python3 s.py b"
	sends, takes := programActivity{sentCount: 1}, programActivity{hasDeliveries: true, sentCount: 2}
	for _, row := range []struct {
		workers string
		given   map[service.Part]string
		did     did
		want    string
	}{
		{two, nil, did{"consumers.a": takes, "consumers.b": sends}, "[python3 s.py b] [a] 0"},
		{two, nil, did{"consumers.a": sends, "consumers.b": sends}, "[python3 s.py a] [] 1"},
		{two, nil, did{"consumers.a": {hasSubscribed: true}}, "[] [a] 1"},
		{two, map[service.Part]string{service.Broker: "smtp"}, nil, "[python3 s.py a] [] 1"},
		{two, map[service.Part]string{service.Relay: "python3 s.py a"}, did{"relay": takes, "consumers.b": sends}, "[python3 s.py a] [] 1"},
		{two, map[service.Part]string{service.Consumer: "python3 s.py a"}, did{"consumers.given": takes}, "[] [given] 1"},
		{"relay: python3 s.py a", nil, did{"relay": takes}, "[] [relay] 0"},
		{"blog: cd blog && python3 b.py", nil, nil, "[] [] 0"},
		{"worker: cd blog && python3 b.py", nil, nil, "[] [] 1"},
		{"relay: python3 s.py a", nil, nil, "[python3 s.py a] [] 0"},
		{"", map[service.Part]string{service.Consumer: "A=1 python3 s.py c"}, nil, "[python3 s.py c] [] 0"},
		{"", map[service.Part]string{service.Consumer: "A=1 python3 s.py c", service.Relay: "app"}, nil, "[] [] 1"},
	} {
		in := draftToRecord(t, row.workers, row.given)
		in.assignRoles(&activity{byProgram: row.did})
		m := validManifest(t, in)
		if got := fmt.Sprint(m.Relay.Start, slices.Sorted(maps.Keys(m.Consumers)), len(m.Relay.Beside)+len(m.App.Beside)); got != row.want {
			t.Errorf("%+v: got %s", row, got)
		}
	}
}

func TestTheMostUsedReceiverReplacesAnUnusedBroker(t *testing.T) {
	attempts := []isolate.Attempt{
		{Host: "mail.test", Port: 465, Protocol: isolate.ProtocolTLS},
		{Host: "hooks.test", Port: 443, Protocol: isolate.ProtocolTLS},
		{Host: "traces.test", Port: 4318, Protocol: isolate.ProtocolHTTP},
		{Host: "bus.test", Port: 4222, Protocol: "nats", LedTo: isolate.LedToBroker},
	}
	mail, hooks := faults.DestinationNamed("smtp"), faults.DestinationNamed("http")
	for want, sent := range map[string]map[faults.Server]int{
		"smtp[http nats]": {mail: 2, hooks: 1},
		"http[nats smtp]": {mail: 1, hooks: 2},
		"nats[http smtp]": {mail: 2, faults.Broker: 1},
	} {
		in := draftToRecord(t, "", nil)
		in.supplyReceivers(attempts)
		if len(in.supplier.MissingReceivers(attempts)) > 0 {
			t.Error("one restart has not supplied all receivers")
		}
		in.supplier.TakeServers(&watch.Findings{Attempts: attempts})
		in.chooseFirstDestination(attempts, &activity{sentByServer: sent})
		m := validManifest(t, in)
		if got := fmt.Sprint(m.Broker.Kind, manifest.DestinationNames(m)); got != want || !m.TLS {
			t.Errorf("got %s and tls: %v, want %s", got, m.TLS, want)
		}
	}
}

func TestAGETCountsAsAWriteIfItHasRows(t *testing.T) {
	for _, hasRows := range []bool{true, false} {
		x := har.Exchange{Method: "GET", HasRows: hasRows}
		if hasFailed(x) != hasRows {
			t.Errorf("%+v without an answer is misjudged", x)
		}
		if x.Status = 200; (whyUnusable([]har.Exchange{x}) == nil) != hasRows {
			t.Errorf("a recording of %+v is misjudged", x)
		}
	}
}

func TestOnlyAReceiverThatIsNeededStays(t *testing.T) {
	call := func(role string, port int) isolate.Attempt {
		return isolate.Attempt{Role: role, Host: "localhost", Port: port, Protocol: isolate.ProtocolHTTP}
	}
	in, seen := draftToRecord(t, "", nil), &activity{byProgram: map[string]programActivity{"app": {listeningPorts: []int{9000}}}}
	own, needed, fallback := call("app", 9000), call("app", 9001), call("app", 9002)
	in.supplyReceivers(seen.withoutCallsToSelf([]isolate.Attempt{own, needed, fallback}))
	in.dropUndialedReceivers([]isolate.Attempt{own, needed})
	if got := in.svc.Draft.Manifest.Destinations; len(got) != 1 || !strings.HasSuffix(got["http"].Address, ":9001") {
		t.Errorf("got %+v", got)
	}
}

func TestAMockOfAReceiverDoesNotRunBesideItsCaller(t *testing.T) {
	for dialedPort, besideCount := range map[int]int{9090: 0, 9091: 1} {
		in := draftToRecord(t, "a: python3 s.py a\nb: python3 s.py b", nil)
		seen := &activity{byProgram: map[string]programActivity{"consumers.a": {sentCount: 1}, "consumers.b": {listeningPorts: []int{9090}}}}
		in.leaveOutReceivers([]isolate.Attempt{{Role: "consumers.a", Host: "localhost", Port: dialedPort, Protocol: isolate.ProtocolHTTP}}, seen)
		in.assignRoles(seen)
		if got := validManifest(t, in).Relay.Beside; len(got) != besideCount {
			t.Errorf("after a call to port %d, these run beside the relay: %v", dialedPort, got)
		}
	}
}

func TestAGivenCommandSuppliesItsPort(t *testing.T) {
	for command, want := range map[string]int{"gunicorn shop -b 127.0.0.1:8010 -t 90": 8010, "python3 shop.py --db-port 5432": 0} {
		in := draftToRecord(t, "", map[service.Part]string{service.Start: command})
		in.svc.TakePortOfCommand()
		if in.svc.Draft.Manifest.App.Port != want {
			t.Errorf("%s: got %d", command, in.svc.Draft.Manifest.App.Port)
		}
	}
}

func TestOnlyASilentServiceGetsAnUndeployedRelay(t *testing.T) {
	for sentCount := range 2 {
		in := draftToRecord(t, "", nil)
		in.addRelayToSilentService([]hints.Proposal{{Text: "./send", Command: []string{"./send"}}}, &activity{sentCount: sentCount})
		if relay := in.svc.Draft.Manifest.Relay; relay.InApp != (sentCount > 0) {
			t.Errorf("after %d messages, the relay is %v", sentCount, relay.Start)
		}
	}
}
