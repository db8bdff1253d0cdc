package draft

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// withComposeKeys replaces each command that is a [compose.Run] by the keys compose and service. While init works on a draft,
// every process has a command, by which the folder's files know it.
func withComposeKeys(m manifest.Manifest) manifest.Manifest {
	convert := func(p *manifest.Process) {
		if run, isRun := compose.ParseRun(p.Start); isRun {
			p.Compose, p.Service, p.Start, p.Settings = run.File, run.Service, run.Arguments, withoutServices(p.Settings)
		}
	}
	convertSchema := func(s *manifest.Schema) {
		if run, isRun := compose.ParseRun(s.Run); isRun {
			s.Compose, s.Service, s.Run, s.Settings = run.File, run.Service, run.Arguments, withoutServices(s.Settings)
		}
	}
	convert(&m.App.Process)
	convert(&m.Relay.Process)
	convertSchema(&m.Schema)
	m.Services = maps.Clone(m.Services)
	for name, s := range m.Services {
		convert(&s.Process)
		m.Services[name] = s
	}
	manifest.ChangeConsumers(&m, func(_ string, c *manifest.Consumer) {
		if convert(&c.Process); c.Database != nil {
			c.Database = new(*c.Database)
			convertSchema(&c.Database.Schema)
		}
	})
	return m
}

// withoutServices leaves out the variables of compose services. The key service brings the right ones.
func withoutServices(list []manifest.Settings) []manifest.Settings {
	return slices.DeleteFunc(slices.Clone(list), func(s manifest.Settings) bool { return s.Service != "" })
}
