//go:build whole

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAQuickRunFollowsTheEventThroughOtherTraffic(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]string{"jobs-are-worked-off": "", "jobs-stay-claimed": "claim-never-ends", "jobs-stop-at-a-failed-mark": "stopped-for-good"} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			addSchema(jobQueueSchema)(&target)
			target.Limits.Replicas = 1
			result, err := borrowSession(t).Run(t.Context(), target, harness.Options{Out: t.TempDir(), Quick: true, StopAtFirst: true, Replays: 1})
			if cause != "" {
				wantVerdictOfResult(t, result, err, properties.Fail)
				if causes := causesIn(result); !slices.Contains(causes, cause) {
					t.Errorf("the causes are %q, want %s", causes, cause)
				}
				return
			}
			wantVerdictOfResult(t, result, err, properties.Pass)
			var kinds []eventpath.Kind
			for _, step := range result.Path {
				kinds = append(kinds, step.Step)
			}
			want := []eventpath.Kind{eventpath.Commit, eventpath.Claim, eventpath.Publish, eventpath.Mark, eventpath.Delivery, eventpath.Effect, eventpath.Acknowledgement}
			if !slices.Equal(kinds, want) {
				t.Errorf("the path is %+v, want the steps %q", result.Path, want)
			}
		})
	}
}

func TestAnEventOutsideItsTransactionIsAWarning(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{
		"app-commits-together":           nil,
		"app-commits-the-event-later":    {"two-transactions"},
		"app-commits-the-event-earlier":  {"two-transactions"},
		"app-rolls-back-a-second-event":  {"outbox-write-rolled-back"},
		"app-ignores-a-failed-event":     {"outbox-write-fails"},
		"app-retries-a-rolled-back-step": nil,
	} {
		t.Run(name, func(t *testing.T) {
			result, err := borrowSession(t).Run(t.Context(), variation(t, name), harness.Options{Out: t.TempDir(), Orders: 2, SkipSweep: true, Replays: 1})
			wantVerdictOfResult(t, result, err, properties.Pass)
			if causes := slices.Compact(causesIn(result)); !slices.Equal(causes, want) {
				t.Errorf("the causes are %q, want %q", causes, want)
			}
		})
	}
}

func TestTheKillBetweenTwoCommitsComesFirst(t *testing.T) {
	var found []string
	o := harness.Options{Out: t.TempDir(), Quick: true, StopAtFirst: true, Replays: 1, Progress: func(p harness.Progress) {
		if p.Found != "" {
			found = append(found, fmt.Sprint(p.Phase, " ", p.Found))
		}
	}}
	result, err := borrowSession(t).Run(t.Context(), variation(t, "app-commits-the-event-later"), o)
	wantVerdictOfResult(t, result, err, properties.Fail)
	if len(found) < 2 || !strings.HasPrefix(found[0], "recording warning, event-in-transaction") || !strings.Contains(found[1], "violation of no-lost-event: o1 ") {
		t.Errorf("the progress showed %q, want the warning during the recording, and then the loss of o1", found)
	}
}
