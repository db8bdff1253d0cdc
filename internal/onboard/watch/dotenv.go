package watch

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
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
func (in *Init) guessedFilesOf(key string) (files []hints.Origin) {
	if p, _ := in.processOf(key); p.IsDeployed || in.isGiven[EnvFile.Key()] {
		return nil
	}
	for _, s := range slices.Concat(in.Folder.Dotenv.Settings, in.settingsOf(key)) {
		if o := s.Origin; o.IsOwn() && o.Service == "" && !slices.Contains(files, o) {
			files = append(files, o)
		}
	}
	return files
}

// dotenvPaths returns the files whose use by the programs is still to be seen.
func (in *Init) dotenvPaths() (paths []string) {
	for _, key := range append(programsAfterApp(in.Draft.Manifest), manifest.RoleApp) {
		for _, o := range in.guessedFilesOf(key) {
			if in.dotenvUseByKey[key] == exported {
				paths = append(paths, yamlfile.ResolvePath(in.dir, o.File))
			}
		}
	}
	return paths
}

func programsAfterApp(m manifest.Manifest) (keys []string) {
	if !m.Relay.InApp {
		keys = append(keys, manifest.RoleRelay)
	}
	for _, c := range manifest.StartedConsumers(m) {
		keys = append(keys, c.Key)
	}
	return keys
}

// withoutOwnDotenv takes from the variables those that the program with this key loads by itself, and returns the other origins.
func (in *Init) withoutOwnDotenv(key string, variables map[string]variable, origins []hints.Origin) []hints.Origin {
	if !in.dotenvUseByKey[key].isLeft() {
		return origins
	}
	own := in.guessedFilesOf(key)
	maps.DeleteFunc(variables, func(name string, v variable) bool {
		return slices.Contains(own, v.origin) && manifest.WithoutRedisLogin(name, v.value) == v.value
	})
	return slices.DeleteFunc(origins, func(o hints.Origin) bool { return slices.Contains(own, o) })
}

// leaveDotenv stops exporting the files to the programs that have opened them. It returns why the service is started again, or "".
func (in *Init) leaveDotenv(f *Findings) (why string) {
	use := leftOnTrial
	if f.Failure != nil { // the exported values may be the cause
		use = leftToProgram
	}
	var keys []string
	for _, key := range f.dotenvReaders {
		if in.dotenvUseByKey[key] == exported && len(in.guessedFilesOf(key)) > 0 {
			in.dotenvUseByKey[key], keys = use, append(keys, key)
		}
	}
	if len(keys) == 0 {
		return ""
	}
	return "The variables of .env are no longer exported to what reads that file by itself: " + strings.Join(keys, ", ") + "."
}

// settleDotenv exports the files again if the service has failed without that. It returns why the service is started again, or "".
func (in *Init) settleDotenv(f *Findings) (why string) {
	// The program that has failed may not be the one that lacks a variable.
	isOnlyCulprit := in.dotenvUseByKey[f.FailedProgram] == leftOnTrial
	for key, use := range in.dotenvUseByKey {
		switch {
		case use != leftOnTrial, f.WasStopped:
		case f.Failure == nil:
			in.dotenvUseByKey[key] = leftToProgram
		case !isOnlyCulprit || key == f.FailedProgram:
			in.dotenvUseByKey[key], why = stillExported, "The service opens .env, and still needs its variables from the environment."
		}
	}
	return why
}

// programsWithOwnDotenv returns the keys of those that get no variables of .env from the manifest.
func (in *Init) programsWithOwnDotenv() []string {
	keys := append([]string{manifest.RoleApp}, programsAfterApp(in.Draft.Manifest)...)
	return slices.DeleteFunc(keys, func(key string) bool { return !in.dotenvUseByKey[key].isLeft() })
}

// noteIfAppReadsDotenv follows the start of the app, which no other process runs beside.
func (w *watcher) noteIfAppReadsDotenv() {
	if w.dotenvOpens.Take() > 0 {
		w.found.dotenvReaders = append(w.found.dotenvReaders, manifest.RoleApp)
	}
}

// finishDotenvReaders has to come before any restart. The kernel does not say who has opened a file, so the programs that start together
// count only if there is an open for each of them.
func (w *watcher) finishDotenvReaders() {
	others := programsAfterApp(w.Target.Manifest)
	if w.dotenvOpens.Take() >= len(others) {
		w.found.dotenvReaders = append(w.found.dotenvReaders, others...)
	}
	w.dotenvOpens.Close()
	w.dotenvOpens = nil
}
