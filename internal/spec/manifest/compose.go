package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// fillRolesFromComposeFiles fills each role that names a compose service with the settings of that service.
func fillRolesFromComposeFiles(t *Target, f *problemList) {
	fillServicesFromComposeFiles(t, f) // a role's variables depend on their images
	fillRoleFromComposeFile(t, RoleApp, &t.App.Process, f)
	fillMigrationFromComposeFile(t, "schema", &t.Schema, f)
	ChangeConsumers(&t.Manifest, func(key string, c *Consumer) {
		if fillRoleFromComposeFile(t, key, &c.Process, f); c.Database != nil {
			fillMigrationFromComposeFile(t, ConsumerProgram{Key: key}.SchemaKey(), &c.Database.Schema, f)
		}
	})
	fillRoleFromComposeFile(t, RoleRelay, &t.Relay.Process, f)
}

func fillRoleFromComposeFile(t *Target, role string, p *Process, f *problemList) {
	takesRequests := role == RoleApp && t.takesRequests()
	needsPort := takesRequests || p.Ready.Port || p.Ready.Get != ""
	if fillProcessFromComposeFile(t, role, p, needsPort, f) {
		checkProcess(*t, role, *p, f) // the values from the compose file can be invalid too
	}
}

// fillProcessFromComposeFile fills a role or a side service that names a compose service. It reports whether it did so
// without a problem.
func fillProcessFromComposeFile(t *Target, role string, p *Process, needsPort bool, f *problemList) bool {
	if p.Compose == "" || f.hasProblem(role) {
		return false
	}
	key := role + ".compose"
	if t.Dir == "" {
		f.add(key, "compose works only in a manifest that is loaded from a file; write image or dockerfile")
		return false
	}
	path := yamlfile.ResolvePath(t.Dir, p.Compose)
	file, err := compose.Read(path, compose.Refuse)
	switch {
	case errors.Is(err, compose.MissingFileError(path)):
		f.add(key, "there is no file %s; paths start at the manifest's folder", p.Compose)
		return false
	case err != nil:
		f.add(key, "%s cannot be read: %s", p.Compose, compose.Describe(err, t.Dir))
		return false
	case !slices.Contains(file.ServiceNames(), p.Service):
		f.add(role+".service", "%s has no service %q; %s", p.Compose, p.Service, yamlfile.SuggestName(p.Service, file.ServiceNames()))
		return false
	}
	s, err := t.composeService(file, role, p.Service)
	if err != nil {
		f.add(key, "%s", compose.Describe(err, t.Dir))
	}
	name := fmt.Sprintf("service %s of %s", p.Service, p.Compose)
	if s.Image == "" && !s.IsBuilt {
		f.add(role+".service", "the %s has neither image nor build", name)
	}
	if p.Port == 0 && len(s.Ports) > 1 && needsPort {
		f.add(role+".port", "the key is missing, and the %s has several ports: %s; write the port that the harness should connect to", name, strings.Trim(fmt.Sprint(s.Ports), "[]"))
	}
	if len(s.UnsupportedKeys) > 0 {
		f.add(role+".service", "the harness does not understand %s in the %s; leave it out there, or describe the container here, with image or dockerfile", strings.Join(s.UnsupportedKeys, " and "), name)
	}
	p.fillFromComposeService(s)
	return !f.hasProblem(role)
}

func (m Manifest) composeService(file *compose.File, role, name string) (compose.Service, error) {
	if !m.Unpack {
		s, err := file.Service(name, databases.Of(m.Database.Kind).Dialect, m.Broker.Kind)
		s.Deployment = compose.Deployment{} // the engine runs each container by itself
		return s, err
	}
	s, err := file.IsolatedService(name, m.Broker.Kind)
	if strings.HasPrefix(role, ServiceKey("")) || m.hasRedisImage() {
		return s, err
	}
	for variable, value := range s.Env {
		s.Env[variable] = settingsUser{isIsolated: true}.forTrial(variable, value)
	}
	return s, err
}

// fillFromComposeService copies the settings of a compose service into the process. Settings in the manifest take
// precedence over those in the compose file.
func (p *Process) fillFromComposeService(s compose.Service) {
	p.Compose, p.Service = "", ""
	p.Image, p.Context, p.Dockerfile, p.Arguments, p.Stage = s.Image, s.Build.Context, s.Build.Dockerfile, s.Build.Args, s.Build.Target
	p.Entrypoint, p.User, p.Aliases, p.Mounts = s.Entrypoint, s.User, s.ServerByHostName, s.Mounts
	p.Dir, p.StopSignal, p.deployment = cmp.Or(p.Dir, s.WorkingDir), s.StopSignal, s.Deployment
	if p.Start == nil {
		p.Start = s.Command
	}
	maps.Copy(s.Env, p.Env)
	p.Env = s.Env
	if p.Port == 0 && len(s.Ports) == 1 {
		p.Port = s.Ports[0]
	}
}
