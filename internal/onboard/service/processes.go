package service

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// maxProcesses limits the time for a folder with many services.
const maxProcesses = 8

// OtherProcesses returns the deployed processes that the draft does not start.
func (svc *Service) OtherProcesses() []hints.Deployed {
	svc.useGivenBinaries()
	defer svc.useRebuiltBinaries()
	relay, _ := svc.ProcessOf(manifest.RoleRelay)
	running := append([]hints.Proposal{svc.App(), relay, svc.deployedFormOfApp()}, svc.StartedSweepers()...)
	// A command that no file has is the user's way to start the likeliest process.
	if svc.App().Text == "" && len(svc.Folder.Starts) > 0 {
		running[0] = svc.Folder.Starts[0]
	}
	if relays, isClear := svc.Folder.RelaysOf(running[0]); isClear && svc.HasUnknownRelay() {
		running[1] = relays[0]
	}
	for _, c := range manifest.StartedConsumers(svc.Draft.Manifest) {
		p, _ := svc.ProcessOf(c.Key)
		running = append(running, p)
	}
	return slices.DeleteFunc(slices.Clone(svc.Folder.Deployed), func(d hints.Deployed) bool {
		isChildOfApp := d.Supervisor != "" && strings.Contains(strings.Join(svc.Draft.Manifest.App.Start, " "), d.Supervisor)
		return isChildOfApp || slices.ContainsFunc(running, d.Is)
	})
}

// deployedFormOfApp returns the service that adds flags to the app's command and publishes its port, if none has the command itself.
func (svc *Service) deployedFormOfApp() hints.Proposal {
	app, command := svc.App(), strings.Join(svc.Draft.Manifest.App.Start, " ")
	if app.Text == "" || slices.ContainsFunc(svc.Folder.Deployed, func(d hints.Deployed) bool { return d.Is(app) }) {
		return hints.Proposal{}
	}
	for _, d := range svc.Folder.Deployed {
		if strings.HasPrefix(d.Text, command+" -") && d.PublishedPort != 0 && d.PublishedPort == svc.AppPort() {
			return d.Proposal
		}
	}
	return hints.Proposal{}
}

// HasUnknownRelay reports whether the relay has a command that no file has.
func (svc *Service) HasUnknownRelay() bool {
	relay, _ := svc.ProcessOf(manifest.RoleRelay)
	return relay.Text == "" && len(svc.Draft.Manifest.Relay.Start) > 0
}

// whyNotStartable returns "" if init may start the process.
func (svc *Service) whyNotStartable(d hints.Deployed) string {
	switch {
	case d.Text == "":
		return "init found no local command for it"
	case d.IsTool:
		return "it seems to be a tool for development"
	case !d.RunsWith(svc.App()) && !d.RunsWith(svc.ProposedRelay):
		return d.WhyInactive()
	case !svc.Draft.Manifest.Isolate:
		return "init tries it only in isolation, so give it with --consumer or --relay"
	}
	return ""
}

// WhyNoConsumer returns "" if init may try the process as a consumer.
func (svc *Service) WhyNoConsumer(d hints.Deployed) string {
	switch {
	case svc.IsGiven(Consumer.Key()): // it may be one of them, and would then take away its messages
		return "no --consumer has its command"
	case svc.Destination().IsAbsent, svc.Destination().IsFinal:
		return "the events go to no broker that it could subscribe to"
	}
	return svc.whyNotStartable(d)
}

// StartableProcesses returns the other processes that init may try.
func (svc *Service) StartableProcesses(isLeftOut func(hints.Deployed) bool) []hints.Deployed {
	list := slices.DeleteFunc(svc.OtherProcesses(), func(d hints.Deployed) bool { return svc.whyNotStartable(d) != "" || isLeftOut(d) })
	return list[:min(len(list), maxProcesses)]
}
