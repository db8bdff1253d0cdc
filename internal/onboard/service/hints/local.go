package hints

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// This file turns a command that was written for a container or for a developer into one that a trial can run.

// These patterns match the words of a command, joined by spaces.
const (
	migrationCommand = `(?i)migrat(e|ions?|or)(\b|_)|alembic .*upgrade|\bdb[ :](upgrade|push|deploy|setup|init)|\b(goose|dbmate|flyway|liquibase|aerich)\b|init[-_]?db|create[-_]tables`
	seedCommand      = `(?i)seed|loaddata`
	containerCommand = `\b(docker|podman|kubectl)[ -]`
	needlessCommand  = `^(\S*/)?(echo|printf|set|sleep|wait|trap|exit|true|shift|mkdir|chmod|chown|source|test|\[|\.|:|pg_isready|nc)( |$)`
	// foreignProgram is no part of the service. Some of these would act on the user's own containers, even from a network of their own.
	foreignProgram = `^(docker|podman|nerdctl|kubectl|helm|ssh|sudo|make|nginx|caddy|vite|ng|react-scripts|webpack|nodemon|tail|pytest|tsc)(-compose)?$`
	// wrapperWords come before the real command.
	wrapperWords = `^(\S*/)?(exec|env|--|tini( -\w)*|dumb-init|cross-env|npx( -\S+)*|(gosu|su-exec) \S+|(uv|poetry|pipenv|pdm) run( --(env-file|package|extra) \S+| --\S+)*|(pnpm|yarn|npm) exec|(wait-for|dotenv).*? --|opentelemetry-instrument) `
)

// maxVisits stops a script that calls itself.
const maxVisits = 200

// launch follows a command through its shells, scripts and wrappers.
type launch struct {
	*reader
	// deployedName is set for a service of a compose file, and for a line of the Procfile.
	deployedName string
	// supervisor is [Proposal.Supervisor].
	supervisor   string
	name, source string
	image        *stage // nil if the command is written for this machine
	dir          string
	settings     map[string]Setting
	origins      []Origin
	service      compose.Declared // zero unless a compose file has the process
	steps        []step
	visits       int
}

// step is a command that runs in the folder. It has no words if its program exists only in the image.
type step struct {
	words []string
	// home is the folder of the project that the program belongs to.
	dir, home                           string
	build                               []manifest.Command
	isMigration, isSeed, isInBackground bool
}

func (l *launch) set(settings ...Setting) {
	for _, s := range settings {
		l.settings[s.Name] = s
	}
}

func (l *launch) followScript(text string, args []string) {
	env := map[string]string{}
	if !strings.Contains(text, "${PORT:-") {
		env["PORT"] = portTemplate
	}
	for name, s := range l.settings {
		env[name] = l.completed(s).withoutSecrets(l.patterns)
	}
	for _, words := range callsOf(text, env, args) {
		l.follow(words)
	}
}

func (l *launch) follow(words []string) {
	if l.visits++; len(words) == 0 || l.visits > maxVisits {
		return
	}
	line := strings.Join(words, " ")
	switch wrapper := l.compiled(wrapperWords).FindString(line); {
	case l.matches(`^\w+=`, line):
		name, value, _ := strings.Cut(words[0], "=")
		if own, isSet := l.settings[name]; !isSet || value != l.completed(own).withoutSecrets(l.patterns) { // as after A=${A:-default}
			l.set(Setting{Name: name, Value: value, Source: l.source})
		}
		l.follow(words[1:])
	case wrapper != "":
		l.follow(words[min(len(words), strings.Count(wrapper, " ")):])
	case l.matches(needlessCommand, line):
	case line == "&" && len(l.steps) > 0:
		l.steps[len(l.steps)-1].isInBackground = true
	case line == "&":
	case words[0] == "cd":
		l.changeDir(words[len(words)-1])
	case l.matches(`^(\S*/)?(ba|a|da)?sh$`, words[0]):
		l.followShell(words[1:])
	case path.Ext(words[0]) == ".sh", l.matches(`^#!.*sh\b`, l.text(l.findProgram(words[0]))):
		l.followScript(l.text(l.findProgram(words[0])), words[1:])
	case l.matches(`^(npm|pnpm|yarn|bun)$`, words[0]):
		l.followPackageScript(words)
	default:
		l.addStep(words)
	}
}

