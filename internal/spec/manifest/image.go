package manifest

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// RunsFromImage reports whether a process runs from the files of its image as a process of this machine. Without isolate, the
// container engine runs it.
func RunsFromImage(m Manifest, p Process) bool { return m.Isolate && p.InContainer() }

// RunsInEngine reports whether the container engine runs a process.
func RunsInEngine(m Manifest, p Process) bool { return !m.Isolate && p.InContainer() }

// DeploymentOf returns the zero value unless the container comes from a compose file, and runs in isolation.
func DeploymentOf(c Container) compose.Deployment { return c.deployment }

// MigrationOf returns the migration command as a process.
func MigrationOf(s Schema) Process {
	p := Process{Start: s.Run, Dir: s.Dir, Env: s.Env}
	if p.Container = (Container{Image: s.Image, Dockerfile: s.Dockerfile, Context: s.Context, Compose: s.Compose, Service: s.Service}); s.fromCompose != nil {
		p.Container = *s.fromCompose
	}
	return p
}

// HasMigration reports whether a schema has a migration command, which may be that of an image.
func HasMigration(s Schema) bool { return len(s.Run) > 0 || MigrationOf(s).InContainer() }

func checkMigrationImage(t Target, key string, s Schema, f *problemList) {
	p := MigrationOf(s)
	if checkContainer(t, key, p, f); p.InContainer() && !t.Isolate {
		f.add(key, "a migration runs from an image only in isolation; write isolate: true, or a command of this machine")
	}
}

func fillMigrationFromComposeFile(t *Target, key string, s *Schema, f *problemList) {
	if p := MigrationOf(*s); fillProcessFromComposeFile(t, key, &p, false, f) {
		s.Run, s.Dir, s.Env, s.fromCompose = p.Start, p.Dir, p.Env, &p.Container
	}
}

// awaitedServices returns the side services on which a service depends in its compose file.
func (m Manifest) awaitedServices(s Service) []string {
	return slices.DeleteFunc(m.ServiceNames(), func(other string) bool {
		return !slices.Contains(s.deployment.DependsOn, m.Services[other].ComposeName)
	})
}

// hasRedisImage reports whether a side service may be the user's own Redis, which may ask for its password.
func (m Manifest) hasRedisImage() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.Services)), func(s Service) bool {
		return strings.Contains(s.Image, "redis") || strings.Contains(s.Image, "valkey")
	})
}
