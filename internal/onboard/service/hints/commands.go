package hints

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

func (r *reader) scripts(dir string) map[string]string {
	var file struct{ Scripts map[string]string }
	_ = json.Unmarshal([]byte(r.text(path.Join(dir, "package.json"))), &file) // a broken file has no scripts
	return file.Scripts
}

// installed returns the path from dir to the folder's own copy of a program if it has one, and otherwise the program's name.
func (r *reader) installed(dir, program string) string {
	for at := dir; ; at = path.Dir(at) {
		for _, bin := range []string{".venv/bin", "venv/bin", "node_modules/.bin"} {
			if file := path.Join(at, bin, program); r.exists(file) {
				return relative(dir, file)
			}
		}
		if at == path.Dir(at) {
			return program
		}
	}
}

// projectOf returns the innermost folder around a path that has a file which matches the pattern, or else the top.
func (r *reader) projectOf(name, pattern string) string {
	for _, file := range slices.Backward(r.projectFiles) {
		if isInside(name, path.Dir(file)) && r.matches(pattern, file) {
			return path.Dir(file)
		}
	}
	return "."
}

func isInside(name, dir string) bool {
	return manifestDir(dir) == "" || strings.HasPrefix(name+"/", dir+"/")
}

// manifestDir returns "" for the top, which a manifest does not name.
func manifestDir(dir string) string {
	if dir == "." {
		return ""
	}
	return dir
}

func (r *reader) isRunnableJar(file string) bool {
	return path.Ext(file) == ".jar" && !r.matches(`[^\w./+-]|-(plain|sources|javadoc|tests)\.jar$|/original-`, file)
}

func (r *reader) jarsOf(buildFile string) []string {
	jars, _ := fs.Glob(r.folder, path.Join(path.Dir(buildFile), map[bool]string{true: "target", false: "build/libs"}[path.Ext(buildFile) == ".xml"], "*.jar"))
	return slices.DeleteFunc(jars, func(jar string) bool { return !r.isRunnableJar(jar) })
}

// javaBuildFiles leaves out the libraries among several modules. Only an application has settings.
func (r *reader) javaBuildFiles() []string {
	all := r.files(`(^|/)(pom\.xml|build\.gradle(\.kts)?)$`)
	applications := slices.DeleteFunc(slices.Clone(all), func(file string) bool {
		settings, _ := fs.Glob(r.folder, path.Join(path.Dir(file), "src/main/resources/application.*"))
		return len(settings) == 0
	})
	if len(applications) > 0 {
		return applications
	}
	return all
}

func (r *reader) jars() (jars []string) {
	for _, file := range r.javaBuildFiles() {
		jars = append(jars, r.jarsOf(file)...)
	}
	return jars
}

// launchIn begins with the variables of .env, or else with those that a developer has after copying its example.
func (r *reader) launchIn(dir, name, source string) *launch {
	const maxLaunches = 200
	l := &launch{reader: r, name: name, source: source, dir: dir, settings: map[string]Setting{}}
	if r.launchCount++; r.launchCount > maxLaunches {
		l.visits = maxVisits
		return l
	}
	for _, at := range slices.Compact([]string{".", dir}) {
		if !l.loadDotenv(at) {
			l.loadExample(at)
		}
	}
	return l
}

func (r *reader) findDotenv() {
	l := &launch{reader: r, dir: ".", settings: map[string]Setting{}}
	l.loadDotenv(".")
	r.Dotenv = Proposal{Settings: l.localSettings("."), Origins: l.origins}
	clear(l.settings)
	l.loadExample(".")
	r.Example = l.localSettings(".")
}

