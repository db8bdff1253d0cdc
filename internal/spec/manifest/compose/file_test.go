package compose

import (
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/rogpeppe/go-internal/txtar"
)

func folderWith(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	if err := txtar.Write(txtar.Parse([]byte(archive)), dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// ownEnvironments returns what compose gives each active service. It asks the program if that is installed, and otherwise its library.
func ownEnvironments(t *testing.T, dir string) map[string]types.Mapping {
	t.Helper()
	t.Chdir(dir)
	options, err := cli.NewProjectOptions(nil, cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv, cli.WithConfigFileEnv, cli.WithDefaultConfigPath, cli.WithDefaultProfiles())
	if err != nil {
		t.Fatal(err)
	}
	project, err := options.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text, err := project.MarshalJSON()
	if program, missing := exec.LookPath("docker-compose"); missing == nil {
		t.Log("comparing with", program)
		text, err = exec.CommandContext(t.Context(), program, "config", "--format", "json").Output()
		text = []byte(strings.ReplaceAll(string(text), "$$", "$"))
	}
	var config struct {
		Services map[string]struct{ Environment types.MappingWithEquals }
	}
	if err != nil || json.Unmarshal(text, &config) != nil {
		t.Fatal(err, string(text))
	}
	byService := map[string]types.Mapping{}
	for name, s := range config.Services {
		byService[name] = s.Environment.ToMapping()
	}
	return byService
}

func TestSettingsAreThoseOfCompose(t *testing.T) {
	t.Setenv("FROM_SHELL", "shell")
	for _, c := range []struct{ name, files, wantA string }{
		{"override", "services: {api: {image: a, environment: [A=base, B=b, C=c]}}\n-- compose.override.yaml --\nservices: {api: {environment: {A: later}}}", "later"},
		{"reset", "services: {api: {image: a, environment: {A: a, B: b}}}\n-- compose.override.yml --\nservices: {api: {environment: !override {A: alone}}}", "alone"},
		{"listed files", "services: {api: {image: a}}\n-- dev.yaml --\nservices: {api: {environment: {A: dev}}}\n-- .env --\nCOMPOSE_FILE=compose.yaml:dev.yaml", "dev"},
		{"extends", "services: {api: {extends: {file: base/c.yaml, service: b}, environment: {B: b}}}\n-- base/c.yaml --\nservices: {b: {image: a, env_file: b.env}}\n-- base/b.env --\nA=base", "base"},
		{"include", "include: [sub/c.yaml]\n-- sub/c.yaml --\nservices: {api: {image: a, environment: {A: $X}}}\n-- sub/.env --\nX=sub", "sub"},
		{"profiles", "services: {api: {image: a, profiles: [a], environment: {A: a}}, off: {image: a, profiles: [b], env_file: none}}\n-- .env --\nCOMPOSE_PROFILES=a", "a"},
		{"merge keys", "x-a: &a {A: first, B: b}\nx-b: &b {A: second}\nservices: {api: {image: a, environment: {B: own, <<: [*a, *b]}}}", "first"},
		{"empty", "services: {api: {image: a, env_file: .env, environment: {A: 'x${E-unset}${E:-empty}', B: '', C: , FROM_SHELL: }}}\n-- .env --\nE=\nB=file", "xempty"},
		{"lines", "services:\n  api:\n    image: a\n    env_file: .env\n    environment:\n      B: |\n        1\n        2\n-- .env --\nA=\"one\ntwo=\"\nC='$x' # note", "one\ntwo="},
		{"shell first", "services: {api: {image: a, environment: {A: $FROM_SHELL, B: $$x, C: 1.50, D: 010}}}\n-- .env --\nFROM_SHELL=file", "shell"},
		{"several files", "services: {api: {image: a, env_file: [a, {path: none, required: false}, b]}}\n-- a --\nA=a\nB=b\n-- b --\r\nexport A=${B}2\r", "b2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := folderWith(t, "-- compose.yaml --\n"+c.files)
			file, err := Read(filepath.Join(dir, "compose.yaml"), Refuse)
			if err != nil {
				t.Fatal(err)
			}
			got := map[string]types.Mapping{}
			for _, name := range file.ServiceNames() {
				if d := file.Declared(name); d.InactiveProfiles == nil {
					got[name] = d.Env
				}
			}
			if want := ownEnvironments(t, dir); !maps.EqualFunc(got, want, maps.Equal) || got["api"]["A"] != c.wantA {
				t.Errorf("got %q, want %q with A=%q", got, want, c.wantA)
			}
		})
	}
}

func TestAFileOfVariablesKeepsADollarSign(t *testing.T) {
	t.Setenv("FROM_SHELL", "shell")
	env, err := ReadVariables(folderWith(t, "-- .env --\nA=x$unknown\nB=$A${NONE:-y}\nBARE\nFROM_SHELL=file") + "/.env")
	if got := fmt.Sprint(env, err); got != "map[A:x$unknown B:x$unknowny FROM_SHELL:shell] <nil>" {
		t.Error(got)
	}
}

func FuzzAnErrorQuotesNoValue(f *testing.F) {
	for _, seed := range []string{"A=\"", "A=1\n+", "A=${B:?", "A=aa\n" + strings.Repeat("A=$A$A\n", 80)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		dir := folderWith(t, "-- .env --\n"+strings.ReplaceAll(text, "-- ", "")+"MadeUp}")
		if _, err := ReadVariables(dir + "/.env"); err != nil && (strings.Contains(err.Error(), "MadeUp") || !strings.HasPrefix(Describe(err, dir), ".env")) {
			t.Error(err)
		}
	})
}
