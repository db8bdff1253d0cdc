package report

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

func TestEveryReportNamesTheProcessesThatItLeftOut(t *testing.T) {
	writeText := func(w io.Writer, r Result) error { return Write(w, r, false) }
	h := []properties.Event{
		{Wire: &history.Wire{Link: "app.0/broker", Label: "deliver", Order: "o1"}},
		{Wire: &history.Wire{Link: "relay.0/broker", Label: "publish", Order: "o1"}},
		{Wire: &history.Wire{Link: "relay.0/broker", Label: "deliver"}},
	}
	for _, r := range []Result{passed(), failed(), unknown()} {
		SetUnjudgedProcesses(&r, manifest.Manifest{NotStarted: map[string]string{"mailer": "no key"}}, h)
		if !slices.Equal(r.UnjudgedSubscribers, []string{"app"}) {
			t.Errorf("the subscribers are %q", r.UnjudgedSubscribers)
		}
		judged := r
		SetUnjudgedProcesses(&judged, manifest.Manifest{}, h, []properties.Event{{Wire: &history.Wire{Link: "app.0/broker", Label: "deliver", Order: "o1", Guest: "consumers.in-app"}}})
		if len(judged.UnjudgedSubscribers) > 0 {
			t.Errorf("beside a route that judges the app's consumer, the subscribers are %q", judged.UnjudgedSubscribers)
		}
		for i, write := range []func(io.Writer, Result) error{writePlainScreen, writeText, WriteHTML, WriteMarkdown, WriteJUnit} {
			if text := writtenBy(t, write, r); !strings.Contains(text, "Not started: mailer (no key).") || !strings.Contains(text, "Not judged: what the app") {
				t.Errorf("report %d with the verdict %s lacks a process", i, r.Verdict)
			}
		}
	}
}

func TestWhatOnlyTheStandInKeptIsNotListedAsHeld(t *testing.T) {
	r := passed()
	r.Properties = []Property{{Name: properties.AppliedOnce, Claimed: true, Verdict: properties.Pass}}
	for _, r.BuiltinConsumer = range []bool{false, true} {
		if text := writtenBy(t, writePlainScreen, r); strings.Contains(text, "held:   applied-once") == r.BuiltinConsumer {
			t.Error(text)
		}
		if text := VerdictText(r, r.Properties[0]); (text == "pass") == r.BuiltinConsumer {
			t.Error(text)
		}
	}
}
