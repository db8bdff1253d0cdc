package service

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// This file leaves .env to a process that reads it. A variable of the environment wins over all files of such a process, so
// exporting .env would hide the value of a file such as .env.development.

// dotenvUse says how a program gets the variables of .env.
type dotenvUse int

const (
	// exported is how each program begins.
	exported dotenvUse = iota
	// leftOnTrial means that the program has opened the file, and has worked with the exported variables.
	leftOnTrial
	leftToProgram
	// stillExported means that the program has opened the file, and fails without the exported variables.
	stillExported
)

func (u dotenvUse) isLeft() bool { return u == leftOnTrial || u == leftToProgram }

// guessedFilesOf returns the files of variables that a program gets although neither the user nor a file that deploys it says so.
func (svc *Service) guessedFilesOf(key string) (files []hints.Origin) {
	if p, _ := svc.ProcessOf(key); p.IsDeployed || svc.IsGiven(EnvFile.Key()) {
		return nil
	}
	for _, s := range slices.Concat(svc.Folder.Dotenv.Settings, svc.settingsOf(key)) {
		if o := s.Origin; o.IsOwn() && o.Service == "" && !slices.Contains(files, o) {
			files = append(files, o)
		}
	}
	return files
}

// DotenvPaths returns the files whose use by the programs is still to be seen.
func (svc *Service) DotenvPaths() (paths []string) {
	for _, key := range append(ProgramsAfterApp(svc.Draft.Manifest), manifest.RoleApp) {
		for _, o := range svc.guessedFilesOf(key) {
			if svc.dotenvUseByKey[key] == exported {
				paths = append(paths, yamlfile.ResolvePath(svc.Dir, o.File))
			}
		}
	}
	return paths
}

// ProgramsAfterApp returns the keys of the processes that start when the app is ready.
func ProgramsAfterApp(m manifest.Manifest) (keys []string) {
	if !m.Relay.InApp {
		keys = append(keys, manifest.RoleRelay)
	}
	for _, c := range manifest.StartedConsumers(m) {
		keys = append(keys, c.Key)
	}
	return keys
}

// withoutOwnDotenv takes from the variables those that the program with this key loads by itself, and returns the other origins.
func (svc *Service) withoutOwnDotenv(key string, variables map[string]variable, origins []hints.Origin) []hints.Origin {
	if !svc.dotenvUseByKey[key].isLeft() {
		return origins
	}
	own := svc.guessedFilesOf(key)
	maps.DeleteFunc(variables, func(name string, v variable) bool {
		return slices.Contains(own, v.origin) && manifest.WithoutRedisLogin(name, v.Value) == v.Value
	})
	return slices.DeleteFunc(origins, func(o hints.Origin) bool { return slices.Contains(own, o) })
}

// LeaveDotenv stops exporting the files to the programs that have opened them. It returns why the service is started again, or "".
func (svc *Service) LeaveDotenv(readers []string, hasFailed bool) (why string) {
	use := leftOnTrial
	if hasFailed { // the exported values may be the cause
		use = leftToProgram
	}
	var keys []string
	for _, key := range readers {
		if svc.dotenvUseByKey[key] == exported && len(svc.guessedFilesOf(key)) > 0 {
			svc.dotenvUseByKey[key], keys = use, append(keys, key)
		}
	}
	if len(keys) == 0 {
		return ""
	}
	return "The variables of .env are no longer exported to what reads that file by itself: " + strings.Join(keys, ", ") + "."
}

// ConfirmDotenv follows a start that has worked without the exported variables.
func (svc *Service) ConfirmDotenv() {
	for key, use := range svc.dotenvUseByKey {
		if use == leftOnTrial {
			svc.dotenvUseByKey[key] = leftToProgram
		}
	}
}

// ExportDotenvAgain follows a start that has failed without them. It returns why the service is started again, or "".
func (svc *Service) ExportDotenvAgain(failedProgram string) (why string) {
	// The program that has failed may not be the one that lacks a variable.
	isOnlyCulprit := svc.dotenvUseByKey[failedProgram] == leftOnTrial
	for key, use := range svc.dotenvUseByKey {
		if use == leftOnTrial && (!isOnlyCulprit || key == failedProgram) {
			svc.dotenvUseByKey[key], why = stillExported, "The service opens .env, and still needs its variables from the environment."
		}
	}
	return why
}

// ProgramsWithOwnDotenv returns the keys of those that get no variables of .env from the manifest.
func (svc *Service) ProgramsWithOwnDotenv() []string {
	keys := append([]string{manifest.RoleApp}, ProgramsAfterApp(svc.Draft.Manifest)...)
	return slices.DeleteFunc(keys, func(key string) bool { return !svc.dotenvUseByKey[key].isLeft() })
}
