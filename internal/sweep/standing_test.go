package sweep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// usesOf says for each trial whether it has run in the standing system, with a new app there, or on a boot.
func usesOf(job *fakeJob) string {
	var uses []string
	for _, c := range job.calls {
		switch {
		case c.options.System != trial.ReuseSystem:
			uses = append(uses, "boot")
		case c.options.NewApp:
			uses = append(uses, "new-app")
		default:
			uses = append(uses, "standing")
		}
	}
	return strings.Join(uses, " ")
}

func TestOnlyACleanPassCountsFromAStandingSystem(t *testing.T) {
	for name, c := range map[string]struct {
		standing answer
		want     string
	}{
		"a pass":                  {answer{}, "standing standing standing"},
		"a loss without a fault":  {loss("o1"), "standing boot standing boot boot"},
		"no verdict":              {unknown("the token has expired"), "standing boot standing boot standing boot"},
		"a request that did less": {answer{stray: trial.DidLess}, "standing new-app boot new-app boot boot"},
		"a refused request":       {answer{stray: trial.Refused}, "standing new-app boot standing new-app boot new-app boot"},
	} {
		r, job := newFakeRun(t, func(attempt call) answer {
			if attempt.options.System == trial.ReuseSystem {
				return c.standing
			}
			return answer{}
		})
		job.hasStandingSystem = true
		wantEqual(t, name, visit(t, r, killCells(t, "a", "b", "c")), report.Exercised, report.Exercised, report.Exercised)
		if got := usesOf(job); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestEachCellBootsWithOneTrialPerBoot(t *testing.T) {
	r, job := newFakeRun(t, inOrder(answer{}))
	job.hasStandingSystem, r.Options.TrialsPerBoot = true, 1
	visit(t, r, killCells(t, "a", "b"))
	if got := usesOf(job); got != "boot boot" {
		t.Errorf("got %q", got)
	}
}

func TestARaceInAStandingSystemIsNotDropped(t *testing.T) {
	r, job := newFakeRun(t, inOrder(loss("o1"), answer{}))
	job.hasStandingSystem, job.logs = true, ""
	visit(t, r, killCells(t, "a", "b"))
	if result := r.Result(); result.Verdict != properties.UnknownResult || !strings.Contains(fmt.Sprint(result.Properties), "may be a race") {
		t.Errorf("the verdict is %s, because %+v", result.Verdict, result.Properties)
	}
}
