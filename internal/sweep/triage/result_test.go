package triage

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/properties"
)

// The most reliable violation is listed first, whatever the number of its file.
func TestTheBestReproducedViolationIsListedFirst(t *testing.T) {
	f := NewFindings()
	f.propertyNames, f.isPropertyClaimed["p"], f.verdictByProperty["p"] = []string{"p"}, true, properties.Fail
	for _, x := range []struct {
		file         string
		failed, runs int
	}{{"1", 1, 3}, {"2", 0, 1}, {"3", 1, 1}, {"4", 3, 3}, {"5", 2, 3}} {
		f.allFindings = append(f.allFindings, &finding{property: "p", reportEntry: &report.Violation{Scenario: x.file, Reproduced: report.Reproduced{Failed: x.failed, Runs: x.runs}}})
	}
	var got []string
	for _, v := range f.Result("").Properties[0].Violations {
		got = append(got, v.Scenario)
	}
	if want := []string{"4", "3", "5", "1", "2"}; !slices.Equal(got, want) {
		t.Errorf("told in the order %v, want %v", got, want)
	}
}

// ending is an executor whose run ends after one replay.
type ending struct {
	alwaysLoses
	end func()
}

func (j ending) RunInParallel(ctx context.Context, _ int, do func(context.Context, Executor) error) error {
	defer j.end()
	return do(ctx, j)
}

// One lucky replay does not put a race ahead of a violation that had all its replays.
func TestReplaysThatWereCutShortProveLittle(t *testing.T) {
	for ends, first := range map[bool]string{true: "looked into", false: "lost"} {
		tr := newTestTriager(t)
		ctx, cancel := context.WithCancel(t.Context())
		job := ending{end: func() {}}
		if tr.StopAtFirst = true; ends {
			job.end = cancel
		}
		tr.Executor = job
		looked := &report.Violation{Summary: "looked into", Reproduced: report.Reproduced{Failed: 1, Runs: 3}}
		tr.Findings.allFindings = []*finding{{property: properties.NoLostEvent, isReplayDone: true, reportEntry: looked}}
		if err := tr.AddTrial(ctx, lost(t, `app.0/postgres "commit" #1 after`), "stepwise"); err != nil {
			t.Fatal(err)
		}
		if got := tr.Findings.Result("").Properties[0].Violations[0].Summary; got != first {
			t.Errorf("the run ends: %t, and %q is told first", ends, got)
		}
		cancel()
	}
}

func TestAnInterruptedRunReportsTheViolationThatItWasExplaining(t *testing.T) {
	for takes, hasStory := range map[time.Duration]bool{time.Millisecond: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			tr := newTestTriager(t)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			tr.Executor = ending{end: interrupt}
			tr.findStory = func([]properties.Event, string, properties.Violation) *story.Story {
				interrupt()
				time.Sleep(takes)
				return &story.Story{}
			}
			err := tr.AddTrial(ctx, lost(t, `app.0/postgres "commit" #1 after`), "stepwise")
			time.Sleep(takes) // the abandoned explanation must end before the test does
			got := tr.Findings.Result("").Properties[0].Violations
			if len(got) != 1 || got[0].Scenario == "" || (got[0].Story != nil) != hasStory {
				t.Errorf("the story takes %v: the violations are %+v, and the error is %v", takes, got, err)
			}
		})
	}
}
