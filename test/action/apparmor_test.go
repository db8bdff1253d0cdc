package action

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAppArmorIsChangedOnlyWhereNeededAndHarmless(t *testing.T) {
	const (
		hosted     = "github-hosted"
		isolated   = "name: shop\nisolate: true # as init writes it\n"
		restricted = "echo 1"
		sudoWorks  = `echo "sudo $*"`
	)
	for name, c := range map[string]struct {
		runner, manifest string
		sysctl, sudo     string // the scripts that stand in for these programs
		changes, warns   bool
	}{
		"GitHub's Ubuntu":        {hosted, isolated, restricted, sudoWorks, true, false},
		"a manifest in JSON":     {hosted, `{"name": "shop", "isolate": true}`, restricted, sudoWorks, true, false},
		"a self-hosted runner":   {"self-hosted", isolated, restricted, sudoWorks, false, false},
		"no isolation":           {hosted, "# isolate: true\nisolate: false\n", restricted, sudoWorks, false, false},
		"a built-in target":      {hosted, "", restricted, sudoWorks, false, false},
		"namespaces are allowed": {hosted, isolated, "echo 0", sudoWorks, false, false},
		"no AppArmor":            {hosted, isolated, "exit 1", sudoWorks, false, false},
		"no sudo":                {hosted, isolated, restricted, "exit 127", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			standIn(t, "sysctl", c.sysctl)
			standIn(t, "sudo", c.sudo)
			s, target := newServiceWithStandIn(t), "polling"
			s.runner = c.runner
			if c.manifest != "" {
				target = filepath.Join(t.TempDir(), "my outbox.yaml")
				if err := os.WriteFile(target, []byte(c.manifest), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			j := s.playJob(t, noMatrix, map[string]string{"manifest": target, "name": "shop"}, nil)
			if j.failed {
				t.Error("the job fails")
			}
			if got := strings.Contains(j.log.String(), "sudo -n sysctl -w kernel.apparmor_restrict_unprivileged_userns=0\n"); got != c.changes {
				t.Errorf("the setting is changed: %t, want %t", got, c.changes)
			}
			if got := strings.Contains(j.log.String(), "::warning"); got != c.warns {
				t.Errorf("the job warns: %t, want %t", got, c.warns)
			}
		})
	}
}

// standIn replaces a program with a shell script until the test ends.
func standIn(t *testing.T, program, script string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}
