// Package hints reads the configuration and build files of a service's folder, and proposes what init would otherwise
// have to ask. It reads no program's logic. A hint may be wrong, so init tries it or shows it before it relies on it.
package hints

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// These limits bound the work in a folder that holds much more than a service.
const maxEntries, maxDepth, maxFileBytes, maxTotalBytes, maxValues = 20000, 10, 256 << 10, 8 << 20, 2000

// Folder holds the hints of one folder. Each list has its likeliest entry first, and each source is "file:line".
type Folder struct {
	Starts, Relays, Consumers []Proposal
	Schemas                   []Schema
	Broker                    brokers.Kind // empty if the files name no broker, or several
	BrokerSource              string
	Settings                  []Setting // each name appears once
	// Dotenv has the variables of .env for a command that no file has, and Example those of its example.
	Dotenv        Proposal
	Example       []Setting
	NamesByOrigin map[Origin][]string
	// Unreadable lists the main compose files that docker compose would refuse.
	Unreadable []Unreadable
	// Deployed makes no guess at what a process does.
	Deployed []Deployed
	// APIDocuments may be OpenAPI documents, and RequestFiles are .http files.
	APIDocuments, RequestFiles []string
	// Seed is a command or an SQL file that loads sample rows, or "".
	Seed string
	// Database is what the files suggest. Dialect is the one that Schemas and Settings are made for.
	Database Database
	Dialect  databases.Dialect

	Runtime Runtime
	// HasOwnImages means that [FromImages] would propose something. Only that runtime has SideServices, and commands that
	// start the compose file's caches.
	HasOwnImages       bool
	SideServices       []SideService
	CacheCommandByKind map[brokers.Kind][]string
	// ServerImageByKind has the whole names of the compose file's images for [manifest.Manifest.ServerImages].
	ServerImageByKind map[string]string

	databaseServers    []DatabaseServer
	startScriptByFile  map[string]startScript
	goMainByImportPath map[string][]goMain
}

// Unreadable is a file with its error.
type Unreadable struct{ File, Why string }

// Schema is one way to create the service's tables.
type Schema struct {
	Schema manifest.Schema
	Source string
	// LeftOut is explained at [Migrations].
	LeftOut []string
	// Build and Settings are those of the command.
	Build    []manifest.Command
	Settings []Setting

	home       string
	isDeployed bool
}

// Read returns the hints of the folder with this absolute path. It passes over a file that it cannot read or understand.
func Read(ctx context.Context, dir string) (Folder, error) { return ReadAs(ctx, dir, "", OnHost) }

// ReadAs is like [Read], for the given runtime and a database of the given dialect. If that is empty, the files choose it.
func ReadAs(ctx context.Context, dir string, dialect databases.Dialect, runtime Runtime) (Folder, error) {
	folder := manifest.Folder(dir)
	r, entries := &reader{Folder: Folder{NamesByOrigin: map[Origin][]string{}}, root: dir, folder: folder, settingsByFile: map[string][]Setting{}, textByName: map[string]string{}, patterns: patterns{}}, 0
	// The walk takes one level after the other, so that a large subfolder cannot hide the files at the top.
	for queue := []string{"."}; len(queue) > 0 && entries < maxEntries && ctx.Err() == nil; queue = queue[1:] {
		list, err := fs.ReadDir(folder, queue[0])
		if err != nil && queue[0] == "." {
			return Folder{}, fmt.Errorf("read the service's folder: %w", err)
		}
		for _, entry := range list[:min(len(list), maxEntries-entries)] {
			if name := path.Join(queue[0], entry.Name()); !entry.IsDir() {
				r.names = append(r.names, name)
			} else if strings.Count(name, "/") < maxDepth && !r.matches(skippedFolders, entry.Name()) {
				queue = append(queue, name)
			}
			entries++
		}
	}
	r.readComposeFiles()
	r.Database = r.findDatabase(r.declaredSettings())
	r.Dialect = cmp.Or(dialect, databases.Of(r.Database.Kind).Dialect)
	r.forgetFilesOfOtherDialect()
	r.findSettings()
	r.findServerFiles()
	r.findDatabaseServers()
	r.findCommands()
	r.useRuntime(runtime)
	r.findGoImportPaths()
	r.findSchemaFiles()
	r.findMigrationCommands()
	r.moveMigrationsIntoImage()
	r.findOtherSQLFiles()
	r.findRequestSources()
	return r.Folder, ctx.Err()
}

const skippedFolders = `^(\..*|node_modules|vendor|venv|site-packages|__\w+__|(.*[-_])?tests?|testdata|e2e|target|build|dist|sqlite3?|oracle|mssql)$`

// patterns compiles each regular expression at its first use, so that the harness's child processes do not pay for it.
type patterns map[string]*regexp.Regexp

func (p patterns) compiled(pattern string) *regexp.Regexp {
	if p[pattern] == nil {
		p[pattern] = regexp.MustCompile(pattern)
	}
	return p[pattern]
}

