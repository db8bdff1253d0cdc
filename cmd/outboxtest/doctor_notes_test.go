package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
)

// A target that can be tested, and whose relay loses what it has in hand, is ready for a
// verdict: doctor must not leave it at "ready".
func TestDoctorSaysWhatTheVerdictWillBe(t *testing.T) {
	for stranded, want := range map[bool]string{
		false: "ready       the fault-free runs show everything",
		true:  "ready       for a verdict, which will be fail",
	} {
		var b bytes.Buffer
		labeledLinePrinter{output.Stream{Writer: &b}}.printSummary("mine.yaml", harness.Examination{
			Result: &harness.Result{Target: "mine.yaml", Verdict: properties.Pass},
			Pace:   &diagnosis.Pace{Stranded: stranded},
		})
		if !strings.Contains(b.String(), want) {
			t.Errorf("lost %v: no %q in\n%s", stranded, want, b.String())
		}
	}
}
