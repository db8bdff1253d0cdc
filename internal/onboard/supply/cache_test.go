package supply

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestRedisIsTheDestinationOrASideService(t *testing.T) {
	programs := t.TempDir()
	if err := os.WriteFile(filepath.Join(programs, "valkey-server"), nil, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", programs)
	refused, used := isolate.Attempt{Port: 6379, Protocol: "redis"}, isolate.Attempt{Port: 6379, Protocol: "redis", LedTo: isolate.LedToBroker}
	spoke := func(attempts ...isolate.Attempt) *watch.Findings { return &watch.Findings{Attempts: attempts} }
	failed := func(step string, attempts ...isolate.Attempt) *watch.Findings {
		return &watch.Findings{Failure: &diagnosis.Failure{Step: step}, HasReachedDatabase: true, Attempts: attempts}
	}
	for name, c := range map[string]struct {
		libraries string
		starts    []*watch.Findings
		kind      string
	}{
		"events arrive":            {"", []*watch.Findings{spoke(refused), spoke(used)}, "redis"},
		"Celery brings amqp along": {"amqp==5.3.1", []*watch.Findings{spoke(refused)}, "redis"},
		"beside a broker":          {"", []*watch.Findings{spoke(refused, isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker})}, ""},
		"a broker is dialed later": {"", []*watch.Findings{spoke(refused), spoke(used, isolate.Attempt{Protocol: "kafka"})}, "kafka"},
		"the files name a broker":  {"pika", []*watch.Findings{spoke(refused)}, "rabbitmq"},
		"a migration needs it":     {"", []*watch.Findings{spoke(refused), failed(diagnosis.Schema, refused)}, ""},
	} {
		in := preparedInit(t, true, map[string]string{"requirements.txt": c.libraries})
		for _, f := range c.starts {
			adapted(t, in, f)
		}
		if m := in.svc.Draft.Manifest; m.Broker.Kind != c.kind || (len(m.Services) == 0) != (c.kind == "redis") {
			t.Errorf("%s: the kind is %q, want %q; the side services are %v", name, m.Broker.Kind, c.kind, m.Services)
		}
	}
}

func TestTheVariablesOfRedisLeadToItOnlyIfItIsTheDestination(t *testing.T) {
	for kind, want := range map[string][3]string{"redis": {"redis://{{.Broker.Addr}}/2", "{{.Broker.Host}}", ""}, "http": {}} {
		in := initIn(t, map[string]string{".env.example": "CELERY_BROKER_URL=redis://:word@cache:6379/2\nREDIS_HOST=cache\nREDIS_DB=1\n"})
		for part, text := range map[service.Part]string{service.Start: "./service", service.Broker: kind} {
			if err := in.svc.Set(part, text); err != nil {
				t.Fatal(err)
			}
		}
		in.svc.Prepare(false)
		if env := in.svc.Draft.Manifest.App.Env; [3]string{env["CELERY_BROKER_URL"], env["REDIS_HOST"], env["REDIS_DB"]} != want {
			t.Errorf("%s: the variables are %v, want %q", kind, env, want)
		}
	}
}
