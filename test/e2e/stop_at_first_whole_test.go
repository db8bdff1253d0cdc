//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// If a trial has two violations, StopAtFirst shrinks only the violation that ends the run. The report says that
// the other was not shrunk, and how to shrink it.
func TestStopAtFirstShrinksOnlyOneViolation(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "save-then-send").Target)
	r.Options.StopAtFirst = true
	v, err := r.try(t.Context(), 0, parseScenario(t, withFaults(threeOrders, faultAt(`app.0/postgres "commit" #3 unanswered`, "kill"))))
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range v.Judgement.Results {
		if len(p.Violations) > 0 {
			other := p
			other.Property = "another"
			v.Judgement.Results = append(v.Judgement.Results[:i+1:i+1], other)
			break
		}
	}
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if !r.HasStoppedAtViolation() {
		t.Error("the run has not stopped")
	}
	for _, p := range r.Result().Properties {
		for _, x := range p.Violations {
			reported := strings.Join(strings.Fields(strings.Join(report.ViolationDetails(x), " ")), " ")
			says := strings.Contains(reported, report.ReasonStopped+"; run it again without --stop-at-first to shrink it")
			if p.Name == "another" && (x.Unshrunk != report.ReasonStopped || !says) || p.Name != "another" && (x.Unshrunk != "" || says || x.Shrunk == nil) {
				t.Errorf("%s: %q, shrunk %+v:\n%s", p.Name, x.Unshrunk, x.Shrunk, reported)
			}
		}
	}
}

// The other jobs do not end the run before its last violation is shrunk.
func TestJobsWaitUntilTheLastViolationIsShrunk(t *testing.T) {
	turns.Take(t)
	s, err := openSession(t.Context(), session.Options{JobCount: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	result, err := s.Run(t.Context(), findBuiltin(t, "save-then-send").Target, harness.Options{
		Out: t.TempDir(), Orders: 3, Faults: []faults.Kind{faults.Kill}, Points: "app.0/", StopAtFirst: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	shrunk := 0
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			if v.Shrunk != nil {
				shrunk++
			} else if v.Unshrunk == "" {
				t.Errorf("%s is not shrunk, and the report does not say why: %+v", v.Fault, v.Reproduced)
			}
		}
	}
	if shrunk == 0 {
		t.Errorf("no violation is shrunk: %+v", result.Properties)
	}
}
