package supply

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func proposedInit(t *testing.T) (*Supplier, []service.Proposed) {
	t.Helper()
	in := initIn(t, map[string]string{
		"shop/go.mod": "", "shop/cmd/api/main.go": "package main\nfunc main() {}", "Procfile": "other: ./other",
		"compose.yaml": `services:
  api: {build: shop, command: 'sh -c "goose up && go run ./cmd/api"', ports: [81], environment: {MODE: api, DB_URL: 'postgres://a:hunter2@db/a', PAY: 'https://pay.example'}}
  relay: {build: shop, command: send, environment: {MODE: relay}}
  consumer: {build: shop, command: receive}`,
	})
	return in, in.svc.Propose()
}

func TestTheFolderProposesEachProcessWithItsOwnSettings(t *testing.T) {
	in, lines := proposedInit(t)
	in.svc.Prepare(true)
	m := loaded(t, in)
	got := fmt.Sprintln(m.App.Start, m.App.Dir, m.App.Port, len(m.Build), m.App.Env["MODE"], m.Relay.Env, m.Schema.Run, m.Schema.Env["DB_URL"], m.Consumer, len(lines))
	if want := "[../.outboxtest/bin/shop/api] shop 81 1 api map[MODE:relay] [goose up] postgres://a:hunter2@db/a <nil> 6\n"; got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

func TestWithoutIsolationAProposalLeadsToNoOtherServer(t *testing.T) {
	in, _ := proposedInit(t)
	in.svc.Prepare(false)
	if m := loaded(t, in); fmt.Sprint(m.App.Env, m.Schema.Run) != "map[DB_URL:{{.Database.URL}} MODE:api] []" {
		t.Errorf("the manifest is\n%s", in.svc.Draft.Render(""))
	}
}

func TestAGivenStartKeepsOnlyTheSettingsOfItsOwnService(t *testing.T) {
	for command, mode := range map[string]string{"./mine": "", "shop/bin/api --port 82": "api"} {
		in, _ := proposedInit(t)
		if err := in.svc.Set(service.Start, command); err != nil {
			t.Fatal(err)
		}
		in.svc.Prepare(true)
		if m := loaded(t, in); m.App.Env["MODE"] != mode || m.Relay.InApp != (mode == "") || len(m.App.Dir)+len(m.Build)+len(m.Schema.Run) > 0 {
			t.Errorf("%s gets the manifest\n%s", command, in.svc.Draft.Render(""))
		}
	}
}

func TestAProposedStartThatFailsIsFollowedByTheNext(t *testing.T) {
	in, _ := proposedInit(t)
	in.svc.Prepare(true)
	var tried []string
	var last *watch.Findings
	for why := "first"; why != "" && len(tried) <= maxProposedStarts; why = adapted(t, in, last) {
		tried = append(tried, in.svc.Draft.Manifest.App.Start[0])
		last = &watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.App, What: tried[len(tried)-1]}}
	}
	if !strings.HasSuffix(fmt.Sprint(tried), "./other]") || last.Failure.What != tried[0] || in.svc.Draft.Manifest.App.Start[0] != tried[0] {
		t.Errorf("after %q the failure is that of %s", tried, last.Failure.What)
	}
}

// loaded returns the draft with the variables of its settings.
func loaded(t *testing.T, in *Supplier) manifest.Manifest {
	t.Helper()
	target, err := in.svc.Target()
	if err != nil {
		t.Fatal(err)
	}
	return target.Manifest
}

func TestAProgramThatIsNotInstalledLacksNoVariable(t *testing.T) {
	sup, _ := proposedInit(t)
	for _, hasNeverRun := range []bool{true, false} {
		if sup.mayLackVariables(&watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.App}, HasNeverRun: hasNeverRun}) == hasNeverRun {
			t.Errorf("a program that has never run: %v", hasNeverRun)
		}
	}
}
