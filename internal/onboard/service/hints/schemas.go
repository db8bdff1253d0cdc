package hints

import (
	"cmp"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// findServerFiles reads the SQL files that the database's container runs at its first start.
func (r *reader) findServerFiles() {
	images := map[databases.Dialect]string{databases.PostgresDialect: `postg|timescale|pgvector`, databases.MySQLDialect: `mysql|maria|percona`}[r.Dialect]
	r.startScriptByFile = map[string]startScript{}
	for _, s := range r.services {
		var files []string
		targets := map[string]string{} // the server runs the files in the order of their names in the container
		for to, from := range s.Mounts {
			if strings.HasPrefix(to, "/docker-entrypoint-initdb.d") && r.matches(images, s.Image) {
				for _, file := range r.files(`^` + regexp.QuoteMeta(strings.ToValidUTF8(from, "?")) + `(/[^/]+)?$`) {
					files, targets[file] = append(files, file), to+"/"+path.Base(file)
				}
			}
		}
		slices.SortFunc(files, func(a, b string) int { return r.compareNaturally(targets[a], targets[b]) })
		m := r.separateStartFiles(s, files)
		r.addMigrations(Migrations{slices.Clone(m.Files), m.LeftOut}, r.source(s.file, s.Name+":", "/docker-entrypoint-initdb.d"))
		if len(r.serverFiles) == 0 && !slices.ContainsFunc(files, r.createsTable) {
			r.serverFiles = slices.DeleteFunc(m.Files, func(file string) bool { return !r.preparesMigrations(file) })
		}
	}
}

// preparesMigrations reports whether a file creates what migrations take for granted, such as the role that they give rights to.
func (r *reader) preparesMigrations(file string) bool {
	if r.Dialect != databases.PostgresDialect {
		return false
	}
	sql := cmp.Or(r.startScriptByFile[file].sql, r.text(file))
	_, problem := sqlfile.Read(sql, sqlfile.Server{IsManaged: true})
	return problem == nil && r.matches(`(?i)create\s+(role|user|schema)\b`, sql)
}

func (r *reader) findSchemaFiles() {
	isRead := map[string]bool{}
	// Flyway and Liquibase refuse tables that they did not make, and Spring Boot runs them when it starts.
	if files := r.files(`src/main/resources/(db/(migration|changelog)|schema\.sql)`); len(files) > 0 {
		r.Schemas = append(r.Schemas, Schema{Schema: manifest.Schema{Files: r.serverFiles, ByApp: true}, Source: files[0] + ":1"})
	}
	for _, file := range r.files(sqlFile) {
		if folder := r.compiled(`(?i)^(.*?/)??[\w-]*(migrat\w+|changelog|drizzle)/|^((db|database)/)?(sql|schema)/`).FindString(file); folder != "" && !isRead[folder] {
			isRead[folder] = true
			r.addMigrations(r.sortMigrations(r.withoutSecondSchema(r.files(`^`+regexp.QuoteMeta(strings.ToValidUTF8(folder, "?"))))), "")
		}
	}
	for _, file := range r.files(`(^|[/_.-])(schema|init|structure)[\w-]*\.sql$`) {
		r.addMigrations(r.separateMigrations([]string{file}), "")
	}
}

// findOtherSQLFiles proposes the SQL files that neither their names nor their folders mark as a schema. Those of one
// folder belong together if they are numbered.
func (r *reader) findOtherSQLFiles() {
	const maxSchemas = 6 // each costs a start of the service
	all := r.files(sqlFile)
	for _, file := range all {
		isProposed := func(s Schema) bool { return slices.Contains(slices.Concat(s.Schema.Files, s.LeftOut), file) }
		if len(r.Schemas) >= maxSchemas || slices.ContainsFunc(r.Schemas, isProposed) || !r.createsTable(file) {
			continue
		}
		r.addMigrations(r.sortMigrations(slices.DeleteFunc(slices.Clone(all), func(other string) bool {
			return other != file && (path.Dir(other) != path.Dir(file) || !r.matches(numberedFile, file) || !r.matches(numberedFile, other))
		})), "")
	}
}

// beginning returns the start of an SQL file. A dump with rows is often too large for [reader.text].
func (r *reader) beginning(name string) string {
	if text := r.text(name); text != "" || r.totalBytes > maxTotalBytes {
		return text
	}
	if info, err := fs.Stat(r.folder, name); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, err := r.folder.Open(name)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }() // nothing was written
	raw, _ := io.ReadAll(io.LimitReader(file, maxFileBytes))
	r.textByName[name], r.totalBytes = string(yamlfile.ToUTF8(raw)), r.totalBytes+int64(len(raw))
	return r.textByName[name]
}

func (r *reader) createsTable(file string) bool {
	return r.matches(`(?i)create\s+(\w+\s+)?table`, r.beginning(file))
}

