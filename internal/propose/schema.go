package propose

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// schemaFound is how the tables are made, and what shows it.
type schemaFound struct {
	schema targets.Schema
	where  Place
	how    string
	notes  []string
}

var (
	makesTables = lazily(`(?i)\b(?:CREATE\s+(?:UNLOGGED\s+)?TABLE|ALTER\s+TABLE|CREATE\s+(?:UNIQUE\s+)?INDEX|CREATE\s+TYPE|CREATE\s+EXTENSION|CREATE\s+(?:OR\s+REPLACE\s+)?FUNCTION|CREATE\s+TRIGGER|CREATE\s+SCHEMA|CREATE\s+SEQUENCE)\b`)
	downName    = lazily(`(?i)[._-](?:down|rollback|undo|revert)\.sql$|^(?:down|drop|rollback|undo|teardown|clean|reset|truncate)[\w-]*\.sql$|^U\d`)
	seedName    = lazily(`(?i)(?:^|[._-])(?:seed|seeds|fixture|fixtures|testdata|queries|query)(?:[._-]|$)`)
	twoWay      = lazily(`(?mi)^--\s*(?:\+goose\s+Down|migrate:down|\+migrate\s+Down)`)
	digits      = lazily(`\d+`)
	flyway      = lazily(`(?i)^([VR])(\d[\d._]*)?__`)
	metaCommand = lazily(`(?m)^\\(?:c|connect|i|ir|include|copy|set|echo)\b`)
	makesAll    = lazily(`\bmetadata\.create_all\b|\bdb\.create_all\(|\bsequelize\.sync\(|\bsynchronize:\s*true|\.AutoMigrate\(|\bcreate_tables\(|migrate\.latest\(|command\.upgrade\(|runMigrations\(|\bmigrate\.New\w*\(|goose\.Up\w*\(|ddl-auto\s*[:=]\s*(?:update|create)`)
)

// schemaOf finds how the tables are made; nil where nothing shows it.
func schemaOf(t *tree, app *program, set setting) *schemaFound {
	files := schemaFiles(t, set.mounted)
	// An app that makes its tables itself stumbles over those that are there already.
	return cmp.Or(schemaByTool(t), schemaByApp(t, app, files), schemaByFiles(files), schemaByScript(t))
}

// schemaByFiles: SQL files, which the harness applies unless they are a tool's.
func schemaByFiles(files []*source) *schemaFound {
	if len(files) == 0 {
		return nil
	}
	found := &schemaFound{where: Place{File: files[0].path}, how: "SQL files"}
	for _, s := range files {
		found.schema.Files = append(found.schema.Files, s.path)
		if twoWay().MatchString(s.raw) {
			return schemaTwoWay(s)
		}
		if metaCommand().MatchString(s.raw) {
			found.notes = append(found.notes, s.path+" has commands of psql, which are no SQL: take them out, or have psql run the file: {run: [psql, '{{.Postgres.URL}}', -f, "+s.path+"]}")
		}
	}
	return found
}

// schemaByTool: a tool that keeps the migrations in a form of its own.
func schemaByTool(t *tree) *schemaFound {
	files := t.called("manage.py", "alembic.ini")
	if len(files) == 0 {
		return nil
	}
	name := files[0].path
	dir := path.Dir(name)
	how, run := "Alembic's migrations", []string{interpreter(t, dir), "-m", "alembic", "upgrade", "head"}
	if path.Base(name) == "manage.py" {
		how, run = "Django's migrations", []string{interpreter(t, dir), "manage.py", "migrate", "--noinput"}
	}
	return &schemaFound{schema: targets.Schema{Run: run, Dir: workDir(dir)}, where: Place{File: name}, how: how}
}

// schemaTwoWay: a file that holds the way back too would undo what it makes.
func schemaTwoWay(s *source) *schemaFound {
	dir := path.Dir(s.path)
	found := &schemaFound{where: s.place(0), how: "migrations with their way back in the same file"}
	switch {
	case strings.Contains(s.raw, "+goose"):
		found.schema.Run = []string{"goose", "-dir", dir, "postgres", postgresURL, "up"}
	case strings.Contains(s.raw, "migrate:down"):
		found.schema.Run = []string{"dbmate", "--url", postgresURL, "--migrations-dir", dir, "--no-dump-schema", "up"}
	default:
		found.schema.Run = []string{"sql-migrate", "up"}
		found.notes = append(found.notes, "sql-migrate takes the address from its own dbconfig.yml: have it read "+targets.EnvPostgresURL)
	}
	found.notes = append(found.notes, "the tool has to be installed")
	return found
}

