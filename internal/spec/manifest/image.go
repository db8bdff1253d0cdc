package manifest

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// RunsFromImage reports whether a process runs from the files of its image as a process of this machine. Without unpack, the
// container engine runs it.
func RunsFromImage(m Manifest, p Process) bool { return m.Unpack && p.InContainer() }

// RunsInEngine reports whether the container engine runs a process.
func RunsInEngine(m Manifest, p Process) bool { return !m.Unpack && p.InContainer() }

// DeploymentOf returns the zero value unless the container comes from a compose file, and is unpacked.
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
	if checkContainer(t, key, p, f); p.InContainer() && !t.Unpack {
		f.add(key, "a migration runs only from an unpacked image; write unpack: true, or a command of this machine")
	}
}

// ServerImageKinds returns the keys that [Manifest.ServerImages] may have.
func ServerImageKinds() []string {
	return append(databases.Kinds(), slices.DeleteFunc(brokers.Kinds(), func(kind string) bool { return !brokers.Of(kind).CanBeUnpacked })...)
}

func checkImages(m Manifest, f *problemList) {
	if m.Unpack && !m.Isolate {
		f.add("unpack", "an unpacked image needs a network of its own; write isolate: true too")
	}
	for _, kind := range slices.Sorted(maps.Keys(m.ServerImages)) {
		key := yamlfile.JoinKey("server-images", kind)
		if !slices.Contains(ServerImageKinds(), kind) {
			f.add(key, "outboxtest cannot run a server of the kind %q from its image; %s", kind, yamlfile.SuggestName(kind, ServerImageKinds()))
		}
		requireNonBlank(f, key, m.ServerImages[kind], "the name of an image")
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
