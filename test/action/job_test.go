package action

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// metadata is action.yml, as far as these tests play it.
type metadata struct {
	Inputs map[string]struct {
		Description string
		Default     string
	}
	Runs struct {
		Using string
		Steps []step
	}
}

type step struct {
	ID, Name, If, Shell, Run, Uses string
	Env, With                      map[string]string
}

func readAction(t *testing.T) metadata {
	t.Helper()
	text, err := os.ReadFile("../../action.yml")
	if err != nil {
		t.Fatal(err)
	}
	var m metadata
	if err := yaml.UnmarshalWithOptions(text, &m, yaml.AllowFieldPrefixes("branding")); err != nil {
		t.Fatal(err)
	}
	return m
}

// service is what GitHub keeps between the jobs of a repository.
type service struct {
	caches       string // a folder for each key
	artifacts    string // a folder for each name, of the current run of the workflow
	run, attempt int
	// program stands in for outboxtest, unless it is empty. It is a shell script.
	program string
	// runner is the value of runner.environment. Only a test with a stand-in for sudo may set it to github-hosted.
	runner string
}

// job is one that has the action as its only step, on a machine of its own.
type job struct {
	t         *testing.T
	service   *service
	workspace string
	values    map[string]string // of the expressions
	path      string            // where programs are looked for
	failed    bool
	log       strings.Builder
	ran       []string // the names of the steps that a shell has executed
}

// startRun starts a new run of the workflow, which has no artifacts yet.
func (s *service) startRun(t *testing.T) {
	t.Helper()
	s.run, s.attempt = s.run+1, 1
	if err := errors.Join(os.RemoveAll(s.artifacts), os.Mkdir(s.artifacts, 0o755)); err != nil {
		t.Fatal(err)
	}
}

// play executes a new run of a workflow that has one job.
func (s *service) play(t *testing.T, inputs map[string]string, prepare func(workspace string)) *job {
	t.Helper()
	s.startRun(t)
	return s.playJob(t, noMatrix, inputs, prepare)
}

// noMatrix is the JSON text of the context matrix in a job without a matrix.
const noMatrix = "null"

