package hints

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// This file proposes the services of a compose file as they are, each from its image. The command of each is a [compose.Run].

// Runtime says where the proposed processes get their programs.
type Runtime string

// These constants are the values of [Runtime].
const (
	OnHost     Runtime = ""
	FromImages Runtime = "images"
)

const migrationService = `(?i)migrat|flyway|liquibase|dbmate|goose|alembic|(^|[_-])(db[_-]?(init|setup)|init[_-]?db|prestart)$`

// deployedServices returns the services of the compose file that docker compose up would read. A file that works only with the
// example of a missing file gives none.
func (r *reader) deployedServices() []service {
	i := slices.IndexFunc(r.services, func(s service) bool { return s.InactiveProfiles == nil && r.isOwn(s) })
	if i < 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.services), func(s service) bool { return s.file != r.services[i].file || s.origin.IsExample })
}

// isOwn reports whether a service runs code of the folder.
func (r *reader) isOwn(s service) bool { return fs.ValidPath(r.buildOf(s).Context) }

func (r *reader) useRuntime(runtime Runtime) {
	services := r.deployedServices()
	if r.Runtime, r.HasOwnImages = runtime, slices.ContainsFunc(services, r.isOwn); runtime == FromImages {
		r.proposeImages(services)
	}
	r.findServerImages()
}

// findServerImages prefers the database that the likeliest app names. It also looks at a compose file that has only the servers.
func (r *reader) findServerImages() {
	r.ServerImageByKind = map[string]string{}
	if len(r.Starts) > 0 {
		if server, isNamed := r.databaseServerNamedBy(r.Dialect, r.Starts[0].Settings); isNamed && server.Image != "" {
			r.ServerImageByKind[string(server.Kind)] = server.Image
		}
	}
	for _, s := range slices.Concat(r.deployedServices(), r.services) {
		broker, _ := brokers.Find(func(d brokers.Descriptor) bool { return d.CanBeUnpacked && slices.Contains(d.Compose.Images, s.Image) })
		kind := cmp.Or(string(compose.DatabaseOfImage(s.Image)), string(broker.Kind))
		if isInUse := s.InactiveProfiles == nil && !r.matches(spareServerName, s.Name); isInUse && kind != "" && !s.IsBuilt {
			r.ServerImageByKind[kind] = cmp.Or(r.ServerImageByKind[kind], s.wholeImage)
		}
	}
}

// proposeImages replaces the processes that would run on this machine.
func (r *reader) proposeImages(services []service) {
	r.Starts, r.Relays, r.Consumers, r.Deployed, r.migrations, r.launchCount = nil, nil, nil, nil, nil, 0
	migrationByName := map[string]*Schema{}
	for _, s := range services {
		if s.InactiveProfiles == nil && r.isMigration(s) {
			m := Schema{Schema: manifest.Schema{Files: r.serverFiles, Run: s.run().Words()}, Source: r.sourceOf(s), Settings: r.completedSettingsOf(s), home: r.homeOf(s), isDeployed: true}
			migrationByName[s.Name], r.migrations = &m, append(r.migrations, m)
		}
	}
	for _, s := range services {
		if migrationByName[s.Name] == nil && r.isOwn(s) {
			r.proposeFromImage(s, migrationByName, r.usesBroker(s, services))
		}
	}
	r.rankStarts()
	r.findCaches(services)
	r.findSideServices(services, slices.Collect(maps.Keys(migrationByName)))
}

func (s service) run() compose.Run { return compose.Run{File: s.file, Service: s.Name} }

func (r *reader) homeOf(s service) string {
	if !r.isOwn(s) {
		return "."
	}
	return r.projectOf(r.buildOf(s).Context, dependencyFile)
}

func (r *reader) completedSettingsOf(s service) []Setting {
	settings := r.settingsOf(s)
	for i := range settings {
		settings[i] = r.completed(settings[i])
	}
	return settings
}

func (r *reader) isMigration(s service) bool {
	if r.matches(migrationService, s.Name) || !r.isOwn(s) && r.matches(migrationService, s.Image) {
		return true
	}
	l := r.launchService(s)
	if l == nil {
		return false
	}
	l.follow(slices.Concat(l.image.entrypoint, l.image.command))
	migrates := slices.ContainsFunc(l.steps, func(s step) bool { return s.isMigration })
	return migrates && (s.Deployment.MustComplete || l.steps[len(l.steps)-1].isMigration)
}

// usesBroker also counts depends_on, because a program may have the address in its code.
func (r *reader) usesBroker(s service, all []service) bool {
	return slices.ContainsFunc(all, func(server service) bool {
		_, isNamed := r.portUsedBy(s, server)
		return isBrokerImage(server.Image) && (isNamed || slices.Contains(s.Deployment.DependsOn, server.Name))
	})
}

func (r *reader) proposeFromImage(s service, migrationByName map[string]*Schema, usesBroker bool) {
	l := r.launchService(s)
	written := slices.Concat(l.image.entrypoint, l.image.command)
	p := Proposal{
		Text: strings.Join(s.run().Words(), " "), Source: l.source, Command: s.run().Words(), Settings: r.completedSettingsOf(s), Origins: l.origins,
		InactiveProfiles: s.InactiveProfiles, IsDeployed: true, name: s.Name, home: r.homeOf(s), written: written,
		InImage: &manifest.Command{Dir: l.image.workDir}, Image: r.imageOf(s), UsesBroker: usesBroker,
	}
	for _, word := range written {
		p.InImage.Run = append(p.InImage.Run, manifest.Escape(word))
	}
	p.Port = l.port(strings.Join(written, " "), p.home)
	p.PublishedPort = s.PublishedByPort[p.Port]
	for _, name := range s.Deployment.DependsOn {
		p.Migration = cmp.Or(p.Migration, migrationByName[name])
	}
	isTool := s.Deployment.MustComplete || r.matches(testRunner, strings.Join(written, " "))
	if l.noteDeployed(p); isTool {
		r.Deployed[len(r.Deployed)-1].IsTool = true
	} else if !r.matches(toolName, s.Name) {
		list := r.listFor(p)
		*list = append(*list, p)
	}
}

func (r *reader) imageOf(s service) string {
	if b := r.buildOf(s); b.Dockerfile != "" || s.IsBuilt {
		return fmt.Sprint(b.Context, b.Dockerfile, b.Target, b.Args)
	}
	return s.wholeImage
}

// ownCommand returns the words that tell what the process does.
func (p Proposal) ownCommand() []string {
	if p.InImage != nil {
		return p.written
	}
	return p.Command
}

// moveMigrationsIntoImage lets the likeliest app's image run the migration commands that the files of its project suggest.
func (r *reader) moveMigrationsIntoImage() {
	if r.Runtime != FromImages {
		return
	}
	var schemas []Schema
	for _, s := range r.Schemas {
		if _, isRun := compose.ParseRun(s.Schema.Run); isRun || len(s.Schema.Run) == 0 {
			schemas = append(schemas, s)
		} else if len(r.Starts) > 0 && s.Schema.Dir == manifestDir(r.Starts[0].home) {
			run, _ := compose.ParseRun(r.Starts[0].Command)
			run.Arguments = append([]string{path.Base(s.Schema.Run[0])}, s.Schema.Run[1:]...)
			if run.Arguments[0] == "prisma" { // it is not on the PATH
				run.Arguments = append([]string{"npx"}, run.Arguments...)
			}
			schemas = append(schemas, Schema{Schema: manifest.Schema{Files: s.Schema.Files, Run: run.Words()}, Source: s.Source, home: s.home})
		}
	}
	r.Schemas = schemas
}
