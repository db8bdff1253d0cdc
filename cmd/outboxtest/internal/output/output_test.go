package output

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/github"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

func TestACellOfTheMatrixIsALine(t *testing.T) {
	r := report.Result{Version: 1, Target: "x", Matrix: []report.Row{{Run: "batch", Exchange: `relay.0/postgres "{" #1`, Cells: []report.Cell{
		{Moment: "before", Fault: "kill", Status: report.Exercised},
		{Moment: "after", Fault: "kill", Status: report.NotTried, Reason: "a reason, \"with\"\n}lines"},
	}}}}
	var b bytes.Buffer
	out, err := Flags{jsonFile: "-"}.Open(Stream{Writer: &b}, Stream{})
	if err != nil {
		t.Fatal(err)
	}
	if err := out.WriteJSON(r); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		`        {"moment": "before", "fault": "kill", "status": "exercised"},`,
		`        {"moment": "after", "fault": "kill", "status": "not_tried", "reason": "a reason, \"with\"\n}lines"}`,
	} {
		if !strings.Contains(b.String(), "\n"+line+"\n") {
			t.Errorf("no line %s in\n%s", line, b.String())
		}
	}
	plain, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, b.Bytes()); err != nil || compact.String() != string(plain) {
		t.Errorf("the object changed (%v):\n%s", err, b.String())
	}
}

// JSON on standard output must be safe and still valid in the log of a GitHub Actions job.
func TestJSONInAJobsLog(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "true")
	var b bytes.Buffer
	out, err := Flags{jsonFile: "-"}.Open(Stream{Writer: github.Wrap(&b)}, Stream{})
	if err != nil {
		t.Fatal(err)
	}
	if err := out.WriteJSON("##[error]a"); err != nil || b.String() != `"##\u005berror]a"`+"\n" {
		t.Errorf("got %q, %v", b.String(), err)
	}
}