// findCommands reads first the files that deploy a process, because they also have its arguments and its variables.
func (r *reader) findCommands() {
	r.projectFiles, r.goMainByDir = r.files(dependencyFile), map[string]string{}
	for _, file := range r.files(`(^|/)main\.go$|(^|(^|/)cmd/([^/]+/)?)[^/]+\.go$`) {
		hasModule := r.exists(path.Join(r.projectOf(file, `(^|/)go\.mod$`), "go.mod"))
		if hasModule && !strings.HasSuffix(file, "_test.go") && r.matches(`(?ms)^package main\b.*^func main\(`, r.text(file)) {
			r.goMainByDir[path.Dir(file)] = file
		}
	}
	r.findDotenv()
	for _, s := range r.services {
		r.proposeService(s)
	}
	for _, m := range r.compiled(`(?m)^([\w-]+):[ \t]*(\S.*)`).FindAllStringSubmatch(r.text("Procfile"), 20) {
		l, words := r.launchIn(".", m[1], r.source("Procfile", m[0])), []string{"sh", "-c", m[2]}
		if strings.Contains(strings.NewReplacer("$PORT", "", "${PORT", "").Replace(m[2]), "$") { // only a trial has the values of its variables
			l.steps, words = []step{{words: []string{"sh", "-c", manifest.Escape(m[2])}, dir: ".", home: ".", isMigration: m[1] == "release"}}, nil
		}
		l.deployedName = m[1]
		l.propose(words, true)
		l.noteIfUnfollowed()
	}
	r.proposeDockerfiles()
	r.proposePackageScripts()
	for _, m := range r.compiled(`(?m)^((?:run|start|serve|dev|api|relay|worker|outbox|publisher|consumer)[\w-]*|migrate(?:-up)?):.*\n\t@?([^$\n]+)(?:\n$|\n\b|\z)`).FindAllStringSubmatch(r.text("Makefile"), 20) {
		r.launchIn(".", m[1], r.source("Makefile", m[0])).propose([]string{"sh", "-c", m[2]}, false)
	}
	r.proposeCompiledPrograms()
	r.proposePythonPrograms()
	r.proposeSupervised()
	r.rankStarts()
}

func (r *reader) proposeService(s service) {
	if l := r.launchService(s); l != nil {
		l.proposeImage()
		l.noteIfUnfollowed()
	}
}

// buildOf returns a build whose context is no valid path if the service's code is not in the folder.
func (r *reader) buildOf(s service) compose.Build {
	build := s.Build
	// Several services may run an image that only one of them builds.
	if i := slices.IndexFunc(r.services, func(other service) bool { return other.IsBuilt && other.Image == s.Image }); !s.IsBuilt && s.Image != "" && i >= 0 {
		build = r.services[i].Build
	} else if !s.IsBuilt && r.matches(`^(python|node|golang)$`, s.Image) {
		build.Context = path.Dir(s.file)
	}
	return build
}

func (r *reader) sourceOf(s service) string {
	return r.source(s.file, "services:", "\n  "+s.Name+":", " "+s.Name+":")
}

// launchService returns nil if the service's code is not in the folder.
func (r *reader) launchService(s service) *launch {
	build := r.buildOf(s)
	if !fs.ValidPath(build.Context) || compose.DatabaseOfImage(s.Image) != "" {
		return nil
	}
	image := r.readDockerfile(build.Dockerfile, build.Context, build.Target, build.Args)
	if s.Entrypoint != nil {
		image.entrypoint, image.command = s.Entrypoint, nil
	}
	if s.Command != nil {
		image.command = s.Command
	}
	if len(s.Ports) > 0 {
		image.ports = s.Ports
	}
	image.workDir = cmp.Or(s.WorkingDir, image.workDir)
	for _, target := range slices.Sorted(maps.Keys(s.Mounts)) {
		image.copies = append(image.copies, copied{source: s.Mounts[target], target: target})
	}
	l := r.launchIn(build.Context, s.Name, r.sourceOf(s))
	if len(s.Env)+len(s.EnvFiles)+len(l.origins) > 0 { // compose does not hand .env to a service
		clear(l.settings)
	}
	l.enter(image, build.Dockerfile)
	l.set(r.settingsOf(s)...)
	l.deployedName, l.service, l.origins = s.Name, s.Declared, []Origin{s.origin}
	return l
}

func (l *launch) enter(image *stage, dockerfile string) {
	l.image = image
	l.changeDir(image.workDir)
	for name, value := range image.env {
		if _, isSet := l.settings[name]; !isSet {
			l.set(Setting{Name: name, Value: value, Source: l.reader.source(dockerfile, "ENV", name)})
		}
	}
}

// proposeImage takes the command alone if the entrypoint is a script that cannot be followed to a server.
func (l *launch) proposeImage() {
	words := slices.Concat(l.image.entrypoint, l.image.command)
	if len(l.image.entrypoint) == 0 && len(words) > 0 && l.matches(`\.[cm]?js$`, words[0]) { // the images of Node add their program
		words = append([]string{"node"}, words...)
	}
	if l.propose(words, true); len(l.steps) == 0 {
		l.propose(l.image.command, true)
	}
}

