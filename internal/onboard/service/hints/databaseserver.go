package hints

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
)

const spareServerName = `(?i)test|replica|standby`

// DatabaseServer is a database as a compose file runs it.
type DatabaseServer struct {
	Kind         databases.Kind
	Name, Source string
	// Image is empty if the compose file builds it.
	Image string
	// Version is the series in the image's tag. Superuser is the user that the image creates, unless that is postgres. Each may be empty.
	Version, Superuser string
	// OwnImage is the key of WhyLeftOut for an image that has more than the plain server, or "".
	OwnImage string
	// Settings are those that a trial's server may get. WhyLeftOut has the reason for each other thing that the file says of the server.
	Settings, WhyLeftOut map[string]string
}

// DatabaseServerOf returns the server that the settings name, or else the first of this dialect. It is zero if there is none.
func (f Folder) DatabaseServerOf(dialect databases.Dialect, settings []Setting) DatabaseServer {
	server, _ := f.databaseServerNamedBy(dialect, settings)
	return server
}

func (f Folder) databaseServerNamedBy(dialect databases.Dialect, settings []Setting) (first DatabaseServer, isNamed bool) {
	for _, server := range f.databaseServers {
		if databases.Of(server.Kind).Dialect != dialect {
			continue
		}
		namesServer := func(s Setting) bool {
			host, _, _ := strings.Cut(manifest.ServerIn(s.Name, s.Value), ":")
			return host == server.Name
		}
		if slices.ContainsFunc(settings, namesServer) {
			return server, true
		} else if first.Kind == "" {
			first = server
		}
	}
	return first, false
}

func (r *reader) findDatabaseServers() {
	for _, s := range r.services {
		kind := compose.DatabaseOfImage(s.Image)
		if kind == "" || r.matches(spareServerName, s.Name) {
			continue
		}
		server := DatabaseServer{
			Kind: kind, Name: s.Name, Source: r.source(s.file, s.Name+":", map[bool]string{false: "image:", true: "build:"}[s.IsBuilt]), Version: r.seriesOf(s, kind),
			Settings: map[string]string{}, WhyLeftOut: map[string]string{},
		}
		if !s.IsBuilt {
			server.Image = s.wholeImage
		} else {
			server.WhyLeftOut["the Dockerfile of "+s.Name] = "a trial's server lacks what that installs"
		}
		if kind == databases.Postgres {
			r.readPostgresImage(s, &server)
		}
		settings := r.configuredSettings(s, &server)
		maps.Copy(settings, r.commandSettings(s, &server))
		r.sortSettings(settings, &server)
		r.noteUnusableScripts(&server)
		r.databaseServers = append(r.databaseServers, server)
	}
}

// seriesOf reads a tag such as 16-alpine, 2.14.2-pg16 or 8.0.36.
func (r *reader) seriesOf(s service, kind databases.Kind) string {
	pattern := `^(\d+(?:\.\d+)?)`
	switch {
	case strings.HasPrefix(s.Image, "timescale"), s.Image == "pgvector": // their tags begin with the extension's version
		pattern = `pg(\d+)`
	case kind == databases.Postgres:
		pattern = `^(\d+)`
	case s.Image == "example-mysql": // its tag is Debezium's version
		return ""
	}
	_, tag, _ := strings.Cut(r.compiled(`^[^@]*/|@.*`).ReplaceAllString(s.wholeImage, ""), ":")
	if match := r.compiled(pattern).FindStringSubmatch(tag); match != nil {
		return match[1]
	}
	return ""
}

func (r *reader) readPostgresImage(s service, server *DatabaseServer) {
	if user := s.Env["POSTGRES_USER"]; user != "postgres" && !r.hasPrivateValue(user) {
		server.Superuser = user
	}
	if !strings.HasPrefix(s.Image, "postgres") {
		server.OwnImage = "the image " + s.Image
		server.WhyLeftOut[server.OwnImage] = "without the key server-images, the server has only the extensions that are installed on this machine"
	}
	if r.matches(`locale|lc-|encoding|-E`, s.Env["POSTGRES_INITDB_ARGS"]) {
		server.WhyLeftOut["POSTGRES_INITDB_ARGS"] = "a trial's database has the encoding UTF8 and the locale C"
	}
}

// configuredSettings returns the time zone of the container, and the settings in the files that it mounts.
func (r *reader) configuredSettings(s service, server *DatabaseServer) map[string]string {
	settings := map[string]string{}
	if zone := s.Env["TZ"]; zone != "" && !strings.HasSuffix(zone, "UTC") {
		settings[map[bool]string{true: "timezone", false: "time_zone"}[server.Kind == databases.Postgres]] = zone
	}
	for _, target := range slices.Sorted(maps.Keys(s.Mounts)) {
		source := s.Mounts[target]
		if server.Kind == databases.Postgres && r.isPostgresConfig(s, target) {
			r.readServerFile(source, settings)
		} else if r.matches(`^/etc/(mysql|my\.cnf)`, target) {
			for _, file := range r.files(`\.cnf$`) {
				if file == source || path.Dir(file) == source {
					r.readServerFile(file, settings)
				}
			}
		}
	}
	return settings
}

// isPostgresConfig reports whether the server reads the file at this path in its container.
func (r *reader) isPostgresConfig(s service, target string) bool {
	isNamed := slices.ContainsFunc(s.Command, func(word string) bool {
		return strings.HasSuffix(word, "file="+target) && strings.Contains(word, "config")
	})
	return isNamed || r.matches(`/data/postgresql\.conf$|/postgresql\.conf\.sample$`, target)
}

