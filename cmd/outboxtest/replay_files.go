package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/properties"
)

// savedReplay is the outcome of a replay, with the paths of its saved histories. It is also the
// JSON object of replay --json.
type savedReplay struct {
	harness.Replayed
	// HistoryFile is the path of the history file for the trial that had the worst verdict.
	HistoryFile string `json:"history"`
	// UnknownHistoryFile is the path of the history file for the first trial whose verdict was unknown. The path
	// is empty if HistoryFile already holds that history.
	UnknownHistoryFile string `json:"unknown_history,omitempty"`
}

// saveReplay writes the histories of a replay into a folder under outDir. The new files replace those of the
// previous replay of the same scenario. After an error, the result still names the files that were written.
func saveReplay(outDir, source string, r harness.Replayed) (saved savedReplay, err error) {
	if saved.Replayed = r; r.NotApplicable != "" {
		return saved, nil // no trial has run
	}
	if saved.HistoryFile, err = saveHistory(replayOutputPath(outDir, source, ".jsonl"), r.History); err != nil {
		return saved, err
	}
	unknownPath := replayOutputPath(outDir, source, "-unknown.jsonl")
	if r.Unknown > 0 && r.Judgement.Verdict != properties.UnknownResult {
		saved.UnknownHistoryFile, err = saveHistory(unknownPath, r.FirstUnknown)
		return saved, err
	}
	if err := os.Remove(unknownPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return saved, fmt.Errorf("remove the history of an earlier replay: %w", err)
	}
	return saved, nil
}

// replayOutputPath returns the path of an output file or folder for a replay of the given scenario source.
func replayOutputPath(outDir, source, suffix string) string {
	name := strings.TrimSuffix(filepath.Base(source), filepath.Ext(source))
	if isFaultTextRatherThanPath(source) {
		name = "one-line"
	}
	return filepath.Join(outDir, "replays", name+suffix)
}

// saveHistory writes a history. It returns the path, or "" after an error.
func saveHistory(path string, history []properties.Event) (string, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", fmt.Errorf("make the folder for histories of replays: %w", err)
	}
	if err := atomicfile.WriteFile(path, func(w io.Writer) error { return properties.Write(w, history) }); err != nil {
		return "", fmt.Errorf("save the history of a replay: %w", err)
	}
	return path, nil
}
