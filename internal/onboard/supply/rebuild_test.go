package supply

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestAGivenGoBinaryGetsABuildStepUntilThatFails(t *testing.T) {
	in := initIn(t, map[string]string{"go.mod": "module shop", "cmd/send/main.go": "package main\nfunc main() {}", "bin/script": "#!/bin/sh"})
	if output, err := exec.CommandContext(t.Context(), "go", "build", "-C", in.svc.Dir, "-trimpath=false", "-o", "bin/x", "./cmd/send").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	for part, command := range map[service.Part]string{service.Start: "bin/script", service.Relay: "./bin/x --fast"} {
		if err := in.svc.Set(part, command); err != nil {
			t.Fatal(err)
		}
	}
	in.svc.Prepare(true)
	m := &in.svc.Draft.Manifest
	if len(m.Build) != 1 || !strings.HasSuffix(strings.Join(m.Build[0].Run, " "), "-o .outboxtest/rebuilt/bin/x ./cmd/send") || m.Relay.Start[0] != ".outboxtest/rebuilt/bin/x" {
		t.Fatalf("the build is %v for %v", m.Build, m.Relay.Start)
	}
	why := adapted(t, in, &watch.Findings{Failure: &diagnosis.Failure{Step: diagnosis.Build}})
	in.svc.ApplyEnv()
	if why == "" || len(m.Build) > 0 || m.Relay.Start[0] != "./bin/x" {
		t.Errorf("after a failure the build is %v, and init says %q", m.Build, why)
	}
}