// schemaByApp: the program's text makes tables when it starts.
func schemaByApp(t *tree, app *program, files []*source) *schemaFound {
	if app == nil {
		return nil
	}
	found := func(where Place, how string) *schemaFound {
		return &schemaFound{schema: targets.Schema{ByApp: true}, where: where, how: how}
	}
	for _, s := range app.files {
		if containsAny(s.path, "migrations/", "alembic/") {
			continue
		}
		if hits := s.all(createTable()); len(hits) > 0 && s.lang.isCode() {
			return found(hits[0].where(), "CREATE TABLE in the service's own text")
		}
		if hits := s.all(makesAll()); len(hits) > 0 {
			return found(hits[0].where(), "the service makes its tables when it starts")
		}
		for _, f := range files {
			name := path.Base(f.path)
			if at := strings.Index(s.text, name+`"`); at >= 0 || s.has(name+"'") {
				return found(s.place(max(0, at)), "the service reads "+f.path+" itself")
			}
		}
		if at := strings.Index(s.text, "//go:embed"); at >= 0 && len(files) > 0 && strings.Contains(s.around(at, 0, 0), path.Base(path.Dir(files[0].path))) {
			return found(s.place(at), "the service carries its migrations with it")
		}
	}
	if where, ok := dependencyOf(t, app, "flyway-core", "liquibase-core", "flyway-database-postgresql"); ok {
		return found(where, "the service migrates when it starts")
	}
	return nil
}

// schemaFiles are the SQL files that make the tables, in their order: those of one
// folder, and of these the ones that lead up.
func schemaFiles(t *tree, mounted []string) []*source {
	groups := map[string][]*source{}
	for _, s := range t.of(sqlText) {
		base := path.Base(s.path)
		if !makesTables().MatchString(s.text) || downName().MatchString(base) || seedName().MatchString(base) {
			continue
		}
		group := path.Dir(s.path)
		if base == "migration.sql" { // Prisma: a folder for each
			group = path.Dir(group)
		}
		groups[group] = append(groups[group], s)
	}
	best, most := "", 0
	for _, dir := range sortedKeys(groups) {
		score := 1
		for _, s := range groups[dir] {
			if createTable().MatchString(s.text) {
				score = max(score, 2)
			}
			if strings.Contains(strings.ToLower(s.raw), "outbox") {
				score = max(score, 10)
			}
		}
		if slices.Contains(mounted, dir) || slices.ContainsFunc(groups[dir], func(s *source) bool { return slices.Contains(mounted, s.path) }) {
			score += 20
		}
		if strings.Contains(dir, "migration") {
			score += 5
		}
		if score > most {
			best, most = dir, score
		}
	}
	if most < 2 {
		return nil
	}
	list := groups[best]
	slices.SortStableFunc(list, func(a, b *source) int { return compareVersions(below(best, a.path), below(best, b.path)) })
	return list
}

// compareVersions orders V2__b.sql before V10__a.sql, and what can be repeated last.
func compareVersions(a, b string) int {
	repeated := func(name string) int {
		if strings.EqualFold(submatch(flyway(), path.Base(name)), "R") {
			return 1
		}
		return 0
	}
	if c := cmp.Compare(repeated(a), repeated(b)); c != 0 {
		return c
	}
	// A file without a number makes what the numbered ones change.
	x, y := version(a), version(b)
	if (len(x) == 0) != (len(y) == 0) {
		return cmp.Compare(len(x), len(y))
	}
	for i := range min(len(x), len(y)) {
		l, r := strings.TrimLeft(x[i], "0"), strings.TrimLeft(y[i], "0")
		if c := cmp.Or(cmp.Compare(len(l), len(r)), cmp.Compare(l, r)); c != 0 {
			return c
		}
	}
	if flyway().MatchString(path.Base(a)) {
		return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(a, b))
	}
	return cmp.Compare(a, b)
}

// version are the numbers that a file's name is ordered by.
func version(name string) []string {
	if m := flyway().FindStringSubmatch(path.Base(name)); m != nil {
		return digits().FindAllString(m[2], 8)
	}
	return digits().FindAllString(name, 8)
}

var migrateScript = lazily(`^(?:db[:-])?migrat(?:e|ions?)(?::(?:up|latest|deploy|run))?$`)

// schemaByScript: a script of a package.json that migrates.
func schemaByScript(t *tree) *schemaFound {
	for _, s := range t.called("package.json") {
		for _, name := range sortedKeys(readPackage(s.raw).Scripts) {
			if migrateScript().MatchString(name) {
				return &schemaFound{
					schema: targets.Schema{Run: []string{"npm", "run", name}, Dir: workDir(path.Dir(s.path))},
					where:  s.placeOf(`"` + name + `"`), how: "a script that migrates",
				}
			}
		}
	}
	return nil
}
