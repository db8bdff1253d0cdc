package service

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// rebuild is the step that builds a copy of a Go binary, and the draft's command that names the binary.
type rebuild struct {
	step  manifest.Command
	start []string
	given string
}

// findRebuilds looks at the Go binaries that the commands name, and that no proposal builds.
func (svc *Service) findRebuilds() (list []rebuild) {
	if svc.hasRebuildFailed {
		return nil
	}
	add := func(key string, p manifest.Process) {
		if proposal, isWhole := svc.ProcessOf(key); isWhole && len(proposal.Build) > 0 {
			return
		}
		if len(p.Start) == 0 || p.Dir != "" {
			return
		}
		if step, isFound := svc.Folder.RebuildOf(manifest.Folder(svc.Dir), p.Start[0]); isFound {
			list = append(list, rebuild{step, p.Start, p.Start[0]})
		}
	}
	m := svc.Draft.Manifest
	add(manifest.RoleApp, m.App.Process)
	add(manifest.RoleRelay, m.Relay.Process)
	for _, c := range manifest.StartedConsumers(m) {
		add(c.Key, c.Process)
	}
	return list
}

// useRebuiltBinaries starts the copies. The user's own binaries stay as they are, because a copy has a changed runtime.
func (svc *Service) useRebuiltBinaries() {
	svc.rebuilds = svc.findRebuilds()
	for _, r := range svc.rebuilds {
		svc.addBuilds([]manifest.Command{r.step})
		r.start[0] = hints.RebuiltPath(r.given)
	}
}

// useGivenBinaries puts back the commands by which the folder's files know the processes.
func (svc *Service) useGivenBinaries() {
	for _, r := range svc.rebuilds {
		r.start[0] = r.given
	}
}

// proposeRebuilds tells the user which binaries will be built again.
func (svc *Service) proposeRebuilds() (lines []Proposed) {
	for _, r := range slices.Concat(svc.rebuilds, svc.findRebuilds()) {
		text := strings.Join(r.step.Run, " ") + ", so that its idle time can be skipped"
		if !slices.ContainsFunc(lines, func(p Proposed) bool { return p.Text == text }) {
			lines = append(lines, Proposed{Label: "build", Text: text})
		}
	}
	return lines
}

// DropRebuilds reports whether there were any.
func (svc *Service) DropRebuilds() bool {
	svc.hasRebuildFailed = svc.hasRebuildFailed || len(svc.rebuilds) > 0
	return len(svc.rebuilds) > 0
}
