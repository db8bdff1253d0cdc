package hints

import (
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// service is a service of a compose file. Its image has neither a registry nor a tag, and its paths start at the folder.
type service struct {
	compose.Declared
	file   string
	origin Origin
	// wholeImage has the registry and the tag.
	wholeImage string
}

func (s service) mayBeProcess() bool {
	return s.Build.Context != "" && compose.DatabaseOfImage(s.Image) == ""
}

func (r *reader) readComposeFiles() {
	const maxFiles = 40
	// A file such as compose.prod.yml often has only what differs from the main one.
	var mains, variants []string
	for _, file := range r.files(`(^|/)(docker-)?compose[\w.-]*\.ya?ml$`) {
		switch slices.Index(compose.ProjectFiles(r.absolute(path.Dir(file))), r.absolute(file)) {
		case 0:
			mains = append(mains, file)
		case -1:
			variants = append(variants, file)
		}
	}
	for i, file := range slices.Concat(mains, variants)[:min(maxFiles, len(mains)+len(variants))] {
		if err := r.readComposeFile(file); err != nil && i < len(mains) {
			r.Unreadable = append(r.Unreadable, Unreadable{file, compose.Describe(err, r.root)})
		}
	}
	for i, s := range r.services {
		if slices.Contains(variants, s.file) && r.hasWholeProjectBeside(s.file, mains) {
			r.services[i].InactiveProfiles = []string{s.file}
		}
	}
	slices.SortStableFunc(r.services, func(a, b service) int { return min(1, len(a.InactiveProfiles)) - min(1, len(b.InactiveProfiles)) })
}

// hasWholeProjectBeside reports whether a main file has the app and its workers. A variant is then another way to deploy them, and
// like a profile it runs only if somebody asks for it.
func (r *reader) hasWholeProjectBeside(variant string, mains []string) bool {
	return len(lists.Keep(r.services, func(s service) bool {
		isBeside := slices.Contains(mains, s.file) && path.Dir(s.file) == path.Dir(variant)
		return isBeside && s.mayBeProcess() && !r.matches(`(?i)migrat|`+developmentJobName, s.Name)
	})) > 1
}

func (r *reader) readComposeFile(file string) error {
	withExamples, err := compose.Read(r.absolute(file), compose.UseExamples)
	if err != nil {
		return err
	}
	plain, plainErr := compose.Read(r.absolute(file), compose.Refuse)
	for _, name := range withExamples.ServiceNames() {
		s := service{Declared: withExamples.Declared(name), file: file, origin: Origin{File: file, Service: name, IsExample: true}}
		s.wholeImage = s.Image
		if plainErr == nil {
			env, err := plain.Environment(name)
			if s.origin.IsExample = err != nil || lacksValues(env, s.Env); !s.origin.IsExample {
				s.Env = env
			}
		}
		s.Image = r.compiled(`^[^@]*/|[:@].*`).ReplaceAllString(s.Image, "")
		s.Build.Context, s.Build.Dockerfile = r.inFolder(s.Build.Context), r.inFolder(s.Build.Dockerfile)
		for target, source := range s.Mounts {
			s.Mounts[target] = r.inFolder(source)
		}
		for _, envFile := range s.EnvFiles {
			r.notePrivateValues(r.inFolder(envFile))
		}
		r.services, r.NamesByOrigin[s.origin] = append(r.services, r.withBaseImage(s)), slices.Sorted(maps.Keys(s.Env))
	}
	return nil
}

// lacksValues reports whether the examples fill a gap. They do not replace the defaults of a compose file that works without them.
func lacksValues(plain, withExamples map[string]string) bool {
	p := patterns{}
	for name, value := range withExamples {
		if value != plain[name] && p.matches(`^$|://:|:@|@[:/]|:/$`, plain[name]) {
			return true
		}
	}
	return false
}

func (r *reader) settingsOf(s service) (list []Setting) {
	for _, name := range r.NamesByOrigin[s.origin] {
		list = append(list, Setting{Name: name, Value: s.Env[name], Source: r.source(s.file, s.Name+":", name), Origin: s.origin})
	}
	return list
}

func (r *reader) absolute(name string) string { return filepath.Join(r.root, name) }

// inFolder returns "" for no path, and for a URL.
func (r *reader) inFolder(absolute string) string {
	name, _ := filepath.Rel(r.root, absolute)
	return name
}
