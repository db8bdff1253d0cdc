package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
)

// historyEnd ends the name of a history's file.
const historyEnd = ".jsonl"

// keptReplay is what came of a replay, with the files of the histories that are
// kept of it.
type keptReplay struct {
	harness.Replayed
	// Judged is the history that the judgement is of, and Unknown that of the
	// first trial that is unknown, where that is another one.
	Judged  string `json:"history"`
	Unknown string `json:"unknown_history,omitempty"`
}

// tally says how many replays came to which verdict: failed 20 of 20.
func tally(r harness.Replayed) string {
	var parts []string
	for _, n := range []struct {
		verdict string
		count   int
	}{{"failed", r.Failed}, {"unknown", r.Unknown}, {"passed", r.Passed}} {
		if n.count > 0 {
			parts = append(parts, fmt.Sprintf("%s %d of %d", n.verdict, n.count, r.Runs))
		}
	}
	if r.Unclaimed > 0 {
		parts = append(parts, fmt.Sprintf("%d of them with a violation of what the target does not claim", r.Unclaimed))
	}
	if r.WithoutFaults {
		parts = append(parts, "and it fails without its faults")
	}
	return strings.Join(parts, ", ")
}

// tellReplayed writes the worst judgement, why others are unknown, and where the
// histories are. Of one that is unknown itself the judgement says why.
func tellReplayed(b *bytes.Buffer, r keptReplay, e evidence) {
	e.tell(b, r.Judgement, r.History)
	for _, event := range r.History {
		if f := event.Fault; f != nil && f.What == "fired" && r.Judgement.Verdict == properties.Pass {
			fmt.Fprintf(b, "survived: %s\n", f.Text)
		}
	}
	if r.Runs == 1 && r.Judgement.Verdict == properties.Pass {
		b.WriteString("a race may pass once by luck: --times 10 tries it more often\n")
	}
	if r.Replayed.Unknown > 1 || r.Unknown != "" {
		printLines(b, report.Unknown(r.Replayed.Unknown, r.Runs, r.Why))
	}
	if r.Judged != "" {
		fmt.Fprintf(b, "judge this history again: outboxtest check %s\n", r.Judged)
	}
	if r.Logs != "" && r.Judgement.Verdict != properties.Pass {
		fmt.Fprintf(b, "what its processes wrote: %s\n", r.Logs)
	}
	if r.Unknown != "" {
		fmt.Fprintf(b, "judge the first unknown one again: outboxtest check %s\n", r.Unknown)
	}
}

// keepReplayed writes the histories of a replay under out. Those of the replay
// before it of the same file, or of a line, are overwritten, or removed. After an
// error it returns those that are there.
func keepReplayed(out, what string, r harness.Replayed) (kept keptReplay, err error) {
	name := replayName(what)
	kept.Replayed = r
	if kept.Judged, err = keep(out, name, r.History); err != nil {
		return kept, err
	}
	unknown := name + "-unknown"
	if r.Unknown > 0 && r.Judgement.Verdict != properties.UnknownResult {
		kept.Unknown, err = keep(out, unknown, r.FirstUnknown)
		return kept, err
	}
	if err := os.Remove(replayPath(out, unknown, historyEnd)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return kept, fmt.Errorf("remove the history of an earlier replay: %w", err)
	}
	return kept, nil
}

// replayName names what is kept of a replay.
func replayName(what string) string {
	if isLine(what) {
		return "one-line"
	}
	return strings.TrimSuffix(filepath.Base(what), filepath.Ext(what))
}

func replayPath(out, name, end string) string { return filepath.Join(out, "replays", name+end) }

// keep writes the history of a replay under out, and returns its path.
func keep(out, name string, history []properties.Event) (string, error) {
	kept := replayPath(out, name, historyEnd)
	if err := os.MkdirAll(filepath.Dir(kept), 0o755); err != nil {
		return "", fmt.Errorf("make the folder for histories of replays: %w", err)
	}
	if err := whole.File(kept, func(w io.Writer) error { return properties.Write(w, history) }); err != nil {
		return "", fmt.Errorf("keep the history of a replay: %w", err)
	}
	return kept, nil
}
