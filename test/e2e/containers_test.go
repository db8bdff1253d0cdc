//go:build containers

package e2e

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// loadShop copies testdata/shop, builds the program for its image, and loads the named manifest.
func loadShop(t *testing.T, manifest string) targets.Target {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, "shop"), "./testdata/shop")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux") // the image contains only this binary
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the shop: %v\n%s", err, said)
	}
	target, err := targets.Load(filepath.Join(dir, manifest))
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// wantNoLeftovers closes the session when the test ends, and checks that none of its containers, networks and images
// remain.
func wantNoLeftovers(t *testing.T, s *harness.Session) {
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		left, err := engine.Clean(context.Background())
		if err != nil {
			t.Error(err)
		}
		for _, l := range left {
			if l.RunID == serversOf(s).Engine.Options.RunID {
				t.Errorf("the %s %s is left", l.Kind, l.Name)
			}
		}
	})
}

// A correct outbox passes with a fault on each link, whether a compose file or the manifest defines its
// containers.
func TestRolesInContainers(t *testing.T) {
	turns.NeedServers(t)
	for manifest, relay := range map[string]string{"outbox.yaml": "app.0", "parts.yaml": "relay.0"} {
		t.Run(manifest, func(t *testing.T) {
			target := loadShop(t, manifest)
			s, err := openSession(t.Context(), session.Options{})
			if err != nil {
				t.Fatal(err)
			}
			wantNoLeftovers(t, s)
			sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
				"faults:\n  - {at: '"+relay+"/broker \"publish\" #1 before', do: cut}\n"+
				"  - {at: '"+relay+"/postgres \"update outbox\" #1 before', do: hang}\n"+
				"  - {at: '"+relay+"/postgres \"update outbox\" #2 unanswered', do: kill, then: {restart: immediately}}\n")
			v := runTrials(t, s, target, sc, 1)[0]
			healed := 0
			for _, e := range v.History {
				if e.Fault != nil && e.Fault.What == "healed" {
					healed++
				}
			}
			if v.Judgement.Verdict != properties.Pass || healed != 3 {
				t.Errorf("the verdict is %s, and %d faults fired; %s", v.Judgement.Verdict, healed, judgementText(v))
			}
		})
	}
}

func TestContainersStandFromOneCellToTheNext(t *testing.T) {
	turns.NeedServers(t)
	s, err := openSession(t.Context(), session.Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNoLeftovers(t, s)
	r := prepareRun(t, s, loadShop(t, "parts.yaml"))
	// A container may keep what its first start has stored.
	for point, wantsBoot := range map[string]bool{`relay.0/broker "publish" #1 unanswered`: false, `relay.0/postgres "connect" #1 unanswered`: true} {
		v := executeAfterAnotherCell(t, r, withFaults(oneOrder, faultAt(point, "kill")))
		if wantViolated(t, v, nil); v.IsFromStandingSystem == wantsBoot {
			t.Errorf("the kill at %s ran in the standing system: %t", point, v.IsFromStandingSystem)
		}
	}
}

// A killed container restarts with its files and its network, however often it is killed.
func TestAKilledContainerIsStartedAgain(t *testing.T) {
	turns.NeedServers(t)
	target := loadShop(t, "outbox.yaml")
	s, err := openSession(t.Context(), session.Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNoLeftovers(t, s)
	e, err := serversOf(s).Engine.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir, _ := target.BuildFolder(target.App.Container)
	if target.App.Image, err = e.Build(t.Context(), engine.Dockerfile{Dir: dir}); err != nil {
		t.Fatal(err)
	}
	target.App.Dockerfile, target.App.Context = "", ""
	sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n"+
		"faults:\n  - at: app.0/broker \"publish\" #1 before\n    do: kill\n    then: {restart: immediately}\n"+
		"  - at: app.0/broker \"publish\" #2 unanswered\n    do: kill\n    then: {restart: immediately}\n")
	for _, v := range runTrials(t, s, target, sc, 2) {
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, judgementText(v))
		}
		var lives []string
		for _, e := range v.History {
			if e.Process != nil && e.Process.Instance == "app.0" && e.Process.What != "ready" { // the container may be killed before it is ready
				lives = append(lives, e.Process.What)
			}
		}
		if want := []string{"started", "killed", "started", "killed", "started", "killed"}; !slices.Equal(lives, want) {
			t.Errorf("the app's process events: %v, want %v", lives, want)
		}
	}
	left, err := engine.Clean(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	networks := 0
	for _, l := range left {
		if l.RunID == serversOf(s).Engine.Options.RunID && l.Kind == "network" {
			networks++
		}
		if l.RunID == serversOf(s).Engine.Options.RunID && l.Kind == "container" {
			t.Errorf("the container %s is left when its trial is over", l.Name)
		}
	}
	if networks != 1 {
		t.Errorf("%d networks for trials of one container, one after another", networks)
	}
}

// A container that does not start is reported as a mistake in the manifest.
func TestAContainerThatDoesNotStart(t *testing.T) {
	turns.NeedServers(t)
	target := loadShop(t, "outbox.yaml")
	s, err := openSession(t.Context(), session.Options{PullPolicy: engine.PullNever})
	if err != nil {
		t.Fatal(err)
	}
	wantNoLeftovers(t, s)
	for _, c := range []struct {
		change func(p *targets.Process)
		want   string
	}{
		{func(p *targets.Process) { p.Dockerfile, p.Context, p.Image = "", "", "outboxtest/none:such" }, "the image outboxtest/none:such"},
		{func(p *targets.Process) { p.Entrypoint = []string{"/shoop"} }, "/shoop"},
		{func(p *targets.Process) { p.Start = []string{"relay"}; p.ReadyWithin = 0.5 }, "was not ready within 500ms: waited for its port 8000"},
	} {
		changed := target
		c.change(&changed.App.Process)
		_, err := s.Run(t.Context(), changed, harness.Options{Out: t.TempDir(), Orders: 1})
		var wrong *trial.TargetError
		if !errors.As(err, &wrong) || wrong.Instance != "app.0" || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

// If an image cannot be built, the doctor gives the command that reproduces the error.
func TestAContainerWithoutItsProgram(t *testing.T) {
	turns.NeedServers(t)
	target := loadShop(t, "outbox.yaml")
	dir, _ := target.BuildFolder(target.App.Container)
	if err := os.Remove(filepath.Join(dir, "shop")); err != nil {
		t.Fatal(err)
	}
	s, err := openSession(t.Context(), session.Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNoLeftovers(t, s)
	x, err := s.Examine(t.Context(), target, harness.Options{Out: t.TempDir()}, func(diagnosis.Step) {})
	if err != nil {
		t.Fatal(err)
	}
	want := "docker build --file " + filepath.Join(dir, "Dockerfile") + " " + dir
	if wrong := x.Wrong(); wrong == nil || wrong.Name != diagnosis.Build || !strings.HasSuffix(wrong.Mend, want) {
		t.Errorf("got %+v, want a fix with %s", wrong, want)
	}
}
