package watch

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// rebuilds returns the build steps for the Go binaries that the commands name, and that no proposal builds.
func (in *Init) rebuilds() (steps []manifest.Command) {
	if in.hasRebuildFailed {
		return nil
	}
	add := func(key string, p manifest.Process) {
		if proposal, isWhole := in.processOf(key); isWhole && len(proposal.Build) > 0 {
			return
		}
		if len(p.Start) == 0 || p.Dir != "" {
			return
		}
		step, isFound := in.Folder.RebuildOf(manifest.Folder(in.dir), p.Start[0])
		if isFound && !slices.ContainsFunc(steps, func(other manifest.Command) bool { return slices.Equal(other.Run, step.Run) }) {
			steps = append(steps, step)
		}
	}
	m := in.Draft.Manifest
	add(manifest.RoleApp, m.App.Process)
	add(manifest.RoleRelay, m.Relay.Process)
	for _, c := range manifest.ConsumersOf(m) {
		add(c.Key, c.Process)
	}
	return steps
}

// proposeRebuilds tells the user which binaries will be replaced.
func (in *Init) proposeRebuilds() (lines []Proposed) {
	for _, step := range in.rebuilds() {
		lines = append(lines, Proposed{Label: "build", Text: strings.Join(step.Run, " ") + ", so that its idle time can be skipped"})
	}
	return lines
}

// adaptToFailedBuild first does without the rebuilds, which only save time.
func (in *Init) adaptToFailedBuild(f *Findings) (why string) {
	if len(in.rebuilds()) == 0 {
		return in.tryNextStart(f)
	}
	in.hasRebuildFailed = true
	return "A build step failed, so your Go binaries run as they are."
}
