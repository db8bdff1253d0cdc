package propose

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// program is something that can be started, and the sources that it consists of.
type program struct {
	lang language
	// entry is the file or the folder that names it: service.py, cmd/relay.
	entry string
	files []*source
	start []string
	dir   string // empty: the folder itself
	build []targets.Command
	where Place  // what shows that it can be started
	how   string // what that is
	// word is the first argument of one that is several programs; empty for all others.
	word  string
	notes []string
}

// mentions tells whether a command that somebody wrote starts the program.
func (p *program) mentions(command []string) bool {
	for _, word := range command {
		word = path.Clean(strings.ReplaceAll(word, `\`, "/"))
		name := strings.TrimSuffix(p.entry, path.Ext(p.entry))
		if word == p.entry || strings.HasSuffix(p.entry, "/"+word) || strings.HasSuffix(word, "/"+p.entry) {
			return true
		}
		if dotted := strings.ReplaceAll(name, "/", "."); word == dotted || strings.HasPrefix(word, dotted+":") {
			return true
		}
		if p.lang == golang && len(p.start) > 0 && path.Base(word) == path.Base(p.start[0]) {
			return true
		}
	}
	return false
}

// below is a path as it is seen from a folder in which it lies.
func below(dir, name string) string { return strings.TrimPrefix(name, dir+"/") }

// inside tells whether a path lies in a folder.
func inside(dir, name string) bool {
	return dir == "" || dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}

// up is the way from a folder to the one that everything lies in.
func up(dir string) string {
	if dir == "." {
		return ""
	}
	return strings.Repeat("../", strings.Count(dir, "/")+1)
}

// fromFolder is a path as a command in a folder names it: so that it is not taken for a name on
// the PATH.
func fromFolder(dir, name string) string { return cmp.Or(up(dir), "./") + name }

func workDir(dir string) string {
	if dir == "." {
		return ""
	}
	return dir
}

// projectOf is the nearest folder above a file that has one of these; the top where none has.
func projectOf(t *tree, file string, names ...string) string {
	dir := path.Dir(file)
	for dir != "." && !slices.ContainsFunc(names, func(name string) bool { return t.names[path.Join(dir, name)] }) {
		dir = path.Dir(dir)
	}
	return dir
}

// importedBy are the files that one of these imports.
func importedBy(files []*source, imports func(*source) []*source) map[*source]bool {
	imported := map[*source]bool{}
	for _, s := range files {
		for _, other := range imports(s) {
			imported[other] = true
		}
	}
	return imported
}

// reached are a file and all that it imports, directly or not.
func reached(from *source, imports func(*source) []*source) []*source {
	list := []*source{from}
	for i := 0; i < len(list) && len(list) < 1000; i++ {
		for _, next := range imports(list[i]) {
			if next != nil && !slices.Contains(list, next) {
				list = append(list, next)
			}
		}
	}
	return list
}

var (
	goMain   = lazily(`(?m)^package main\b`)
	goFunc   = lazily(`(?m)^func main\(\)`)
	goModule = lazily(`(?m)^module\s+(\S+)`)
	goImport = lazily(`(?m)^\s*(?:import\s+)?(?:[\w.]+\s+)?"([\w./~-]+)"`)
)

// goPrograms are the main packages of the modules of a folder. Each is built: go run
// is a parent of the program that a kill would not end.
func goPrograms(t *tree) []*program {
	packages := map[string][]*source{}
	for _, s := range t.of(golang) {
		packages[path.Dir(s.path)] = append(packages[path.Dir(s.path)], s)
	}
	var list []*program
	for _, s := range t.of(golang) {
		main, has := s.whole().first(goFunc())
		if !has || !goMain().MatchString(s.text) {
			continue
		}
		dir := path.Dir(s.path)
		root, module := moduleOf(t, dir)
		if module == "" {
			continue
		}
		imports := func(s *source) []*source {
			files := slices.Clone(packages[path.Dir(s.path)])
			for _, h := range s.all(goImport()) {
				if in, ours := strings.CutPrefix(h.group(1), module); ours {
					files = append(files, packages[path.Join(root, in)]...)
				}
			}
			return files
		}
		name := path.Base(dir)
		if dir == root {
			name = path.Base(module)
		}
		if !simpleWord().MatchString(name) {
			name = "program"
		}
		target := "."
		if dir != root {
			target = "./" + below(root, dir)
		}
		binary := ".outboxtest/bin/" + name
		list = append(list, byWord(program{
			lang: golang, entry: dir, files: reached(s, imports), dir: workDir(root),
			start: []string{fromFolder(root, binary)},
			build: []targets.Command{{Run: []string{"go", "build", "-o", up(root) + binary, target}, Dir: workDir(root)}},
			where: main.where(), how: "func main",
		}, packages[dir])...)
	}
	return list
}

// moduleOf is the module that a folder lies in, and that module's folder; empty: none.
func moduleOf(t *tree, dir string) (root, module string) {
	for ; ; dir = path.Dir(dir) {
		if s := t.file(path.Join(dir, "go.mod")); s != nil {
			return dir, submatch(goModule(), s.raw)
		}
		if dir == "." {
			return "", ""
		}
	}
}

// simpleWord is a word of a command that means the same to every shell.
var simpleWord = lazily(`^[A-Za-z0-9_./:@=,+-]+$`)

// Looked says what was looked at.
func (p *Proposal) Looked() string {
	text := fmt.Sprintf("%d files", len(p.t.files))
	if len(p.t.files) == 1 {
		text = "1 file"
	}
	if len(p.programs) > 0 {
		var names []string
		scripts := map[string][]string{}
		for _, prog := range p.programs {
			name := prog.where.File
			if script, is := strings.CutPrefix(prog.how, "the script "); is {
				scripts[name] = append(scripts[name], script)
			}
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		for i, name := range names {
			if len(scripts[name]) > 0 {
				names[i] += " (" + strings.Join(scripts[name], ", ") + ")"
			}
		}
		if most := 8; len(names) > most {
			names = append(names[:most], "...")
		}
		text += "; programs: " + strings.Join(names, ", ")
	}
	if p.t.partly != "" {
		text += "; " + p.t.partly
	}
	return text
}
