package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// findTarget returns the built-in target with this name, or else loads the manifest at this path.
func (a *cliApp) findTarget(name string) (targets.Target, error) {
	if b, ok := builtin.Find(name); ok {
		return b.OnFastestClock(), nil
	}
	info, err := os.Stat(name)
	switch {
	case err == nil && info.IsDir():
		return targets.Target{}, exit.BadInput("%s is a folder: name the manifest in it, such as %s/outbox.yaml", name, strings.TrimRight(name, "/"))
	case err == nil:
		return a.loadManifest(name)
	case looksLikePath(name):
		return targets.Target{}, exit.BadInput("there is no manifest %s; outboxtest init writes one, named outbox.yaml", name)
	}
	return targets.Target{}, exit.BadInput("%q is neither a built-in target nor a manifest\n%s\n  for a manifest, give its path: ./%s.yaml",
		name, strings.Join(report.Wrap("  ", "built in: "+joinBuiltinNames()), "\n"), name)
}

func looksLikePath(name string) bool { return strings.ContainsAny(name, `./\`) }

// errIfIncidentFile returns an error if a file that was given as a manifest or a scenario is an incident.
func errIfIncidentFile(path string) error {
	if _, err := incident.Load(path); err == nil {
		return exit.BadInput("%s is an incident file: run it with outboxtest incidents MANIFEST --from %s", path, path)
	}
	return nil
}

func (a *cliApp) loadManifest(path string) (targets.Target, error) {
	t, err := targets.Load(path)
	if errors.As(err, new(targets.Problems)) {
		if err := errIfIncidentFile(path); err != nil {
			return t, err
		}
		return t, fmt.Errorf("the manifest is not valid:\n%w", err)
	}
	if err != nil {
		return t, exit.BadInput("%v", err)
	}
	if t.Unpack {
		if move := a.moveOutUnlessIsolating(context.Background(), t.ServerImages); move != nil {
			return t, move
		}
	}
	manifest.CollectSecrets(&a.secrets, t)
	// In a scenario file, only a dot or a slash distinguishes a path from the name of a built-in target.
	if !looksLikePath(t.Ref) {
		t.Ref = "./" + t.Ref
	}
	return t, nil
}

func joinBuiltinNames() string {
	var names []string
	for _, b := range builtin.All() {
		names = append(names, b.Name)
	}
	return strings.Join(names, ", ")
}

// expectedVerdict returns "fail" for a mutant (an outbox with a deliberate bug) and "pass" for a reference (a
// correct outbox).
func expectedVerdict(b builtin.Builtin) properties.Verdict {
	if b.ExpectedViolation != "" {
		return properties.Fail
	}
	return properties.Pass
}
