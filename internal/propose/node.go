package propose

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/targets"
)

// packageJSON is what matters of a package.json.
type packageJSON struct {
	Main                                   string
	Scripts, Dependencies, DevDependencies map[string]string
}

// readPackage takes what can be read: a key of another type is as good as none.
func readPackage(text string) packageJSON {
	keys := decoded[map[string]json.RawMessage]([]byte(text))
	return packageJSON{
		Main:            decoded[string](keys["main"]),
		Scripts:         decoded[map[string]string](keys["scripts"]),
		Dependencies:    decoded[map[string]string](keys["dependencies"]),
		DevDependencies: decoded[map[string]string](keys["devDependencies"]),
	}
}

// decoded is what a text of JSON holds; the zero value where that is no T.
func decoded[T any](text []byte) T {
	var value, none T
	if json.Unmarshal(text, &value) != nil {
		return none
	}
	return value
}

var (
	nodeImport = lazily(`(?:require\(|from\s+|import\s+|import\()\s*['"](\.[^'"\n]*)['"]`)
	nodeListen = lazily(`(?m)\.listen\(`)
	// nodeScript is a script that starts a file: node x.js, tsx src/x.ts.
	nodeScript = lazily(`(?:^|\s|&&\s*)(node|nodemon|ts-node|ts-node-dev|tsx|bun)((?:\s+-\S+)*)\s+(?:watch\s+)?(\.?/?[\w@./-]+)(?:\s|$)`)
	nodeTop    = lazily(`(?m)^(?:\w[\w.]*\([^\n]*\)(?:\.catch\([^\n]*)?;?\s*$|while\s*\(|setInterval\(|\(async)`)
)

func nodeFile(t *tree, name string) *source {
	name = path.Clean(name)
	stem := strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(name, ".js"), ".mjs"), ".cjs")
	for _, try := range []string{name, name + ".js", name + ".ts", name + ".mjs", name + ".cjs", stem + ".ts", stem + ".mts", name + "/index.js", name + "/index.ts"} {
		if s := t.file(try); s != nil && s.lang == node {
			return s
		}
	}
	return nil
}

func nodePrograms(t *tree) []*program {
	imports := func(s *source) []*source {
		var list []*source
		for _, h := range s.all(nodeImport()) {
			list = append(list, nodeFile(t, path.Join(path.Dir(s.path), h.group(1))))
		}
		return list
	}
	imported := importedBy(t.of(node), imports)
	var list []*program
	seen := map[*source]bool{}
	add := func(dir string, s *source, where Place, how string, start []string, build []targets.Command) {
		if s == nil || seen[s] || !simpleStart(start) {
			return
		}
		seen[s] = true
		if t.names[path.Join(dir, "package-lock.json")] && !t.exists(path.Join(dir, "node_modules")) {
			build = append([]targets.Command{{Run: []string{"npm", "ci"}, Dir: workDir(dir)}}, build...)
		}
		list = append(list, &program{lang: node, entry: s.path, dir: workDir(dir), files: reached(s, imports), start: start, build: build, where: where, how: how})
	}
	for _, manifest := range t.called("package.json") {
		dir, p := path.Dir(manifest.path), readPackage(manifest.raw)
		names := sortedKeys(p.Scripts)
		// The scripts that start a service in production come first.
		slices.SortStableFunc(names, func(a, b string) int { return scriptRank(a) - scriptRank(b) })
		for _, name := range names {
			m := nodeScript().FindStringSubmatch(p.Scripts[name])
			if m == nil {
				continue
			}
			file := path.Clean(m[3])
			s, build := nodeFile(t, path.Join(dir, file)), []targets.Command(nil)
			start := append([]string{"node"}, append(nodeFlags(m[2]), file)...)
			if s == nil {
				// What is built lies in a folder that is not looked into.
				s = sourceOfBuilt(t, dir, file)
				if p.Scripts["build"] != "" {
					build = []targets.Command{{Run: []string{"npm", "run", "build"}, Dir: workDir(dir)}}
				}
			} else if strings.HasSuffix(s.path, "ts") {
				start = typeScript(below(dir, s.path), p)
			}
			add(dir, s, manifest.placeOf(`"`+name+`"`), "the script "+name, start, build)
		}
		if p.Main != "" && readable(p.Main) {
			if s := nodeFile(t, path.Join(dir, p.Main)); s != nil && (nodeListen().MatchString(s.text) || nodeTop().MatchString(s.text)) {
				add(dir, s, manifest.placeOf(`"main"`), `"main"`, []string{"node", below(dir, s.path)}, nil)
			}
		}
	}
	for _, s := range t.of(node) {
		dir := projectOf(t, s.path, "package.json")
		at := nodeListen().FindStringIndex(s.text)
		if at == nil && !imported[s] {
			at = nodeTop().FindStringIndex(s.text)
		}
		if at == nil || strings.Contains(path.Base(s.path), ".config.") || strings.Contains(s.path, "migrations/") {
			continue
		}
		start := []string{"node", below(dir, s.path)}
		if strings.HasSuffix(s.path, "ts") {
			start = typeScript(below(dir, s.path), packageOf(t, dir))
		}
		add(dir, s, s.place(at[0]), "a main program", start, nil)
	}
	return list
}

func packageOf(t *tree, dir string) packageJSON {
	if s := t.file(path.Join(dir, "package.json")); s != nil {
		return readPackage(s.raw)
	}
	return packageJSON{}
}

func scriptRank(name string) int {
	switch {
	case name == "start:prod", name == "serve:prod":
		return 0
	case name == "start":
		return 1
	case containsAny(name, "dev", "test", "watch", "debug"):
		return 3
	}
	return 2
}

// nodeFlags keeps the flags that the program needs to run at all.
func nodeFlags(text string) []string {
	var list []string
	for _, word := range strings.Fields(text) {
		if strings.HasPrefix(word, "--experimental") || strings.HasPrefix(word, "--import") || strings.HasPrefix(word, "--loader") || strings.HasPrefix(word, "--enable") {
			list = append(list, word)
		}
	}
	return list
}

// typeScript starts a file in the process that the harness knows, and not in a child
// of a wrapper.
func typeScript(file string, p packageJSON) []string {
	has := func(name string) bool { return cmp.Or(p.DevDependencies[name], p.Dependencies[name]) != "" }
	switch {
	case has("tsx"):
		return []string{"node", "--import", "tsx", file}
	case has("ts-node"):
		return []string{"node", "-r", "ts-node/register", file}
	}
	return []string{"node", file}
}

// sourceOfBuilt finds what dist/main.js was made of.
func sourceOfBuilt(t *tree, dir, built string) *source {
	_, rest, ok := strings.Cut(built, "/")
	if !ok {
		return nil
	}
	return cmp.Or(nodeFile(t, path.Join(dir, "src", rest)), nodeFile(t, path.Join(dir, rest)))
}