// join plays a job of the current run that downloads the matching artifacts and merges them.
func (s *service) join(t *testing.T, pattern string) *job {
	t.Helper()
	return s.playJob(t, noMatrix, map[string]string{"merge": "shards"}, func(workspace string) {
		found := glob(t, s.artifacts, pattern)
		for _, artifact := range found {
			to := filepath.Join(workspace, "shards")
			if len(found) > 1 { // since version 5, actions/download-artifact gives a single artifact no folder
				to = filepath.Join(to, filepath.Base(artifact))
			}
			if err := os.CopyFS(to, os.DirFS(artifact)); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// playJob executes the action's steps as GitHub's runner does, in a job of the current run.
func (s *service) playJob(t *testing.T, matrix string, inputs map[string]string, prepare func(workspace string)) *job {
	t.Helper()
	if testing.Short() {
		t.Skip("a job hashes the whole repository")
	}
	action := readAction(t)
	j := &job{t: t, service: s, workspace: t.TempDir(), path: os.Getenv("PATH"), values: map[string]string{
		"runner.temp": t.TempDir(), "runner.os": "Linux", "runner.arch": "X64", "github.run_id": strconv.Itoa(s.run), "github.run_attempt": strconv.Itoa(s.attempt),
		"toJSON(matrix)": matrix, "runner.environment": s.runner,
	}}
	if s.program != "" {
		bin := filepath.Join(j.values["runner.temp"], "outboxtest", "bin")
		if err := errors.Join(os.MkdirAll(bin, 0o755), os.WriteFile(filepath.Join(bin, "outboxtest"), []byte(s.program), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	for name, input := range action.Inputs {
		j.values["inputs."+name] = input.Default
	}
	for name, value := range inputs {
		if _, known := action.Inputs[name]; !known {
			t.Fatalf("the action has no input %s", name)
		}
		j.values["inputs."+name] = value
	}
	if err := os.WriteFile(j.summary(), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if prepare != nil {
		prepare(j.workspace)
	}
	for _, x := range action.Runs.Steps {
		switch {
		case !j.wanted(x.If):
		case x.Run != "":
			j.execute(x)
		default:
			j.use(x)
		}
	}
	t.Logf("inputs %v: failed %t\n%s", inputs, j.failed, j.log.String())
	return j
}

// summary is the file for the job's page.
func (j *job) summary() string { return filepath.Join(j.values["runner.temp"], "summary.md") }

// wanted evaluates the condition of a step.
func (j *job) wanted(condition string) bool {
	always := false
	for term := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(condition, "${{"), "}}"), "&&") {
		term = strings.TrimSpace(term)
		holds, isComparison := j.compare(term)
		switch {
		case term == "":
		case term == "!cancelled()":
			always = true
		case !isComparison:
			j.t.Fatalf("these tests cannot evaluate %q", term)
		case !holds:
			return false
		}
	}
	return always || !j.failed
}

// compare evaluates an expression that compares a value with a text.
func (j *job) compare(expression string) (holds, isComparison bool) {
	parts := regexp.MustCompile(`^(\S+) (==|!=) '(.*)'$`).FindStringSubmatch(expression)
	return parts != nil && (j.values[parts[1]] == parts[3]) == (parts[2] == "=="), parts != nil
}

// fill puts the values of the expressions into a text.
func (j *job) fill(text string) string {
	return regexp.MustCompile(`\$\{\{ *(.*?) *\}\}`).ReplaceAllStringFunc(text, func(expression string) string {
		name := strings.Trim(expression, "${} ")
		if holds, isComparison := j.compare(name); isComparison {
			return strconv.FormatBool(holds)
		}
		value, known := j.values[name]
		if !known {
			j.t.Fatalf("these tests do not know %s", name)
		}
		return value
	})
}

func (j *job) execute(x step) {
	j.t.Helper()
	script, output, path := filepath.Join(j.t.TempDir(), "step.sh"), filepath.Join(j.t.TempDir(), "output"), filepath.Join(j.t.TempDir(), "path")
	if err := os.WriteFile(script, []byte(x.Run), 0o644); err != nil {
		j.t.Fatal(err)
	}
	action, err := filepath.Abs("../..")
	if err != nil {
		j.t.Fatal(err)
	}
	cmd := exec.CommandContext(j.t.Context(), "bash", "--noprofile", "--norc", "-eo", "pipefail", script)
	cmd.Dir = j.workspace
	cmd.Env = append(os.Environ(), "PATH="+j.path, "GITHUB_ACTIONS=true", "GITHUB_WORKSPACE="+j.workspace, "GITHUB_ACTION_PATH="+action,
		"RUNNER_TEMP="+j.values["runner.temp"], "GITHUB_OUTPUT="+output, "GITHUB_PATH="+path, "GITHUB_STEP_SUMMARY="+j.summary())
	for name, value := range x.Env {
		cmd.Env = append(cmd.Env, name+"="+j.fill(value))
	}
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err = cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		j.t.Fatal(err)
	}
	j.failed = j.failed || err != nil
	j.log.Write(out.Bytes())
	j.ran = append(j.ran, x.Name)
	for line := range strings.Lines(text(output)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		j.values["steps."+x.ID+".outputs."+name] = value
	}
	for line := range strings.Lines(text(path)) {
		j.path = strings.TrimSpace(line) + string(os.PathListSeparator) + j.path
	}
}

// text is what a file holds; nothing when it is not there.
func text(path string) string {
	content, _ := os.ReadFile(path)
	return string(content)
}

// use plays GitHub's own actions: what is kept and brought back are folders.
func (j *job) use(x step) {
	j.t.Helper()
	name, version, _ := strings.Cut(x.Uses, "@")
	if !regexp.MustCompile(`^v\d+\.\d+\.\d+$`).MatchString(version) {
		j.t.Errorf("%s is not pinned to a version", x.Uses)
	}
	path := j.fill(x.With["path"])
	if !filepath.IsAbs(path) {
		path = filepath.Join(j.workspace, path)
	}
	kept := func(key string) string {
		return filepath.Join(j.service.caches, strings.ReplaceAll(j.fill(key), "/", ","))
	}
	switch name {
	case "actions/cache/restore":
		key, hit := kept(x.With["key"]), "false"
		found := glob(j.t, key)
		if len(found) > 0 {
			hit = "true"
		} else if also := x.With["restore-keys"]; also != "" {
			found = glob(j.t, kept(also)+"*")
		}
		j.values["steps."+x.ID+".outputs.cache-hit"] = hit
		if len(found) > 0 {
			j.copy(found[len(found)-1], path)
		}
	case "actions/cache/save":
		j.copy(path, kept(x.With["key"]))
	case "actions/upload-artifact":
		artifact := filepath.Join(j.service.artifacts, j.fill(x.With["name"]))
		if _, err := os.Stat(artifact); err == nil && j.fill(x.With["overwrite"]) != "true" {
			j.failed = true
			j.log.WriteString("the run already has an artifact with this name\n")
			return
		}
		j.copy(path, artifact)
	default:
		j.t.Fatalf("these tests cannot play %s", x.Uses)
	}
}

// copy copies a folder, if it is there, over what is in another one.
func (j *job) copy(from, to string) {
	j.t.Helper()
	if _, err := os.Stat(from); errors.Is(err, os.ErrNotExist) {
		return
	}
	if err := errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))); err != nil {
		j.t.Fatal(err)
	}
}