func (p patterns) matches(pattern, text string) bool { return p.compiled(pattern).MatchString(text) }

type reader struct {
	Folder
	patterns
	root           string
	folder         fs.FS
	settingsByFile map[string][]Setting
	names          []string // the files, those nearest to the top first
	textByName     map[string]string
	totalBytes     int64
	services       []service
	projectFiles   []string // those that match [dependencyFile]
	goMainByDir    map[string]string
	privateValues  []string
	// serverFiles come before any migration. See [reader.preparesMigrations].
	serverFiles []string
	// migrations are the processes that have turned out to be one.
	migrations  []Schema
	launchCount int
}

func (r *reader) files(pattern string) []string {
	return slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return !r.matches(pattern, name) })
}

func (r *reader) exists(name string) bool { _, err := fs.Stat(r.folder, name); return err == nil }

func (r *reader) isDir(name string) bool {
	info, err := fs.Stat(r.folder, name)
	return err == nil && info.IsDir()
}

// text returns a file's content with plain line ends, or "" if the file is missing, too large, or a pipe.
func (r *reader) text(name string) string {
	if _, isRead := r.textByName[name]; !isRead {
		var raw []byte
		if info, err := fs.Stat(r.folder, name); err == nil && info.Mode().IsRegular() && info.Size() <= min(maxFileBytes, maxTotalBytes-r.totalBytes) {
			raw, _ = fs.ReadFile(r.folder, name) // an unreadable file gives no hints
			r.totalBytes += info.Size()
		}
		r.textByName[name] = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(yamlfile.ToUTF8(raw)))
	}
	return r.textByName[name]
}

// source returns the file and the line that is reached by finding the words one after the other.
func (r *reader) source(name string, words ...string) string {
	text, at := r.text(name), 0
	for _, word := range words {
		at += max(0, strings.Index(text[at:], word))
	}
	return fmt.Sprintf("%s:%d", name, 1+strings.Count(text[:at], "\n"))
}

// leaf is a scalar of a YAML file, with the keys that lead to it. The items of a list have the keys of the list.
type leaf struct {
	keys  []string
	value string
}

func (r *reader) yamlLeaves(name string) (leaves []leaf) {
	visits := 0
	var walk func(keys []string, value any)
	walk = func(keys []string, value any) {
		if visits++; visits > maxValues {
			return
		}
		switch v := value.(type) {
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(v)) {
				walk(append(slices.Clip(keys), key), v[key])
			}
		case []any:
			for _, item := range v {
				walk(keys, item)
			}
		default:
			leaves = append(leaves, leaf{keys, fmt.Sprint(cmp.Or(value, any("")))})
		}
	}
	// Maven replaces @name@ when it builds. Until then, the file is not YAML.
	for document := range strings.SplitSeq(r.compiled(`: @[\w.-]+@`).ReplaceAllString(r.text(name), ": x"), "\n---") {
		if root := map[string]any{}; yamlfile.Unmarshal([]byte(document), &root) == nil {
			walk(nil, root)
		}
	}
	return leaves
}

// dependencyFile matches the path of a file that lists libraries.
const dependencyFile = `(^|/)(go\.mod|package\.json|pom\.xml|build\.gradle(\.kts)?|requirements.*\.txt|pyproject\.toml|Cargo\.toml|Gemfile|composer\.json|.*\.csproj)$`

// findBroker asks the compose files, the settings and the dependencies in turn, until one of them names a broker.
func (r *reader) findBroker(settings []Setting) (kind brokers.Kind, source string) {
	byImage, byURL, byLibrary := map[brokers.Kind]string{}, map[brokers.Kind]string{}, map[brokers.Kind]string{}
	for _, d := range brokers.All() {
		for _, s := range r.services {
			if slices.Contains(d.Compose.Images, s.Image) && !d.MayBeCache {
				byImage[d.Kind] = cmp.Or(byImage[d.Kind], r.source(s.file, s.Name+":", "image:"))
			}
		}
		for _, s := range settings {
			if s.Value != "" && r.serverOf(s.Name, s.Value, r.Dialect, "") == d.Kind && !strings.Contains(s.Name, "AWS") {
				byURL[d.Kind] = cmp.Or(byURL[d.Kind], s.Source)
			}
		}
		for _, file := range r.files(dependencyFile) {
			if word := r.compiled("(?i)" + d.Hints.Libraries).FindString(r.text(file)); word != "" {
				byLibrary[d.Kind] = cmp.Or(byLibrary[d.Kind], r.source(file, word))
			}
		}
	}
	for _, found := range []map[brokers.Kind]string{byImage, byURL, byLibrary} {
		if kinds := slices.Collect(maps.Keys(found)); len(kinds) > 1 {
			return "", ""
		} else if len(kinds) == 1 {
			return kinds[0], found[kinds[0]]
		}
	}
	return "", ""
}