// readServerFile reads postgresql.conf, or the sections of my.cnf that are for the server.
func (r *reader) readServerFile(file string, settings map[string]string) {
	isForServer := true
	for line := range strings.Lines(r.text(file)) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "[") {
			isForServer = r.matches(`^\[(mysqld|server|mariadbd?)\]`, line)
		}
		match := r.compiled(`^([\w.-]+)(?:\s*=\s*|\s+|$)(?:'([^']*)'|"([^"]*)"|([^#]*))`).FindStringSubmatch(line)
		if match == nil || !isForServer {
			continue
		}
		value := match[2] + match[3] + strings.TrimSpace(match[4])
		if match[0] == match[1] {
			value = switchedOn
		}
		settings[settingName(match[1])] = value
	}
}

// switchedOn is the value of an option that has none.
const switchedOn = "ON"

func settingName(written string) string {
	return strings.TrimPrefix(strings.ToLower(strings.ReplaceAll(written, "-", "_")), "loose_")
}

// commandSettings reads -c name=value and --name=value.
func (r *reader) commandSettings(s service, server *DatabaseServer) map[string]string {
	settings, words := map[string]string{}, slices.Concat(s.Entrypoint, s.Command)
	for len(words) > 0 && r.matches(`^(\S*/)?(postgres|mysqld|mariadbd|docker-entrypoint\.sh)$`, words[0]) {
		words = words[1:]
	}
	for ; len(words) > 0; words = words[1:] {
		word := words[0]
		isBeforeValue := len(words) > 1 && !strings.HasPrefix(words[1], "-") && !strings.Contains(word, "=")
		if isBeforeValue && strings.HasPrefix(word, "-") {
			word, words = word+map[bool]string{true: "", false: "="}[word == "-c"]+words[1], words[1:]
		}
		match := r.compiled(`(?s)^(?:--|-c ?)([\w.-]+)(=.*)?$`).FindStringSubmatch(word)
		if match == nil {
			server.WhyLeftOut["the command of "+s.Name] = "init reads only its options of the form name=value"
			continue
		}
		// A command that is a list has passed no shell, and MySQL removes the quotes itself.
		settings[settingName(match[1])] = strings.Trim(strings.TrimPrefix(cmp.Or(match[2], switchedOn), "="), `'"`)
	}
	return settings
}

// These patterns match the names of settings.
const (
	// ownPlumbing is what a trial's server has in any case, and what no client can tell.
	ownPlumbing = `^(listen_addresses|bind_address|port|config_file|log_bin|server_id|skip_name_resolve)$`
	// aboutMachine is set for the owner's hardware and topology. Several servers of the trials share one machine.
	aboutMachine = `^(wal_|log_|logging|archive|checkpoint|bgwriter|autovacuum|hot_standby|synchronous_standby|innodb_(log|flush|io|file|use|redo|doublewrite))|` +
		`^(max|min)_(connections|wal|worker|parallel|prepared_tr|logical|slot|sync)|buffer|cache|fsync|full_page|huge_pages|binlog|gtid|replica|slave|` +
		`^skip_|auth|password|performance_schema|_log$|logs_days`
	aboutFiles = `command$|_file$|dir$|director|conninfo|library_path|tablespace|^plugin|^user$|^(session|local)_preload|^include`
)

func (r *reader) sortSettings(settings map[string]string, server *DatabaseServer) {
	dialect := databases.Of(server.Kind).Dialect
	for name, value := range settings {
		switch {
		case r.matches(ownPlumbing, name), manifest.HasSettingAnyway(dialect, name, value):
		case manifest.WhySettingIsReserved(dialect, name) != "", r.matches(aboutMachine, name):
			server.WhyLeftOut[name] = "a trial's server has values of its own"
		case r.matches(aboutFiles, name):
			server.WhyLeftOut[name] = "files and programs of the container are not on this machine"
		case r.hasPrivateValue(value), len(secret.InSetting(name, manifest.Escape(value))) > 0:
			server.WhyLeftOut[name] = "the value may be a secret"
		default:
			server.Settings[name] = value
		}
	}
}

// withBaseImage takes a service whose Dockerfile adds to a database's image for one of that image, with the files that it copies.
func (r *reader) withBaseImage(s service) service {
	if !s.IsBuilt {
		return s
	}
	built := r.readDockerfile(s.Build.Dockerfile, s.Build.Context, s.Build.Target, s.Build.Args)
	name := r.compiled(`^[^@]*/|[:@].*`).ReplaceAllString(built.baseImage, "")
	if compose.DatabaseOfImage(name) == "" {
		return s
	}
	s.Image, s.wholeImage = name, built.baseImage
	if s.Command == nil {
		s.Command = built.command
	}
	mounts := map[string]string{}
	for _, c := range built.copies { // each has two guesses at its target
		isFile := path.Ext(c.source) != "" && path.Ext(c.target) == path.Ext(c.source)
		isFolder := r.isDir(c.source) && path.Base(c.target) != path.Base(c.source)
		isNew := c.from == nil && r.exists(c.source) && !slices.Contains(slices.Collect(maps.Values(mounts)), c.source)
		if isNew && (isFile || isFolder) {
			mounts[c.target] = c.source
		}
	}
	maps.Copy(mounts, s.Mounts)
	s.Mounts = mounts
	return s
}
