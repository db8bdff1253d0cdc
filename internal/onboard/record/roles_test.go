package record

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAWorkerKeepsItsOwnNetworkIfTheRelayHasItsPort(t *testing.T) {
	const key = "consumers.expirer"
	for port, want := range map[int]bool{9090: true, 9091: false} {
		in, seen := recorderOf(t, servicetest.Prepared(t, true, nil)), newActivity()
		in.svc.ProposedConsumers[key] = hints.Proposal{Text: "expirer"}
		seen.change(manifest.RoleRelay, func(p *programActivity) { p.listeningPorts = []int{9090} })
		seen.change(key, func(p *programActivity) { p.listeningPorts = []int{port} })
		if got := in.staysConsumer(manifest.ConsumerProgram{Key: key}, seen); got != want {
			t.Errorf("on port %d, it stays a consumer: %t", port, got)
		}
	}
}

func TestAProcessWithAnotherImageNeverRunsBesideARole(t *testing.T) {
	const project = `services:
  api: {build: ., command: uvicorn shop:app, ports: ['8000:8000']}
  reaper: {build: {context: ., dockerfile: %s}, command: python reap.py}`
	for _, c := range []struct{ dockerfile, broker, want string }{
		{"Dockerfile", "redis", "1 [] []"},
		{"reaper.Dockerfile", "redis", "0 [reaper] []"},
		{"reaper.Dockerfile", "smtp", "0 [] [reaper]"},
	} {
		in := recorderOf(t, servicetest.In(t, map[string]string{"compose.yaml": fmt.Sprintf(project, c.dockerfile), "Dockerfile": "FROM python", "reaper.Dockerfile": "FROM python"}))
		if _, err := in.svc.UseImages(t.Context()); err != nil {
			t.Fatal(err)
		}
		in.svc.Propose()
		if err := in.svc.Set(service.Relay, "app"); err != nil {
			t.Fatal(err)
		}
		in.svc.Draft.Manifest.Broker.Kind = c.broker
		in.svc.Prepare(true)
		in.svc.AddAllProcesses()
		in.assignRoles(newActivity())
		in.svc.Finish()
		m := in.svc.Draft.Manifest
		if got := fmt.Sprint(len(m.App.Beside), slices.Sorted(maps.Keys(m.Consumers)), slices.Sorted(maps.Keys(m.NotStarted))); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestOnlyAProcessWithoutAPartInTheEventsIsLeftOutForItsFailure(t *testing.T) {
	const key = "consumers.report"
	for _, hasDeliveries := range []bool{false, true} {
		in := draftToRecord(t, "report: python3 s.py report", nil)
		failed := &watch.Findings{FailedProgram: key, Failure: &diagnosis.Failure{What: "it exited; its log has a key"}, Consumers: map[string]*watch.ConsumerFindings{key: {}}}
		told := ""
		in.svc.Tell = func(_, text string) { told += text }
		in.leaveOutFailedProcess(failed, &activity{byProgram: map[string]programActivity{key: {hasDeliveries: hasDeliveries}}})
		in.svc.Finish()
		if m := in.svc.Draft.Manifest; (len(m.Consumers) > 0) != hasDeliveries || strings.HasSuffix(m.NotStarted["report"], ": it exited") == hasDeliveries {
			t.Errorf("with deliveries %t, the consumers are %v, and not started is %v", hasDeliveries, m.Consumers, m.NotStarted)
		}
		if strings.Contains(told, "its log has a key") == hasDeliveries {
			t.Errorf("with deliveries %t, the user reads %q", hasDeliveries, told)
		}
	}
}
