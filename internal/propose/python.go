package propose

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	pythonMain   = lazily(`(?m)^if\s+__name__\s*==\s*['"]__main__['"]`)
	pythonServes = lazily(`(?m)^[^\n#]*\bserve_forever\(|^[ \t]*[\w.]*\b(?:run_app|uvicorn\.run|\w*app\.run|asyncio\.run)\(`)
	pythonCall   = lazily(`(?m)^(?:[a-z_][\w.]*\(|while |for |with )`)
	pythonImport = lazily(`(?m)^[ \t]*(?:from\s+(\.*[\w.]*)\s+import\s+([^\n#]+)|import\s+([\w., ]+))`)
	fastAPI      = lazily(`(?m)^(\w+)\s*(?::[^=\n]*)?=\s*(?:\w+\.)?(?:FastAPI|Starlette|Litestar|Quart)\(`)
	flask        = lazily(`(?m)^(\w+)\s*=\s*(?:\w+\.)?(?:Flask|Sanic|Bottle)\(`)
	flaskMade    = lazily(`(?m)^def\s+(?:create_app|make_app)\(`)
	runsItself   = lazily(`(?m)\b(?:uvicorn\.run|hypercorn\.\w+|\w+\.run|run_app|serve)\(`)
	djangoTask   = lazily(`(?m)^class\s+Command\s*\(\s*(?:\w+\.)?BaseCommand`)
)

// interpreter is the one of the folder's own environment, if it has one.
func interpreter(t *tree, dir string) string {
	for _, name := range []string{".venv/bin/python", "venv/bin/python"} {
		if t.exists(path.Join(dir, name)) {
			return "./" + name
		}
		if t.exists(name) {
			return fromFolder(dir, name)
		}
	}
	return "python3"
}

// pythonImports are the files of the folder that a file imports.
func pythonImports(t *tree, s *source) []*source {
	var list []*source
	root := projectOf(t, s.path, "pyproject.toml", "requirements.txt", "manage.py")
	bases := []string{path.Dir(s.path), ".", "src", root, path.Join(root, "src")}
	look := func(from, module string) {
		in := bases
		if dots := len(module) - len(strings.TrimLeft(module, ".")); dots > 0 {
			base := path.Dir(s.path)
			for range dots - 1 {
				base = path.Dir(base)
			}
			in, module = []string{base}, module[dots:]
		}
		name := strings.ReplaceAll(strings.Trim(module+"."+from, "."), ".", "/")
		for _, base := range in {
			for _, file := range []string{name + ".py", name + "/__init__.py"} {
				if found := t.file(path.Join(base, file)); found != nil && found != s {
					list = append(list, found)
					return
				}
			}
		}
	}
	for _, h := range s.all(pythonImport()) {
		if h.group(3) != "" {
			for _, module := range strings.Split(h.group(3), ",") {
				if words := strings.Fields(module); len(words) > 0 {
					look("", words[0])
				}
			}
			continue
		}
		look("", h.group(1))
		for _, name := range strings.Split(strings.Trim(h.group(2), "() "), ",") {
			if words := strings.Fields(name); len(words) > 0 {
				look(words[0], h.group(1))
			}
		}
	}
	return list
}

func pythonPrograms(t *tree) []*program {
	sources := t.of(python)
	imports := func(s *source) []*source { return pythonImports(t, s) }
	imported := importedBy(sources, imports)
	var list []*program
	for _, s := range sources {
		dir := projectOf(t, s.path, "manage.py", "pyproject.toml", "requirements.txt", "setup.py", "Pipfile")
		p := &program{lang: python, entry: s.path, dir: workDir(dir), files: reached(s, imports)}
		python := interpreter(t, dir)
		file := below(dir, s.path)
		module := strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", ".")
		p.start = []string{python, file} // unless a framework has another way
		if strings.Contains(s.text, "\nfrom .") || strings.HasPrefix(s.text, "from .") {
			p.start = []string{python, "-m", strings.TrimSuffix(module, ".__main__")}
		}
		at := func(pattern *regexp.Regexp, how string) {
			p.where, p.how = s.place(pattern.FindStringIndex(s.text)[0]), how
		}
		switch {
		case path.Base(s.path) == "manage.py":
			p.start = []string{python, file, "runserver", "--noreload", "127.0.0.1:{{.Port}}"}
			p.where, p.how = s.place(0), "Django"
			p.files = djangoFiles(t, dir)
		case strings.Contains(s.path, "management/commands/") && djangoTask().MatchString(s.text):
			p.start = []string{python, "manage.py", strings.TrimSuffix(path.Base(s.path), ".py")}
			at(djangoTask(), "a command of manage.py")
			for _, other := range djangoFiles(t, dir) {
				if strings.Contains(other.path, "settings") && !slices.Contains(p.files, other) {
					p.files = append(p.files, other)
				}
			}
		case fastAPI().MatchString(s.text) && !(runsItself().MatchString(s.text) && pythonMain().MatchString(s.text)):
			name := fastAPI().FindStringSubmatch(s.text)[1]
			at(fastAPI(), "an ASGI app, which uvicorn serves")
			p.start = []string{python, "-m", "uvicorn", module + ":" + name, "--host", "127.0.0.1", "--port", "{{.Port}}"}
			if in, ok := strings.CutPrefix(module, "src."); ok {
				p.start = slices.Insert(p.start, 3, "--app-dir", "src")
				p.start[5] = in + ":" + name
			}
		case (flask().MatchString(s.text) || flaskMade().MatchString(s.text)) && !runsItself().MatchString(s.text):
			p.start = []string{python, "-m", "flask", "--app", strings.TrimSuffix(module, ".__init__"), "run", "--host", "127.0.0.1", "--port", "{{.Port}}"}
			if flask().MatchString(s.text) {
				at(flask(), "a Flask app")
			} else {
				at(flaskMade(), "a Flask app")
			}
		case pythonMain().MatchString(s.text):
			at(pythonMain(), "a main program")
		case !imported[s] && pythonServes().MatchString(s.text):
			at(pythonServes(), "a main program")
		case !imported[s] && pythonCall().MatchString(s.text) && path.Base(s.path) != "setup.py" && !containsAny(s.path, "migrations/", "alembic/"):
			at(pythonCall(), "a main program")
		default:
			continue
		}
		if simpleStart(p.start) {
			list = append(list, p)
		}
	}
	return list
}

// djangoFiles are all files of a Django project: what it reaches is told by settings.
func djangoFiles(t *tree, dir string) []*source {
	return slices.DeleteFunc(t.of(python), func(s *source) bool {
		return !inside(dir, s.path) || containsAny(s.path, "migrations/", "management/")
	})
}

// simpleStart tells whether a command has only words that a manifest and a comment
// can hold as they are.
func simpleStart(words []string) bool {
	for _, w := range words {
		if !simpleWord().MatchString(strings.ReplaceAll(w, "{{.Port}}", "1")) {
			return false
		}
	}
	return len(words) > 0
}