func (r *reader) proposeDockerfiles() {
	for _, file := range r.files(`(^|/)(Dockerfile(\.[\w-]+)?|[\w-]+\.Dockerfile)$`) {
		if slices.ContainsFunc(r.services, func(s service) bool { return s.Build.Dockerfile == file }) {
			continue
		}
		context := r.projectOf(file, dependencyFile)
		l := r.launchIn(context, path.Base(strings.Trim(strings.Replace(file, "Dockerfile", "", 1), "./")), r.source(file, "\nCMD", "CMD"))
		l.enter(r.readDockerfile(file, context, "", nil), file)
		l.proposeImage()
	}
}

func (r *reader) proposePackageScripts() {
	for _, file := range r.files(`^([^/]+/){0,2}package\.json$`) {
		dir := path.Dir(file)
		names := slices.Sorted(maps.Keys(r.scripts(dir)))
		for _, pattern := range []string{`^(start|serve($|r$|[:-])|relay|worker|outbox|publisher|consumer)`, `:start(:prod)?$`, `^dev($|:)`} {
			for _, name := range names {
				if r.matches(pattern, name) {
					r.launchIn(dir, path.Join(dir, name), r.source(file, `"scripts"`, `"`+name+`"`)).propose([]string{"npm", "run", name}, false)
				}
			}
		}
	}
}

func (r *reader) proposeCompiledPrograms() {
	for _, file := range r.javaBuildFiles() {
		for _, jar := range r.jarsOf(file) {
			r.launchIn(".", path.Dir(file), file+":1").propose([]string{"java", "-jar", jar}, false)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(r.goMainByDir)) {
		module := r.goStep(dir).dir
		r.launchIn(module, dir, r.source(r.goMainByDir[dir], "func main(")).propose([]string{"go", "run", "./" + relative(module, dir)}, false)
	}
	for _, m := range r.compiled(`(?m)^\[(?:package|\[bin\])\][^\[]*?^name *= *"([\w-]+)"`).FindAllStringSubmatch(r.text("Cargo.toml"), 20) {
		if r.exists("src/main.rs") || strings.HasPrefix(m[0], "[[") {
			r.launchIn(".", m[1], r.source("Cargo.toml", m[0])).propose([]string{"cargo", "run", "--release", "--bin", m[1]}, false)
		}
	}
}

func (r *reader) proposePythonPrograms() {
	section := r.compiled(`(?m)^\[(?:project|tool\.poetry)\.scripts\][^\[]*`).FindString(r.text("pyproject.toml"))
	for _, m := range r.compiled(`(?m)^"?([\w-]+)"? *=`).FindAllStringSubmatch(section, 20) {
		r.launchIn(".", m[1], r.source("pyproject.toml", ".scripts]", m[0])).propose([]string{m[1]}, false)
	}
	for _, file := range r.files(`^([^/]+/){0,2}manage\.py$`) {
		dir := path.Dir(file)
		r.launchIn(dir, "", file+":1").propose([]string{"python3", "manage.py", "runserver", "--noreload", "127.0.0.1:" + portTemplate}, false)
		for _, command := range r.files(`/management/commands/\w*(relay|publish|dispatch|(process|run)_outbox|outbox_worker)\w*\.py$`) {
			if isInside(command, dir) {
				r.launchIn(dir, "relay", command+":1").propose([]string{"python3", "manage.py", strings.TrimSuffix(path.Base(command), ".py")}, false)
			}
		}
	}
	for _, file := range r.files(`(^|/)(main|app|api|\w*(relay|publisher|dispatcher|worker))\.py$`) {
		dir := r.projectOf(file, dependencyFile)
		module := strings.ReplaceAll(strings.TrimSuffix(relative(dir, file), ".py"), "/", ".")
		if m := r.compiled(`(?m)^(\w+)(?:: \w+)? = (?:FastAPI|create_app)\(`).FindStringSubmatch(r.text(file)); m != nil && strings.Contains(r.text(file), "FastAPI") {
			r.launchIn(dir, dir, r.source(file, m[0])).propose([]string{"uvicorn", module + ":" + m[1], "--port", portTemplate}, false)
		} else if strings.Contains(r.text(file), "__main__") {
			r.launchIn(dir, module, r.source(file, "__main__")).propose([]string{"python3", "-m", module}, false)
		}
	}
}