func (l *launch) changeDir(name string) {
	if dir := l.find(name, l.isDir); dir != "" {
		l.dir = dir
	}
	if l.image != nil {
		l.image.workDir = joinUnlessAbsolute(l.image.workDir, name)
	}
}

func (l *launch) followShell(args []string) {
	switch {
	case len(args) == 0:
	case len(args) > 1 && l.matches(`^-\w*c\w*$`, args[0]):
		l.followScript(args[1], args[min(3, len(args)):])
	case strings.HasPrefix(args[0], "-"):
		l.followShell(args[1:])
	default:
		l.followScript(l.text(l.findProgram(args[0])), args[1:])
	}
}

// followPackageScript leaves out the package manager, which would add its own start to each of a trial.
func (l *launch) followPackageScript(words []string) {
	args := slices.DeleteFunc(slices.Clone(words[1:]), func(word string) bool { return word == "run" || word == "--" })
	if i := slices.IndexFunc(args, func(word string) bool { return l.matches(`^(--prefix|--cwd|--dir|-C)$`, word) }); i >= 0 && i+1 < len(args) {
		l.changeDir(args[i+1])
		words, args = append(words[:1:1], slices.Concat([]string{"run"}, args[:i], args[i+2:])...), slices.Delete(args, i, i+2)
	}
	if len(args) == 0 {
		return
	}
	switch text := l.scripts(l.dir)[args[0]]; {
	case text == "" && l.installed(l.dir, args[0]) != args[0]:
		l.follow(args)
	case text == "":
		l.addStep(words)
	case l.matches(containerCommand, text):
	case l.matches(migrationCommand+"|"+seedCommand, args[0]) && !strings.HasPrefix(args[0], "start"):
		l.addStep(slices.Concat([]string{strings.NewReplacer("pnpm", "npm", "yarn", "npm").Replace(words[0]), "run", args[0], "--"}[:min(4, 2+len(args))], args[1:]))
	default:
		l.followScript(l.scripts(l.dir)["pre"+args[0]]+"\n"+text+` "$@"`, args[1:])
	}
}

// find returns the path in the folder for a path that the command names, or "".
func (l *launch) find(name string, fits func(string) bool) string {
	var candidates []string
	if l.image != nil {
		candidates = l.image.origins(joinUnlessAbsolute(l.image.workDir, name))
	}
	if !path.IsAbs(name) {
		candidates = append(candidates, path.Join(l.dir, name))
	}
	for _, candidate := range slices.DeleteFunc(candidates, func(c string) bool { return !fs.ValidPath(c) }) {
		matches, _ := fs.Glob(l.folder, candidate) // a bad pattern matches nothing
		if i := slices.IndexFunc(matches, fits); i >= 0 {
			return matches[i]
		}
	}
	return ""
}

func (l *launch) findOnPath(name string, fits func(string) bool) string {
	return cmp.Or(l.find(name, fits), l.find("/usr/local/bin/"+name, fits), l.find("/usr/bin/"+name, fits), l.find("/bin/"+name, fits))
}

func (l *launch) findProgram(name string) string {
	return l.findOnPath(name, func(file string) bool { return !l.isDir(file) })
}

func relative(dir, name string) string {
	rel, _ := filepath.Rel(dir, name) // both are inside the folder
	return filepath.ToSlash(rel)
}

