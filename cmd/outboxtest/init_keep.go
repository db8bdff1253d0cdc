package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/targets"
)

// formerManifest is a complete manifest, which --force replaces only with one that is as good.
type formerManifest struct {
	routes map[string]manifest.Route
	// recording is the content of the file that init stores beside the manifest, or nil.
	recording []byte
}

// readFormerManifest returns nil unless there is a complete manifest. That need not load, because a fresh clone may lack its secrets or its dump.
func readFormerManifest(path string) *formerManifest {
	saved, _ := os.ReadFile(path) // writing it reports any error that matters
	text := yamlfile.ToUTF8(saved)
	var keys struct {
		App    any
		Routes map[string]manifest.Route
	}
	if yaml.Unmarshal(text, &keys) != nil {
		keys.App = nil
	}
	loaded, err := targets.Load(path)
	if err == nil {
		keys.Routes = loaded.Routes
	}
	isCompletedByHand := err == nil && len(manifest.MissingQueries(loaded.Manifest)) == 0
	if isAsWritten := keys.App != nil && !draft.HasGaps(string(text)); !isAsWritten && !isCompletedByHand {
		return nil
	}
	recording, _ := os.ReadFile(recordingPathOf(path)) // most manifests have none
	return &formerManifest{keys.Routes, recording}
}

func recordingPathOf(manifestPath string) string {
	return strings.TrimSuffix(manifestPath, filepath.Ext(manifestPath)) + recordingSuffix
}

// whyDraftIsWorse returns "" if the draft may replace the former manifest. Details follow the first line of a reason.
func (c *initCommand) whyDraftIsWorse(path string, missing []draft.Key) string {
	if c.former == nil || c.startsNothing { // with --no-trial, the user asks for what the flags say
		return ""
	}
	switch _, invalid := manifest.Parse(path, c.service.Draft.Render(c.manifestFileName), manifest.Folder(filepath.Dir(path)), nil); {
	case c.awaitsAcceptance:
		return "nobody has accepted the proposal"
	case len(missing) > 0:
		return "the new one is not complete\n" + c.describeMissing(missing)
	case invalid != nil:
		return "the new one is not valid\n" + addFlagNamesToManifestErrors(invalid).Error()
	case c.recorded.CommandFailure == "":
		return ""
	case len(c.former.routes) == 0:
		return "the tests have failed"
	}
	if lost := lostRoutes(c.former.routes, c.service.Draft.Manifest.Routes); len(lost) > 0 {
		return "the tests have failed, and the new one would lack " + strings.Join(lost, ", ")
	}
	return ""
}

// lostRoutes names the tested routes and the outputs that only the former entries have.
func lostRoutes(former, seen map[string]manifest.Route) (lost []string) {
	for _, name := range slices.Sorted(maps.Keys(former)) {
		now, isSeen := seen[name]
		if !isSeen && !former[name].IsTurnedOff() {
			lost = append(lost, name)
			continue
		}
		for _, line := range former[name].Owes {
			if !slices.Contains(now.Owes, line) {
				lost = append(lost, line+" of "+name)
			}
		}
	}
	return lost
}

// keepFormerManifest also puts back its recording. It prints a line, because an earlier error may take the place of the returned one.
func (c *initCommand) keepFormerManifest(path, why string) error {
	if c.former.recording != nil {
		if err := atomicfile.WriteBytes(recordingPathOf(path), c.former.recording); err != nil {
			return exit.BadInput("put back the recording of %s: %v", path, err)
		}
	}
	summary, _, _ := strings.Cut(why, "\n")
	c.linePrinter.printLabeledLine("kept", "%s, because %s", path, summary)
	return keptError{exit.BadInput("%s is unchanged, because %s\n  Solve that and run init again. To get the new one as it is, give --file with another name.", path, why)}
}

// keptError says that init has left the former manifest as it was.
type keptError struct{ error }

func (e keptError) Unwrap() error { return e.error }
