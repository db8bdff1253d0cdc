package callsite

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	maxLines       = 32 // each line costs a read of its file
	maxFiles       = 200_000
	maxSourceBytes = 4 << 20
	maxLineBytes   = 400 // a longer line is from a minified file
)

var (
	dependencyFolder = regexp.MustCompile(`^(\..*|node_modules|site-packages|dist-packages|python\d\.\d+|vendor|.+@v\d.*)$`)
	buildOutput      = regexp.MustCompile(`/(dist|build|out|generated)/.*\.[cm]?js$|/(target|build)/generated`)
	generatedHeader  = regexp.MustCompile(`(?m)^\W*(Code generated .* DO NOT EDIT|@generated)`)
	// handOver matches a line that only passes control to a framework, as a middleware or a main function does. It is on the
	// stack of whatever the framework sends by itself.
	handOver = regexp.MustCompile(`\b(doFilter|proceed|ServeHTTP|get_response|call_next|self\.app|execute_from_command_line|` +
		`start_consuming|serve_forever|ioloop\.start|(app|uvicorn|reactor|SpringApplication)\.run)\(|(^|[^.\w])next\(\)|\bc\.Next\(\)`)
)

// Line is a line of the project's own code.
type Line struct {
	Path   string
	Number int
	Text   string
}

// Project knows which source files are the user's own.
type Project struct {
	pathsByName map[string][]string
	image       *Image // nil unless the stacks come from an image
}

// NewProject lists the files below the folders, without dependencies and the output of builds.
func NewProject(folders ...string) *Project {
	p := &Project{pathsByName: map[string][]string{}}
	for _, folder := range folders {
		if root, err := filepath.Abs(folder); err == nil {
			p.addFolder(withoutLinks(root))
		}
	}
	return p
}

func (p *Project) addFolder(root string) {
	count, records := 0, []string{}
	_ = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch count++; {
		case count > maxFiles:
			return fs.SkipAll
		case err != nil || path == root:
		case d.IsDir() && dependencyFolder.MatchString(d.Name()):
			return fs.SkipDir
		case strings.HasSuffix(path, ".dist-info/RECORD"):
			records = append(records, path)
		case !d.Type().IsRegular() || buildOutput.MatchString(path[len(root):]):
		case !slices.Contains(p.pathsByName[d.Name()], path):
			p.pathsByName[d.Name()] = append(p.pathsByName[d.Name()], path)
		}
		return nil
	})
	for _, record := range records {
		p.removeInstalledFiles(record)
	}
}

// removeInstalledFiles takes the list that pip keeps of a package, because --target gives its folder any name.
func (p *Project) removeInstalledFiles(record string) {
	list, _ := os.ReadFile(record) // without it, a library's line may be shown
	for line := range strings.Lines(string(list)) {
		name, _, _ := strings.Cut(line, ",")
		installed := filepath.Join(record, "../..", name)
		p.pathsByName[filepath.Base(name)] = slices.DeleteFunc(p.pathsByName[filepath.Base(name)], func(path string) bool { return path == installed })
	}
}

func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

// Lines returns the innermost line of a stack that is the project's own, and then its callers. It stops at the first of the
// project's frames that is in doubt.
func (p *Project) Lines(stack []Frame) (lines []Line) {
	for _, f := range stack {
		paths, read := p.pathsOf(f.File), func(path string) string { return readUnchanged(path, f.Compiled) }
		if p.image != nil {
			paths, read = p.sourcesInImage(f.File, stack)
		}
		if len(paths) == 0 {
			continue
		}
		if len(paths) > 1 || len(lines) == maxLines {
			break
		}
		source := read(paths[0])
		if generatedHeader.MatchString(source) {
			continue
		}
		line := Line{paths[0], f.Line, lineOf(source, f.Line)}
		if line.Text == "" || handOver.MatchString(line.Text) {
			break
		}
		if !slices.ContainsFunc(lines, func(inner Line) bool { return line.encloses(inner, source) }) {
			lines = append(lines, line)
		}
	}
	return lines
}

// encloses reports whether the other line is this one, or is indented below it. Such a caller of a closure says nothing new.
func (l Line) encloses(other Line, source string) bool {
	if l.Path != other.Path || l.Number > other.Number {
		return false
	}
	all := strings.Split(source, "\n")
	indent := func(text string) int { return len(text) - len(strings.TrimLeft(text, " \t")) }
	return !slices.ContainsFunc(all[l.Number:min(other.Number, len(all))], func(text string) bool {
		return strings.TrimSpace(text) != "" && indent(text) <= indent(all[l.Number-1])
	})
}

func (p *Project) pathsOf(file string) []string {
	isOther := func(path string) bool { return !strings.HasSuffix(path, "/"+file) }
	if filepath.IsAbs(file) {
		file = withoutLinks(file)
		isOther = func(path string) bool { return path != file }
	}
	return slices.DeleteFunc(slices.Clone(p.pathsByName[filepath.Base(file)]), isOther)
}

// readUnchanged returns "" for a source that was edited after its build, because its lines may have moved.
func readUnchanged(path, compiled string) string {
	info, err := os.Stat(path)
	if err != nil || info.Size() > maxSourceBytes {
		return ""
	}
	if built, err := os.Stat(compiled); err == nil && info.ModTime().After(built.ModTime()) {
		return ""
	}
	source, _ := os.ReadFile(path)
	return string(source)
}

func lineOf(source string, number int) string {
	for line := range strings.Lines(source) {
		if number--; number == 0 && len(line) <= maxLineBytes {
			return strings.TrimSpace(line)
		}
	}
	return ""
}
