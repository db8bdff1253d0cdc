// Package action holds the tests of action.yml, the action of GitHub's that runs outboxtest. They
// execute its steps here, as GitHub's runner would.
package action

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// sweep is the name of the step that runs outboxtest.
const sweep = "Run"

func glob(t *testing.T, parts ...string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(parts...))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// A value that is put into the text of a script could be a command there.
func TestInputsReachTheShellByTheEnvironment(t *testing.T) {
	scripts := 0
	for _, x := range readAction(t).Runs.Steps {
		if strings.Contains(x.Run, "${{") {
			t.Errorf("%s %s pastes an expression into its script", x.ID, x.Name)
		}
		if x.Run != "" {
			scripts++
		}
	}
	if scripts < 5 {
		t.Errorf("only %d scripts were looked at", scripts)
	}
}

// The page's examples give the action inputs that it has, and name all of them in its table.
func TestThePageKnowsTheInputs(t *testing.T) {
	page := text("../../docs/guides/ci.md")
	known := readAction(t).Inputs
	for name := range known {
		if !strings.Contains(page, "\n| `"+name+"` | ") {
			t.Errorf("docs/guides/ci.md does not tell of the input %s", name)
		}
	}
	uses := 0
	for _, part := range strings.Split(page, "```yaml\n")[1:] {
		example, _, _ := strings.Cut(part, "```")
		var content any
		if err := yaml.Unmarshal([]byte(example), &content); err != nil {
			t.Fatalf("%v in\n%s", err, example)
		}
		for _, with := range inputsIn(content) {
			uses++
			for name := range with {
				if _, ok := known[name]; !ok {
					t.Errorf("the action has no input %s:\n%s", name, example)
				}
			}
		}
	}
	if uses != 3 {
		t.Errorf("%d examples use the action", uses)
	}
}

// inputsIn are the inputs of each step below that uses the action.
func inputsIn(content any) (list []map[string]any) {
	switch x := content.(type) {
	case []any:
		for _, one := range x {
			list = append(list, inputsIn(one)...)
		}
	case map[string]any:
		if uses, _ := x["uses"].(string); strings.HasPrefix(uses, "YOUR-ORG/outboxtest@") {
			with, _ := x["with"].(map[string]any)
			list = append(list, with)
		}
		for _, one := range x {
			list = append(list, inputsIn(one)...)
		}
	}
	return list
}
