package orders

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// startFake plays a service whose processes do what their commands say.
func startFake(_ context.Context, o watch.Options) (*watch.Findings, error) {
	f, relay := &watch.Findings{HasReachedDatabase: true}, strings.Join(o.Target.Relay.Start, " ")
	f.HasRelayPublished, f.IsRelayOnlySubscriber = relay == "./send", relay == "./apply"
	others := fmt.Sprint(relay, o.Target.Relay.Beside)
	for fingerprint, word := range map[uint32]string{1: "send", 2: "sweep"} {
		if strings.Contains(others, word) {
			f.PublisherPolls = append(f.PublisherPolls, fingerprint)
		}
	}
	if beside := fmt.Sprint(o.Target.App.Beside); strings.Contains(beside, "sweep") {
		f.IdleStatementsOfApp, f.HasAppReceived = []uint32{2}, strings.Contains(beside, "receive")
		if strings.Contains(beside, "send") {
			f.IdleStatementsOfApp = []uint32{1, 2}
		}
	}
	if strings.Contains(others, "purge") {
		f.Committed.Value = "another query"
	}
	if !f.HasRelayPublished && o.Target.App.Start[0] != "./both" {
		f.IsUnpolled, f.Failure = true, &diagnosis.Failure{Step: diagnosis.Event}
		return f, nil
	}
	f.EffectsByProgram = map[string]infer.Effects{}
	f.Operations.List = []watch.Operation{{Name: manifest.OperationPlace}, {Name: "cancel"}}
	for _, c := range manifest.ConsumersOf(o.Target.Manifest) {
		switch c.Start[0] {
		case "./crash":
			f.Attempts = []isolate.Attempt{{Host: "mq", Port: 5672, Protocol: "rabbitmq"}}
			f.Failure = &diagnosis.Failure{Step: diagnosis.Applied, What: "exited; its log says: hunter2"}
			return f, nil
		case "./idle":
			f.LacksSubscription, f.HasConsumerPolled = true, slices.Contains(c.Start, "sweep")
			return f, nil
		case "./look":
			continue
		case "./finish":
			f.Operations.List = nil
		}
		f.EffectsByProgram[c.Key] = infer.Effects{Footprint: manifest.Footprint{"": {{Verb: manifest.Insert, Table: "bills", Times: 1}}}}
	}
	f.IsComplete = true
	return f, nil
}

func TestTheTrafficSaysWhatEachProcessIs(t *testing.T) {
	for _, c := range []struct{ procfile, consumer, want string }{
		{"./both", "", "[] [] map[]"},
		{"./both\nworker: ./apply\ncopy: ./apply", "", "[] [worker] map[]"},
		{"./both\nrelay: ./apply", "", "[] [relay] map[]"},
		{"./take\nworker: ./apply\nlistener: ./send", "", "[./send] [worker] map[]"},
		{"./both\na: ./crash\ncron: ./apply", "", "[] [cron] map[a:Procfile:2: its trial failed: exited]"},
		{"./both\na: ./idle", "", "[] [] map[a:Procfile:2: it subscribed to nothing]"},
		{"./both\na: ./idle sweep", "", "[./idle sweep] [] map[]"},
		{"./both\na: ./idle sweep purge", "", "[] [] map[a:Procfile:2: it subscribed to nothing]"},
		{"./take\nrelay: ./send\na: ./idle sweep", "", "[./send] [] map[]"},
		{"./take\nrelay: ./send\na: ./idle", "", "[./send] [] map[a:Procfile:3: it subscribed to nothing]"},
		{"./both\na: ./look", "", "[] [] map[a:Procfile:2: init saw no effect of it for each event]"},
		{"./both\na: ./finish", "", "[] [] map[a:Procfile:2: the operation cancel works only without it]"},
		{"./both\nlint: ./apply", "", "[] [] map[lint:Procfile:2: it seems to be a tool for development]"},
		{"./both\na: ./apply", "mine:./apply", "[] [mine] map[]"},
		{"./both\na: ./apply", "mine:./apply more", "[] [mine] map[a:Procfile:2: no --consumer has its command]"},
	} {
		in := initIn(t, map[string]string{"Procfile": "web: " + c.procfile})
		in.Tell = func(string, string) {}
		for part, text := range map[service.Part]string{service.Request: "curl localhost:8080/orders -d a=b", service.Consumer: c.consumer} {
			if err := in.Set(part, text); err != nil && text != "" {
				t.Fatal(err)
			}
		}
		in.Propose()
		in.Prepare(true)
		if f, err := in.watchWith(t.Context(), startFake); err != nil || f.Failure != nil {
			t.Fatalf("%q: %v, %+v", c.procfile, err, f)
		}
		in.Finish()
		m := in.Draft.Manifest
		if got := fmt.Sprint(m.Relay.Start, slices.Sorted(maps.Keys(m.Consumers)), m.NotStarted); got != c.want {
			t.Errorf("%q:\ngot  %s\nwant %s", c.procfile, got, c.want)
		}
		if m.Broker.Kind != "" || len(m.Destinations) > 0 {
			t.Errorf("%q: a process that was left out has changed the manifest:\n%s", c.procfile, in.Draft.Render(""))
		}
	}
}

