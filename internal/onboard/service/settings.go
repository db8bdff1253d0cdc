package service

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// referToFiles returns the keys settings and env that give a process exactly these variables. It takes the files in whole with all that
// is added to them later. Of any other file it takes only the names that it needs.
func (svc *Service) referToFiles(key string, variables map[string]variable, whole []hints.Origin) (list []manifest.Settings, env map[string]string) {
	env = map[string]string{}
	origins, namesByOrigin := slices.Clone(whole), map[hints.Origin][]string{}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		v := variables[name]
		if v.origin.File == "" {
			env[name] = v.Value
			svc.Draft.Note(draft.Key(key+".env."+name), "%s", v.why)
		} else if namesByOrigin[v.origin] = append(namesByOrigin[v.origin], name); !slices.Contains(origins, v.origin) {
			origins = append(origins, v.origin)
		}
	}
	for i, o := range origins {
		s := manifest.Settings{File: o.File, Service: o.Service, Examples: o.IsExample && o.Service != ""}
		if i < len(whole) {
			s.Except = slices.DeleteFunc(svc.namesIn(o), func(name string) bool {
				v, isWanted := variables[name]
				return isWanted && !slices.Contains(origins[:i], v.origin)
			})
		} else {
			s.Only = namesByOrigin[o]
		}
		list = append(list, s)
	}
	return list, env
}

// originsOf returns the files of the settings and of a process, the general ones first, and those of --env-file last.
func (svc *Service) originsOf(p hints.Proposal, settings []hints.Setting) []hints.Origin {
	origins := slices.DeleteFunc(slices.Clone(p.Origins), svc.isReplaced)
	for _, s := range settings {
		if s.Origin.File != "" && !slices.Contains(origins, s.Origin) {
			origins = append(origins, s.Origin)
		}
	}
	rank := func(o hints.Origin) int { return slices.Index([]bool{o.IsExample, o.Service == "", true}, true) }
	givenAt := func(o hints.Origin) int {
		return slices.IndexFunc(svc.givenSettings, func(s hints.Setting) bool { return s.Origin == o })
	}
	slices.SortStableFunc(origins, func(a, b hints.Origin) int {
		return cmp.Or(givenAt(a)-givenAt(b), rank(a)-rank(b), len(a.File)-len(b.File))
	})
	return origins
}

// fromFile returns a setting's variable with the value that it has in a trial. An unchanged value stays in its file.
func fromFile(s hints.Setting, value string) variable {
	if s.Origin.File != "" && value == manifest.Escape(s.Value) {
		return variable{Value: value, origin: s.Origin}
	}
	return variable{Value: value, why: s.Source + " has this variable."}
}

// trialValueOf returns the user's own value where that is safe: it stays in its file, and the process can reach nobody with it.
func (svc *Service) trialValueOf(s hints.Setting) string {
	isSafe := svc.Draft.Manifest.Isolate || s.IsPlain()
	if s.Origin.IsOwn() && isSafe {
		return manifest.Escape(s.Value)
	}
	return s.PublicValue()
}

func (svc *Service) namesIn(o hints.Origin) []string {
	names := slices.Clone(svc.Folder.NamesByOrigin[o])
	for _, s := range svc.givenSettings {
		if s.Origin == o && !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}

// isReplaced reports whether --env-file takes the place of a file.
func (svc *Service) isReplaced(o hints.Origin) bool {
	isDotenv := o.IsExample || slices.Contains([]string{compose.Dotenv, compose.Dotenv + ".local"}, path.Base(o.File))
	return svc.IsGiven(EnvFile.Key()) && o.Service == "" && isDotenv
}

func (svc *Service) withGivenSettings(proposed []hints.Setting) []hints.Setting {
	kept := slices.DeleteFunc(slices.Clone(proposed), func(s hints.Setting) bool { return svc.isReplaced(s.Origin) })
	return append(kept, svc.givenSettings...)
}

func (svc *Service) addEnvFile(name string) error {
	settings, err := svc.Folder.ReadSettings(svc.Dir, path.Clean(name))
	if err != nil {
		return errors.New(compose.Describe(err, svc.Dir))
	}
	svc.givenSettings = append(svc.givenSettings, settings...)
	return nil
}

// CheckComposeFiles returns the error of a compose file from which init would take the processes. It only tells of any other.
func (svc *Service) CheckComposeFiles() error {
	for _, u := range svc.Folder.Unreadable {
		if path.Dir(u.File) == "." && !svc.IsGiven(Start.Key()) {
			return fmt.Errorf("%s cannot be read: %s; fix that, or name the processes with --start and their settings with --env-file", u.File, u.Why)
		}
		svc.Tell("not read", u.File+": "+u.Why)
	}
	return nil
}
