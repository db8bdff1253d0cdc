package hints

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/startscript"
)

// startScript is a shell script that a database's container runs at its first start.
type startScript struct {
	server, sql string
	// settings gives the script the variables that it reads. It is empty if there are none.
	settings []manifest.Settings
	// err says why a schema cannot have the script.
	err error
}

// SettingsOfScripts returns the settings that the start scripts among a schema's files need.
func (f Folder) SettingsOfScripts(files []string) (settings []manifest.Settings) {
	for _, file := range files {
		settings = append(settings, f.startScriptByFile[file].settings...)
	}
	return settings
}

// separateStartFiles is [patterns.separateMigrations] for the files of a database's container. It keeps the scripts that only send SQL.
func (r *reader) separateStartFiles(s service, files []string) Migrations {
	m := r.separateMigrations(files)
	for _, file := range lists.Keep(files, startscript.Is) {
		r.startScriptByFile[file] = r.readStartScript(s, file)
	}
	isUsable := func(file string) bool { return startscript.Is(file) && r.startScriptByFile[file].err == nil }
	m.Files = lists.Keep(files, func(file string) bool { return slices.Contains(m.Files, file) || isUsable(file) })
	m.LeftOut = slices.DeleteFunc(m.LeftOut, isUsable)
	return m
}

func (r *reader) readStartScript(s service, file string) startScript {
	script := startScript{server: s.Name}
	if r.Dialect != databases.PostgresDialect {
		script.err = errors.New("init reads only scripts for psql")
		return script
	}
	if script.sql, script.err = startscript.SQL(r.text(file), s.Env); script.err != nil {
		return script
	}
	if _, problem := sqlfile.Read(script.sql, sqlfile.Server{IsManaged: true}); problem != nil {
		script.err = errors.New(problem.What)
	}
	if names := lists.Keep(startscript.Variables(r.text(file)), func(name string) bool { return s.Env[name] != "" }); len(names) > 0 {
		script.settings = []manifest.Settings{{File: s.file, Service: s.Name, Examples: s.origin.IsExample, Only: names}}
	}
	return script
}

func (r *reader) noteUnusableScripts(server *DatabaseServer) {
	for file, script := range r.startScriptByFile {
		if script.server == server.Name && script.err != nil {
			server.WhyLeftOut["the start script "+file] = script.err.Error() + "; if it creates roles or tables, list a file with that SQL under schema"
		}
	}
}
