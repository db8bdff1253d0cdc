package service

import (
	"fmt"
	"maps"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// DoesPublisherHostSweepers is false for a relay that has no lasting process of the service. They then run beside the app.
func (svc *Service) DoesPublisherHostSweepers() bool {
	relay := svc.Draft.Manifest.Relay
	return relay.Every == 0 && !relay.Debezium.IsSet()
}

func (svc *Service) hostOfSweepers() (key string, _ *manifest.Process) {
	m := &svc.Draft.Manifest
	if m.Relay.InApp || !svc.DoesPublisherHostSweepers() {
		return manifest.RoleApp, &m.App.Process
	}
	return manifest.RoleRelay, &m.Relay.Process
}

// CanRunBeside is false for a process whose program may be missing in the image of the sweepers' host. It would fail unnoticed.
func (svc *Service) CanRunBeside(p hints.Proposal) bool {
	key, _ := svc.hostOfSweepers()
	host, _ := svc.ProcessOf(key)
	return p.Image == "" || p.Image == host.Image
}

// StartedSweepers returns those that can run beside their role.
func (svc *Service) StartedSweepers() []hints.Proposal {
	return lists.Keep(svc.Sweepers, svc.CanRunBeside)
}

// applySweepers writes them into the manifest.
func (svc *Service) applySweepers() {
	m := &svc.Draft.Manifest
	key, host := svc.hostOfSweepers()
	m.App.Beside, m.Relay.Beside = nil, nil
	for i, p := range svc.StartedSweepers() {
		c, env := commandBeside(p), map[string]variable{}
		settings := svc.withGivenSettings(p.Settings)
		svc.addFromFiles(env, settings)
		maps.Copy(env, svc.GivenEnvByKey[""])
		c.Settings, c.Env = svc.referToFiles(fmt.Sprintf("%s.beside[%d]", key, i), env, svc.originsOf(p, settings))
		host.Beside = append(host.Beside, c)
		svc.addBuilds(p.Build)
		svc.Draft.Note(draft.Key(key+".beside"), "These processes are deployed too, and may repair what a crash leaves behind.")
	}
}