func TestTheSweeperOfAScheduledRelayRunsBesideTheApp(t *testing.T) {
	for command, want := range map[string]int{"./idle sweep": 1, "./idle": 0, "./idle sweep receive": 0, "./idle sweep send": 0} {
		in := initIn(t, map[string]string{"Procfile": "web: ./take\nrelay: ./send\na: " + command})
		in.Tell = func(string, string) {}
		if err := errors.Join(in.Set(service.Relay, "every 5m ./send"), in.Set(service.Request, "curl localhost:8080/orders -d a=b")); err != nil {
			t.Fatal(err)
		}
		in.Propose()
		in.Prepare(true)
		if _, err := in.watchWith(t.Context(), startFake); err != nil {
			t.Fatal(err)
		}
		in.Finish()
		if m := in.Draft.Manifest; len(m.App.Beside) != want || len(m.NotStarted) != 1-want {
			t.Errorf("%s: %v run beside the app, and %v are not started", command, m.App.Beside, m.NotStarted)
		}
	}
}

func TestAProcessIsStartedOnlyIfThatCanShowSomething(t *testing.T) {
	const api = "api: {build: ., ports: ['8080:8080']}"
	for services, want := range map[string]int{
		"api: {build: ., command: ./both --proxy, ports: ['8080:8080']}": 1,
		"api: {build: ., command: ./both --work, ports: ['9090:8080']}":  2,
		api + ", a: {build: ., command: ./idle}":                         2,
		api + ", a: {build: ., command: ./idle sweep}":                   3,
	} {
		in := initIn(t, map[string]string{"compose.yaml": "services: {" + services + "}", "Dockerfile": "FROM a\nCOPY . .\nCMD [\"./both\"]", "Makefile": "run:\n\t./both\n", "both": "", "idle": ""})
		if err := errors.Join(in.Set(service.Start, "./both"), in.Set(service.Request, "curl localhost:8080/orders -d a=b")); err != nil {
			t.Fatal(err)
		}
		in.Tell = func(string, string) {}
		in.Prepare(true)
		count := 0
		if _, err := in.watchWith(t.Context(), func(ctx context.Context, o watch.Options) (*watch.Findings, error) {
			count++
			return startFake(ctx, o)
		}); err != nil || count != want {
			t.Errorf("%s: %d starts (%v), want %d", services, count, err, want)
		}
	}
}

func TestAVariantOfAWholeComposeProjectIsNotStarted(t *testing.T) {
	const api, worker = "services:\n  api: {build: ., command: python api.py, ports: ['80:80']}\n", "  worker: {build: ., command: python worker.py}\n"
	for main, want := range map[string]bool{api: true, api + worker: false} {
		in := servicetest.Prepared(t, true, map[string]string{
			"compose.yaml": main, "compose.more.yaml": "services:\n  mover: {build: ., command: python mover.py}\n",
			"Dockerfile": "FROM python\nWORKDIR /app\nCOPY . .", "api.py": "", "worker.py": "", "mover.py": "",
		})
		got := slices.ContainsFunc(in.Folder.Deployed, func(d hints.Deployed) bool { return d.Name == "mover" && d.RunsWith(hints.Proposal{}) })
		if got != want {
			t.Errorf("beside %q, the variant's process runs: %t", main, got)
		}
	}
}

func initIn(t *testing.T, files map[string]string) *Search {
	t.Helper()
	return &Search{Supplier: supply.New(servicetest.In(t, files))}
}
