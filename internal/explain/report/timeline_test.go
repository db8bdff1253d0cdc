package report

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
)

func TestATimelineSaysWhatItLeavesOut(t *testing.T) {
	for count, want := range map[int]string{0: "relay.0 published o1", 2: "relay.0 published o1 (3 times)\nThe timeline has no room for 2 more of its lines."} {
		s := &story.Story{Steps: []story.Step{{Who: "relay.0", Text: "published o1", Repeats: count}}, OmittedSteps: count}
		if got := strings.Join(violationExplanationLines("", s), "\n"); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the end %q", got, want)
		}
	}
}
