package hints

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// These patterns match the paths of files.
const (
	sqlFile      = `(?i)\.sql$`
	numberedFile = `(^|/)([VUB]?\d|R__)[^/]*$`
	// flywayFile has the prefix, the version and the description as its groups.
	flywayFile     = `(?:^|/)(?:([VUB])(\d+(?:[._]\d+)*)|(R))(?:__([^/]*))?\.\w+$`
	flywayCallback = `(?:^|/)((?:before|after)(?:Each)?(?:Migrate|Repeatables|Versioned|Undo|Clean|Info|Validate|Baseline|Repair|Connect)[A-Za-z]*)(?:__[^/]*)?\.sql$`
)

// Migrations are the files that create a schema.
type Migrations struct {
	// Files are the SQL files to apply, in their order.
	Files []string
	// LeftOut are the files that look like migrations too. They undo one, a baseline replaces them, or they are not SQL.
	LeftOut []string
}

// FindMigrations returns the migrations that match a pattern, or that are in a folder or in its subfolders.
func FindMigrations(folder fs.FS, pattern string) Migrations {
	var files []string
	roots, _ := fs.Glob(folder, path.Clean(pattern)) // a bad pattern matches nothing
	for depth := 0; depth <= maxDepth && len(roots) > 0 && len(files) < maxEntries; depth++ {
		var below []string
		for _, name := range roots {
			entries, err := fs.ReadDir(folder, name)
			if err != nil { // it is no folder, or the manifest's check will say why it cannot be read
				files = append(files, name)
			}
			for _, entry := range entries {
				if !strings.HasPrefix(entry.Name(), ".") && entry.Name() != "node_modules" {
					below = append(below, path.Join(name, entry.Name()))
				}
			}
		}
		roots = below
	}
	r := &reader{folder: folder, textByName: map[string]string{}, patterns: patterns{}}
	m := r.sortMigrations(files)
	for _, file := range m.Files {
		if r.hasOnlyQueries(file) {
			m.LeftOut = append(m.LeftOut, file)
		}
	}
	m.Files = slices.DeleteFunc(m.Files, r.hasOnlyQueries)
	return m
}

// sortMigrations puts files into the order in which their migration tool would apply them.
func (p patterns) sortMigrations(files []string) Migrations {
	files = slices.SortedFunc(slices.Values(files), p.compareNaturally)
	if !slices.ContainsFunc(files, func(file string) bool { return p.flywayNameOf(file).phase == versioned }) {
		return p.separateMigrations(files)
	}
	// Flyway ignores a file such as 0_roles.sql, whose name says that it comes before the migrations.
	first := slices.IndexFunc(files, func(file string) bool { return p.flywayNameOf(file).phase != notFlyway })
	slices.SortStableFunc(files[first:], func(a, b string) int { return p.flywayNameOf(a).compare(p.flywayNameOf(b)) })
	var newestBaseline flywayName
	for _, file := range files {
		if name := p.flywayNameOf(file); name.phase == baseline {
			newestBaseline = name
		}
	}
	m := p.separateMigrations(files)
	m.Files = slices.DeleteFunc(m.Files, func(file string) bool {
		name := p.flywayNameOf(file)
		isReplaced := (name.phase == versioned || name.phase == baseline) && name != newestBaseline && name.version <= newestBaseline.version
		if isReplaced {
			m.LeftOut = append(m.LeftOut, file)
		}
		return isReplaced
	})
	return m
}

// separateMigrations keeps the order of the files.
func (p patterns) separateMigrations(files []string) (m Migrations) {
	for _, file := range files {
		switch isSQL := p.matches(sqlFile, file); {
		case isSQL && !p.isUndo(file, files):
			m.Files = append(m.Files, file)
		case isSQL || p.matches(numberedFile, file) && p.matches(`\.(go|java|kt|py|rb|[cm]?[jt]s|sh)$`, file):
			m.LeftOut = append(m.LeftOut, file)
		}
	}
	return m
}

// isUndo reports whether a file undoes a migration. A name such as 3_cool_down.sql does so only beside its counterpart.
func (p patterns) isUndo(file string, files []string) bool {
	if phase := p.flywayNameOf(file).phase; phase != notFlyway {
		return phase == never
	}
	if p.matches(`(?i)(^|[/.])(down|undo|rollback)(\.sql$|/)|(^|/)\d+\.undo\.`, file) {
		return true
	}
	parts := p.compiled(`(?i)^(.*)([_-])(?:down|undo|rollback)(\.sql$|/.*)`).FindStringSubmatch(file)
	if parts == nil {
		return false
	}
	number := p.compiled(`^(.*/)?\d+[_-]`).FindString(file)
	return slices.ContainsFunc(files, func(other string) bool {
		hasSameNumber := number != "" && strings.HasPrefix(other, number) && p.matches(`(?i)[_.-]up\.sql$`, other) && !strings.Contains(other[len(number):], "/")
		return strings.EqualFold(other, parts[1]+parts[2]+"up"+parts[3]) || other == parts[1]+parts[3] || hasSameNumber
	})
}

// compareNaturally orders 2 before 10. Among files without a number, those that create come before those that alter.
func (p patterns) compareNaturally(a, b string) int {
	key := func(name string) string {
		return p.padNumbers(p.compiled(`/(create|init|schema)([^/]*)$`).ReplaceAllString(strings.ReplaceAll(name, "__", " "), "/:$1$2"))
	}
	return strings.Compare(key(a), key(b))
}

func (p patterns) padNumbers(text string) string {
	return p.compiled(`\d+`).ReplaceAllStringFunc(text, func(n string) string { return strings.Repeat("0", max(0, 20-len(n))) + n })
}

// flywayPhase says when Flyway applies a file to an empty database. The constants are in that order.
type flywayPhase int

const (
	beforeAll flywayPhase = iota
	baseline
	versioned
	notFlyway
	repeatable
	afterAll
	never
)

// flywayName is what a file's name tells Flyway. The file's folder does not matter.
type flywayName struct {
	phase flywayPhase
	// version is padded, so that it can be compared as a text.
	version, description string
}

func (p patterns) flywayNameOf(file string) flywayName {
	if match := p.compiled(flywayCallback).FindStringSubmatch(file); match != nil {
		switch match[1] {
		case "afterConnect", "beforeMigrate", "beforeEachMigrate":
			return flywayName{phase: beforeAll}
		case "afterEachMigrate", "afterMigrateApplied", "afterMigrate":
			return flywayName{phase: afterAll}
		}
		return flywayName{phase: never}
	}
	match := p.compiled(flywayFile).FindStringSubmatch(file)
	if match == nil {
		return flywayName{phase: notFlyway}
	}
	phase := map[string]flywayPhase{"B": baseline, "V": versioned, "R": repeatable, "U": never}[match[1]+match[3]]
	return flywayName{phase, p.padNumbers(strings.ReplaceAll(match[2], "_", ".")), strings.ReplaceAll(match[4], "_", " ")}
}

func (n flywayName) compare(other flywayName) int {
	return cmp.Or(cmp.Compare(n.phase, other.phase), strings.Compare(n.version, other.version), strings.Compare(n.description, other.description))
}
