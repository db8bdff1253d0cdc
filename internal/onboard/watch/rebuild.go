package watch

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// rebuild is the step that builds a copy of a Go binary, and the draft's command that names the binary.
type rebuild struct {
	step  manifest.Command
	start []string
	given string
}

// findRebuilds looks at the Go binaries that the commands name, and that no proposal builds.
func (in *Init) findRebuilds() (list []rebuild) {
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
		if step, isFound := in.Folder.RebuildOf(manifest.Folder(in.dir), p.Start[0]); isFound {
			list = append(list, rebuild{step, p.Start, p.Start[0]})
		}
	}
	m := in.Draft.Manifest
	add(manifest.RoleApp, m.App.Process)
	add(manifest.RoleRelay, m.Relay.Process)
	for _, c := range manifest.StartedConsumers(m) {
		add(c.Key, c.Process)
	}
	return list
}

// useRebuiltBinaries starts the copies. The user's own binaries stay as they are, because a copy has a changed runtime.
func (in *Init) useRebuiltBinaries() {
	in.rebuilds = in.findRebuilds()
	for _, r := range in.rebuilds {
		in.addBuilds([]manifest.Command{r.step})
		r.start[0] = hints.RebuiltPath(r.given)
	}
}

// useGivenBinaries puts back the commands by which the folder's files know the processes.
func (in *Init) useGivenBinaries() {
	for _, r := range in.rebuilds {
		r.start[0] = r.given
	}
}

// proposeRebuilds tells the user which binaries will be built again.
func (in *Init) proposeRebuilds() (lines []Proposed) {
	for _, r := range slices.Concat(in.rebuilds, in.findRebuilds()) {
		text := strings.Join(r.step.Run, " ") + ", so that its idle time can be skipped"
		if !slices.ContainsFunc(lines, func(p Proposed) bool { return p.Text == text }) {
			lines = append(lines, Proposed{Label: "build", Text: text})
		}
	}
	return lines
}

// adaptToFailedBuild first does without the rebuilds, which only save time.
func (in *Init) adaptToFailedBuild(f *Findings) (why string) {
	if len(in.rebuilds) == 0 {
		return in.tryNextStart(f)
	}
	in.hasRebuildFailed = true
	return "A build step failed, so your Go binaries run as they are."
}
