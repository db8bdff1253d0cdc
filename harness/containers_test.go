//go:build containers

package harness

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// shopIn is a manifest of testdata/shop, beside the program that its image is made of.
func shopIn(t *testing.T, manifest string) targets.Target {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, "shop"), "./testdata/shop")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux") // the image has nothing but it
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the shop: %v\n%s", err, said)
	}
	target, err := targets.Load(filepath.Join(dir, manifest))
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// leaveNothing closes the session when the test has ended, and looks for what is left of
// its containers, networks and images.
func leaveNothing(t *testing.T, s *Session) {
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		left, err := engine.Clean(context.Background())
		if err != nil {
			t.Error(err)
		}
		for _, l := range left {
			if l.Run == s.servers.Engine.Options.Run {
				t.Errorf("the %s %s is left", l.Kind, l.Name)
			}
		}
	})
}

// TestRolesInContainers: a right outbox passes, whether a compose file or the manifest
// itself says what its containers are, and a fault strikes each of its links.
func TestRolesInContainers(t *testing.T) {
	needsServers(t)
	for manifest, relay := range map[string]string{"outbox.yaml": "app.0", "parts.yaml": "relay.0"} {
		t.Run(manifest, func(t *testing.T) {
			target := shopIn(t, manifest)
			s, err := begin(t.Context(), Options{Jobs: 1})
			if err != nil {
				t.Fatal(err)
			}
			leaveNothing(t, s)
			sc := parse(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"+
				"faults:\n  - {at: '"+relay+"/broker \"publish\" #1 before', do: cut}\n"+
				"  - {at: '"+relay+"/postgres \"update outbox\" #1 before', do: hang}\n"+
				"  - {at: '"+relay+"/postgres \"update outbox\" #2 unanswered', do: kill, then: {restart: immediately}}\n")
			v := attempt(t, s, target, sc, 1)[0]
			healed := 0
			for _, e := range v.History {
				if e.Fault != nil && e.Fault.What == "healed" {
					healed++
				}
			}
			if v.Judgement.Verdict != properties.Pass || healed != 3 {
				t.Errorf("the verdict is %s, and %d faults struck; %s", v.Judgement.Verdict, healed, toldOf(v))
			}
		})
	}
}

// TestAKilledContainerIsStartedAgain: with its files, and its network, however often.
func TestAKilledContainerIsStartedAgain(t *testing.T) {
	needsServers(t)
	target := shopIn(t, "outbox.yaml")
	s, err := begin(t.Context(), Options{Jobs: 1})
	if err != nil {
		t.Fatal(err)
	}
	leaveNothing(t, s)
	e, err := s.servers.Engine.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir, _ := target.BuildFolder(target.App.Container)
	if target.App.Image, err = e.Build(t.Context(), engine.Dockerfile{Dir: dir}); err != nil {
		t.Fatal(err)
	}
	target.App.Dockerfile, target.App.Context = "", ""
	sc := parse(t, "workload:\n  - place: {order: o1, customer: c1}\n"+
		"faults:\n  - at: app.0/broker \"publish\" #1 before\n    do: kill\n    then: {restart: immediately}\n"+
		"  - at: app.0/broker \"publish\" #2 unanswered\n    do: kill\n    then: {restart: immediately}\n")
	for _, v := range attempt(t, s, target, sc, 2) {
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, toldOf(v))
		}
		var lives []string
		for _, e := range v.History {
			if e.Process != nil && e.Process.Instance == "app.0" && e.Process.What != "ready" { // which it may be too late
				lives = append(lives, e.Process.What)
			}
		}
		if want := []string{"started", "killed", "started", "killed", "started", "killed"}; !slices.Equal(lives, want) {
			t.Errorf("the app's lives: %v, want %v", lives, want)
		}
	}
	left, err := engine.Clean(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	networks := 0
	for _, l := range left {
		if l.Run == s.servers.Engine.Options.Run && l.Kind == "network" {
			networks++
		}
		if l.Run == s.servers.Engine.Options.Run && l.Kind == "container" {
			t.Errorf("the container %s is left when its trial is over", l.Name)
		}
	}
	if networks != 1 {
		t.Errorf("%d networks for trials of one container, one after another", networks)
	}
}

// TestAContainerThatDoesNotStart is the manifest's mistake, and told as one.
func TestAContainerThatDoesNotStart(t *testing.T) {
	needsServers(t)
	target := shopIn(t, "outbox.yaml")
	s, err := begin(t.Context(), Options{Jobs: 1, Pull: engine.PullNever})
	if err != nil {
		t.Fatal(err)
	}
	leaveNothing(t, s)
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
		_, err := s.Run(t.Context(), changed, Options{Out: t.TempDir(), Orders: 1})
		var wrong *trial.TargetError
		if !errors.As(err, &wrong) || wrong.Instance != "app.0" || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

// TestAContainerWithoutItsProgram: an image that cannot be built comes with the command
// that shows it.
func TestAContainerWithoutItsProgram(t *testing.T) {
	needsServers(t)
	target := shopIn(t, "outbox.yaml")
	dir, _ := target.BuildFolder(target.App.Container)
	if err := os.Remove(filepath.Join(dir, "shop")); err != nil {
		t.Fatal(err)
	}
	s, err := begin(t.Context(), Options{Jobs: 1})
	if err != nil {
		t.Fatal(err)
	}
	leaveNothing(t, s)
	x, err := s.Examine(t.Context(), target, Options{Out: t.TempDir()}, func(diagnosis.Step) {})
	if err != nil {
		t.Fatal(err)
	}
	want := "docker build --file " + filepath.Join(dir, "Dockerfile") + " " + dir
	if wrong := x.Wrong(); wrong == nil || wrong.Name != diagnosis.Build || !strings.HasSuffix(wrong.Mend, want) {
		t.Errorf("got %+v, want a mend with %s", wrong, want)
	}
}
