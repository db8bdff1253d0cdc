package watch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// This file decides whether the service runs from the images of its compose file.

// Lack is something that this machine does not have, and that an image of the compose file has.
type Lack struct {
	What string
	// DatabaseImage is set if the database lacks it. Otherwise the service's own processes do.
	DatabaseImage string
}

// ErrStartOver ends [Init.Watch] when [Init.StartsOver] has returned true.
var ErrStartOver = errors.New("init starts over with an image")

var (
	missingProgramPattern = lazyregexp.New(`No module named \S+|Cannot find (module|package) \S+|[\w.-]+ is not on the PATH|[\w.-]+: (command )?not found|` +
		`Could not find gem \S+|Bundler::GemNotFound|UnsupportedClassVersionError|requires go >= [\d.]+|vendor/autoload\.php`)
	missingExtensionPattern = lazyregexp.New(`extension "[\w-]+" is not available|could not open extension control file`)
)

// CanUseImages reports whether a compose file builds the service, and the user has given no command for it.
func (in *Init) CanUseImages() bool {
	isAppGiven := in.isGiven[Start.Key()] || len(in.Draft.Manifest.App.SQL) > 0
	return in.Folder.HasOwnImages && in.Folder.Runtime == hints.OnHost && !isAppGiven
}

// WhatHostLacks returns "" unless the files show that the service cannot run on this machine.
func (in *Init) WhatHostLacks() string {
	if len(in.Folder.Starts) == 0 {
		return "init found no command that runs the service on this machine"
	}
	app := in.Folder.Starts[0]
	commands := commandsOf(app)
	if m := app.Migration; m != nil && !in.isGiven[Schema.Key()] {
		commands = append(commands, commandsOf(hints.Proposal{Command: m.Schema.Run, Dir: m.Schema.Dir, Build: m.Build})...)
	}
	for _, d := range in.Folder.Deployed {
		if !d.IsTool && d.RunsWith(app) && in.Folder.IsInProjectOf(d, app) {
			commands = append(commands, commandsOf(d.Proposal)...)
		}
	}
	for _, c := range commands {
		if len(c.Run) > 0 && !in.hasProgram(c) {
			return "this machine lacks " + c.Run[0]
		}
	}
	return ""
}

// commandsOf leaves out a program that its build has yet to make.
func commandsOf(p hints.Proposal) []manifest.Command {
	if len(p.Build) > 0 {
		return slices.Clone(p.Build)
	}
	return []manifest.Command{{Run: p.Command, Dir: p.Dir}}
}

func (in *Init) hasProgram(c manifest.Command) bool {
	if program := c.Run[0]; strings.Contains(program, "/") && !filepath.IsAbs(program) {
		_, err := os.Stat(filepath.Join(in.dir, c.Dir, program))
		return err == nil
	}
	_, err := exec.LookPath(c.Run[0])
	return err == nil
}

// UseImages takes the processes and the side services from the compose file's images. It needs isolation. Call it before [Init.Propose].
func (in *Init) UseImages(ctx context.Context) (lines []Proposed, err error) {
	if in.Folder, err = hints.ReadAs(ctx, in.dir, "", hints.FromImages); err != nil {
		return nil, err
	}
	m := &in.Draft.Manifest
	m.Isolate, m.Unpack, in.untriedSchemas = true, true, in.Folder.Schemas
	in.Draft.Note("unpack", "Each image runs as a process of this machine, which gives it isolation, the clock that skips, and the lines of code.")
	in.useServerImages(in.ServerImages())
	for _, s := range in.Folder.SideServices {
		if s.WhyLeftOut != "" || in.hasGivenServiceAt(s.Port) {
			continue
		}
		if m.Services == nil {
			m.Services = map[string]manifest.Service{}
		}
		m.Services[s.Name] = s.Service
		in.Draft.Note(draft.Key(manifest.ServiceKey(s.Name)), "The service uses this one of %s.", s.Source)
		lines = append(lines, Proposed{string(Service), s.Name, s.Source})
	}
	return lines, nil
}

// ServerImages returns the images of the compose file's database and brokers, by their kinds.
func (in *Init) ServerImages() map[string]string { return maps.Clone(in.Folder.ServerImageByKind) }

// UseDatabaseImage takes only the database from the compose file's image.
func (in *Init) UseDatabaseImage() {
	images := in.ServerImages()
	maps.DeleteFunc(images, func(kind, _ string) bool { return !slices.Contains(databases.Kinds(), kind) })
	in.useServerImages(images)
}

func (in *Init) useServerImages(imageByKind map[string]string) {
	in.Draft.Manifest.ServerImages = imageByKind
	in.Draft.Note("server-images", "The compose file runs these servers. Their programs run as processes of this machine, and each report names an image that cannot be used.")
}

func (in *Init) hasGivenServiceAt(port int) bool {
	for _, s := range in.Draft.Manifest.Services {
		if slices.Contains(s.Replaces, port) {
			return true
		}
	}
	return false
}

// listLeftOutServices adds to what [Init.listNotStarted] writes.
func (in *Init) listLeftOutServices() {
	m := &in.Draft.Manifest
	for _, s := range in.Folder.Schemas {
		isOfConsumer := func(c manifest.ConsumerProgram) bool {
			return c.Database != nil && slices.Equal(c.Database.Schema.Run, s.Schema.Run)
		}
		isRun := slices.Equal(m.Schema.Run, s.Schema.Run) || slices.ContainsFunc(manifest.ConsumersOf(*m), isOfConsumer)
		if run, isService := compose.ParseRun(s.Schema.Run); isService && len(run.Arguments) == 0 && !isRun {
			m.NotStarted[run.Service] = s.Source + ": it seems to be a migration, and the schema comes from elsewhere"
		}
	}
	for _, s := range in.Folder.SideServices {
		if s.WhyLeftOut != "" && !in.hasGivenServiceAt(s.Port) {
			m.NotStarted[s.Name] = s.Source + ": " + s.WhyLeftOut
		}
	}
}

// shouldStartOver reports whether a start has failed for the lack of something that an image has, and the caller will use that image.
func (in *Init) shouldStartOver(f *Findings) bool {
	if f.Failure == nil || in.StartsOver == nil || in.isFork {
		return false
	}
	log := f.Failure.What + "\n" + strings.Join(f.Failure.Evidence, "\n")
	kind := string(in.Database().Kind)
	if what := missingExtensionPattern.FindString(log); what != "" && in.Folder.ServerImageByKind[kind] != in.Draft.Manifest.ServerImages[kind] {
		return in.StartsOver(Lack{what, in.Folder.ServerImageByKind[kind]})
	}
	what := missingProgramPattern.FindString(log)
	return what != "" && in.CanUseImages() && in.StartsOver(Lack{What: "on this machine, the service fails with: " + what})
}

// commandBeside returns how a process runs beside a role. One from an image runs in the image of that role.
func commandBeside(p hints.Proposal) manifest.Command {
	return *cmp.Or(p.InImage, &manifest.Command{Run: p.Command, Dir: p.Dir})
}