// hasOnlyQueries reports whether a file holds statements that the service or a code generator reads.
func (r *reader) hasOnlyQueries(file string) bool {
	if !r.matches(sqlFile, file) {
		return false
	}
	text := r.beginning(file)
	if r.matches(`(?im)^\s*(create|alter|do|copy)\s`, text) {
		return false
	}
	code := r.compiled(`'[^']*'|--.*|(?s:/\*.*?\*/)`).ReplaceAllString(text, "")
	hasParameters := !r.matches(numberedFile, file) && r.matches(`[=(,]\s*(\$\d|\?|:[a-z]|%s|%\()`, code)
	return hasParameters || r.matches(`(^|/)quer(y|ies)[/.]`, file) || r.matches(`(?m)^(--|/\*) *(name: \w+ :|@name )`, text)
}

// withoutSecondSchema leaves out a dump that stands beside the migrations from which it was made.
func (r *reader) withoutSecondSchema(files []string) []string {
	tablesOf := func(file string) (names []string) {
		for _, m := range r.compiled(`(?i)create\s+table\s+(?:if not exists\s+)?(?:"?public"?\.)?([^\s(]+)`).FindAllStringSubmatch(r.beginning(file), maxValues) {
			names = append(names, strings.Trim(m[1], "`\""))
		}
		return names
	}
	isMigrated := map[string]bool{}
	for _, file := range r.separateMigrations(files).Files {
		for _, name := range tablesOf(file) {
			isMigrated[name] = isMigrated[name] || r.matches(numberedFile, file)
		}
	}
	return slices.DeleteFunc(files, func(file string) bool {
		isDump := r.matches(`(schema|structure|dump)[^/]*\.sql$`, file) && !r.matches(numberedFile, file)
		return isDump && slices.ContainsFunc(tablesOf(file), func(name string) bool { return isMigrated[name] })
	})
}

// addMigrations proposes SQL files if one of them creates a table. A trial leaves out the Down section of such a file.
func (r *reader) addMigrations(m Migrations, source string) {
	m.Files = slices.DeleteFunc(m.Files, r.hasOnlyQueries)
	isKnown := func(s Schema) bool {
		return len(m.Files) <= len(s.Schema.Files) && slices.Contains(s.Schema.Files, m.Files[0])
	}
	if slices.ContainsFunc(m.Files, r.createsTable) && !slices.ContainsFunc(r.Schemas, isKnown) {
		first := slices.DeleteFunc(slices.Clone(r.serverFiles), func(file string) bool { return slices.Contains(m.Files, file) })
		r.Schemas = append(r.Schemas, Schema{Schema: manifest.Schema{Files: append(first, m.Files...)}, Source: cmp.Or(source, m.Files[0]+":1"), LeftOut: m.LeftOut, home: path.Dir(m.Files[0])})
	}
}

// addCommand proposes a migration command, with the variables that lead it to the database.
func (r *reader) addCommand(dir, source, program string, args ...string) {
	env := map[string]string{"DATABASE_URL": "{{.Database.URL}}"}
	for _, s := range r.Settings {
		if strings.Contains(s.Template, ".Database.") {
			env[s.Name] = s.Template
		}
	}
	r.Schemas = append(r.Schemas, Schema{Schema: manifest.Schema{Files: r.serverFiles, Run: append([]string{r.installed(dir, program)}, args...), Dir: manifestDir(dir), Env: env}, Source: source})
}

func (r *reader) findMigrationCommands() {
	for _, file := range r.files(`^([^/]+/){0,2}(alembic\.ini|manage\.py)$|(^|/)schema\.prisma$`) {
		dir := r.projectOf(file, dependencyFile)
		switch source, name := file+":1", manifest.Escape(relative(dir, file)); {
		case path.Ext(file) == ".prisma":
			verb := map[bool][]string{true: {"migrate", "deploy"}, false: {"db", "push"}}[r.exists(path.Join(path.Dir(file), "migrations"))]
			r.addCommand(dir, source, "prisma", append(verb, "--schema", name)...)
		case path.Base(file) == "manage.py":
			r.addCommand(dir, source, "python3", name, "migrate")
		case strings.Contains(r.text(path.Join(path.Dir(file), "env.py")), "flask"):
			r.addCommand(dir, source, "flask", "db", "upgrade")
		default:
			r.addCommand(dir, source, "alembic", "-c", name, "upgrade", "head")
		}
	}
	for _, file := range r.files(`^([^/]+/){0,2}package\.json$`) {
		for _, name := range slices.Sorted(maps.Keys(r.scripts(path.Dir(file)))) {
			if r.matches(`^(\w+:)?migrat\w+(:(run|up|deploy|latest))?$`, name) && !r.matches(containerCommand, r.scripts(path.Dir(file))[name]) {
				r.addCommand(path.Dir(file), r.source(file, `"scripts"`, `"`+name+`"`), "npm", "run", name)
			}
		}
	}
	r.Schemas = append(r.Schemas, r.migrations...)
}