// localPath replaces a path in the image. Any other text stays as it is.
func (l *launch) localPath(text, dir string) string {
	if l.image == nil || !l.matches(`^[\w.-]*/[\w.-][\w./-]*$|^[\w-]+\.\w+$`, text) {
		return text
	}
	if path.Clean(text) == l.image.workDir { // a file that was copied there would match too
		return relative(dir, l.dir)
	}
	if found := cmp.Or(l.find(text, l.exists), l.find(text+".js", l.exists)); found != "" {
		return relative(dir, found)
	}
	return text
}

func (l *launch) addStep(words []string) {
	words = l.withoutReloading(words)
	s, args := l.program(words)
	line := l.compiled(` -\S+`).ReplaceAllString(strings.Join(words, " "), "") // a server may have a flag such as --migrate
	s.isMigration, s.isSeed = l.matches(migrationCommand, line), l.matches(seedCommand, line)
	for i := 0; i < len(args) && len(s.words) > 0; i++ {
		word := l.argument(s.words[len(s.words)-1], args[i], s.dir)
		if s.words = append(s.words, word); l.matches(`\.(jar|[cm]?[jt]s|py)$`, word) {
			s.home = l.projectOf(path.Join(s.dir, word), dependencyFile)
		}
	}
	l.steps = append(l.steps, s)
}

// argument returns the template for a word of a command, without its secret and without the address of the user's server.
func (l *launch) argument(previous, word, dir string) string {
	flag := l.compiled(`^-[\w.-]+=`).FindString(word)
	s := Setting{Name: strings.Trim(flag, "-="), Value: word[len(flag):]}
	if l.matches(`^-[\w-]+$`, previous) && !strings.HasPrefix(word, "-") {
		s.Name = strings.Trim(previous, "-")
	}
	if s = l.completed(s); s.Template != "" && l.matches(`://|@tcp\(|dbname=`, s.Value) {
		return flag + s.Template
	}
	if local := l.localPath(s.Value, dir); local != s.Value || l.exists(path.Join(dir, local)) {
		return flag + manifest.Escape(local)
	}
	return flag + escapeExceptPort(s.withoutSecrets(l.patterns))
}

// program returns a step with the program of a command, and the arguments that are still to add.
func (l *launch) program(words []string) (_ step, args []string) {
	s, base := step{dir: l.dir, home: l.projectOf(l.dir, dependencyFile)}, path.Base(words[0])
	if main, args := l.goPackage(words); main != "" {
		return l.goStep(main), args
	}
	switch file, own := l.findProgram(words[0]), l.installed(l.dir, base); {
	case l.matches(foreignProgram, base):
	case base == "java", l.matches(`spring-boot:run|bootRun`, strings.Join(words, " ")):
		return l.javaStep(s, words)
	case own != base:
		s.words = []string{own}
	case l.matches(`^python[\d.]*$`, base):
		s.words = []string{l.installed(l.dir, "python3")}
	case path.Ext(file) == ".py":
		s.words = []string{l.installed(l.dir, "python3"), relative(l.dir, file)}
	case l.image == nil, base == words[0]:
		s.words = []string{manifest.Escape(words[0])}
	case file != "":
		s.words = []string{"./" + relative(l.dir, file)}
	case l.matches(`venv/bin/|/node$`, words[0]):
		s.words = []string{base}
	}
	return s, words[1:]
}

func (l *launch) javaStep(s step, words []string) (_ step, args []string) {
	jar, options := "", []string{}
	if i := slices.Index(words, "-jar"); i > 0 && i+1 < len(words) {
		jar, args = l.find(words[i+1], l.isRunnableJar), words[i+2:]
		for _, option := range words[1:i] { // the options for memory and for agents fit only the container
			if l.matches(`^-D|^--enable-preview|^--add-\w+=`, option) {
				options = append(options, l.argument("", option, s.dir))
			}
		}
	} else if l.image == nil && words[0] == "java" {
		s.words = []string{"java"}
		return s, words[1:]
	}
	if jar = cmp.Or(jar, l.choose(l.jars(), l.name)); jar != "" {
		s.words, s.home = slices.Concat([]string{"java"}, options, []string{"-jar", relative(s.dir, jar)}), l.projectOf(jar, dependencyFile)
	}
	return s, args
}

