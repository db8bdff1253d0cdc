package service

import (
	"cmp"
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file decides whether the service runs from the images of its compose file.

// CanUseImages reports whether a compose file builds the service, and the user has given no command for it.
func (svc *Service) CanUseImages() bool {
	isAppGiven := svc.IsGiven(Start.Key()) || len(svc.Draft.Manifest.App.SQL) > 0
	return svc.Folder.HasOwnImages && svc.Folder.Runtime == hints.OnHost && !isAppGiven
}

// WhatHostLacks returns "" unless the files show that the service cannot run on this machine.
func (svc *Service) WhatHostLacks() string {
	if len(svc.Folder.Starts) == 0 {
		return "init found no command that runs the service on this machine"
	}
	app := svc.Folder.Starts[0]
	commands := commandsOf(app)
	if m := app.Migration; m != nil && !svc.IsGiven(Schema.Key()) {
		commands = append(commands, commandsOf(hints.Proposal{Command: m.Schema.Run, Dir: m.Schema.Dir, Build: m.Build})...)
	}
	for _, d := range svc.Folder.Deployed {
		if !d.IsTool && d.RunsWith(app) && svc.Folder.IsInProjectOf(d, app) {
			commands = append(commands, commandsOf(d.Proposal)...)
		}
	}
	for _, c := range commands {
		if len(c.Run) > 0 && !svc.hasProgram(c) {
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

func (svc *Service) hasProgram(c manifest.Command) bool {
	if program := c.Run[0]; strings.Contains(program, "/") && !filepath.IsAbs(program) {
		_, err := os.Stat(filepath.Join(svc.Dir, c.Dir, program))
		return err == nil
	}
	_, err := exec.LookPath(c.Run[0])
	return err == nil
}

// UseImages takes the processes and the side services from the compose file's images. It needs isolation. Call it before [Service.Propose].
func (svc *Service) UseImages(ctx context.Context) (lines []Proposed, err error) {
	if svc.Folder, err = hints.ReadAs(ctx, svc.Dir, "", hints.FromImages); err != nil {
		return nil, err
	}
	m := &svc.Draft.Manifest
	m.Isolate, m.Unpack, svc.UntriedSchemas = true, true, svc.Folder.Schemas
	svc.Draft.Note("unpack", "Each image runs as a process of this machine, which gives it isolation, the clock that skips, and the lines of code.")
	svc.useServerImages(svc.ServerImages())
	for _, s := range svc.Folder.SideServices {
		if s.WhyLeftOut != "" || svc.hasGivenServiceAt(s.Port) {
			continue
		}
		if m.Services == nil {
			m.Services = map[string]manifest.Service{}
		}
		m.Services[s.Name] = s.Service
		svc.Draft.Note(draft.Key(manifest.ServiceKey(s.Name)), "The service uses this one of %s.", s.Source)
		lines = append(lines, Proposed{string(SideService), s.Name, s.Source})
	}
	return lines, nil
}

// ServerImages returns the images of the compose file's database and brokers, by their kinds.
func (svc *Service) ServerImages() map[string]string { return maps.Clone(svc.Folder.ServerImageByKind) }

// UseDatabaseImage takes only the database from the compose file's image.
func (svc *Service) UseDatabaseImage() {
	images := svc.ServerImages()
	maps.DeleteFunc(images, func(kind, _ string) bool { return !slices.Contains(databases.Kinds(), kind) })
	svc.useServerImages(images)
}

func (svc *Service) useServerImages(imageByKind map[string]string) {
	svc.Draft.Manifest.ServerImages = imageByKind
	svc.Draft.Note("server-images", "The compose file runs these servers. Their programs run as processes of this machine, and each report names an image that cannot be used.")
}

func (svc *Service) hasGivenServiceAt(port int) bool {
	for _, s := range svc.Draft.Manifest.Services {
		if slices.Contains(s.Replaces, port) {
			return true
		}
	}
	return false
}

// commandBeside returns how a process runs beside a role. One from an image runs in the image of that role.
func commandBeside(p hints.Proposal) manifest.Command {
	return *cmp.Or(p.InImage, &manifest.Command{Run: p.Command, Dir: p.Dir})
}