// choose returns the path below the working directory that has one of the names, or the only one, or "".
func (l *launch) choose(paths []string, names ...string) string {
	paths = slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return !isInside(p, l.dir) })
	for _, name := range names {
		if i := slices.IndexFunc(paths, func(p string) bool { return slices.Contains(strings.Split(p, "/"), name) }); i >= 0 {
			return paths[i]
		}
	}
	if len(paths) == 1 {
		return paths[0]
	}
	return ""
}

// goPackage returns the main package that a command runs, or "".
func (l *launch) goPackage(words []string) (main string, args []string) {
	isMain := func(dir string) bool { return l.goMainByDir[dir] != "" }
	all := slices.Sorted(maps.Keys(l.goMainByDir))
	switch {
	case len(words) > 2 && words[0] == "go" && words[1] == "run":
		return l.find(packageOf(words[2]), isMain), words[3:]
	case words[0] == "air":
		return l.choose(all, l.name), nil
	case l.image == nil:
		return "", nil
	}
	main = l.findOnPath(words[0], isMain)
	if main == "" && strings.Contains(words[0], "/") && !l.matches(migrationCommand, words[0]) {
		main = l.choose(all, path.Base(words[0]), l.name)
	}
	return main, words[1:]
}

// goStep builds the program once, because go run would link it again at each start.
func (r *reader) goStep(main string) step {
	module := r.projectOf(main, `(^|/)go\.mod$`)
	binary := relative(module, path.Join(".outboxtest/bin", module, path.Base(path.Join("service", main))))
	build := manifest.Command{Run: []string{"go", "build", "-o", binary, strings.TrimSuffix("./"+relative(module, main), "/.")}, Dir: manifestDir(module)}
	return step{words: []string{binary}, dir: module, home: module, build: []manifest.Command{build}}
}

// withoutReloading removes what watches the source, because such a parent hides that its service has crashed.
func (l *launch) withoutReloading(words []string) []string {
	program, line := path.Base(words[0]), strings.Join(words, " ")
	switch last := words[len(words)-1]; {
	case l.matches(`^(\S*/)?nest start`, line):
		app := l.compiled(`^\S+ start ?(\w[\w-]*)?`).FindStringSubmatch(line)
		for _, main := range []string{"dist/apps/" + append(app, "", "")[1] + "/main.js", "dist/main.js", "dist/src/main.js"} {
			if l.exists(path.Join(l.dir, main)) {
				return []string{"node", main}
			}
		}
	case program == "nodemon" && len(words) == 1: // both take the main file of package.json
		return []string{"node", "."}
	case program == "nodemon" && path.Ext(last) == ".js":
		return []string{"node", last}
	case l.matches(`^(nodemon|ts-node-dev|tsnd)$`, program) && l.matches(`^\S+\.ts$`, last):
		return []string{"ts-node", "--transpile-only", last}
	case slices.Contains(words, "runserver") && !slices.Contains(words, "--noreload"):
		return append(slices.Clip(words), "--noreload")
	}
	kept := []string{words[0]}
	for i, word := range words[1:] {
		switch pair := path.Base(words[i]) + " " + word; {
		case pair == "fastapi dev":
			kept = append(kept, "run")
		case pair == "tsx watch", l.matches(`^--(reload|watch$|inspect)`, word), l.matches(`^--reload-[\w-]+$`, words[i]):
		case strings.HasPrefix(word, "--env-file=") && l.find(strings.TrimPrefix(word, "--env-file="), l.exists) == "":
		default:
			kept = append(kept, word)
		}
	}
	return kept
}
