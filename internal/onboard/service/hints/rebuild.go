package hints

import (
	"debug/buildinfo"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// goMain says where a main package of the folder is.
type goMain struct{ dir, moduleDir string }

func (r *reader) findGoImportPaths() {
	r.goMainByImportPath = map[string][]goMain{}
	for dir := range r.goMainByDir {
		module := r.goStep(dir).dir
		if m := r.compiled(`(?m)^module\s+"?([^\s"]+)`).FindStringSubmatch(r.text(path.Join(module, "go.mod"))); m != nil {
			name := path.Join(m[1], relative(module, dir))
			r.goMainByImportPath[name] = append(r.goMainByImportPath[name], goMain{dir, module})
		}
	}
}

const rebuiltDir = ".outboxtest/rebuilt/"

// RebuiltPath returns where the step of [Folder.RebuildOf] puts its copy of a program.
func RebuiltPath(program string) string {
	return rebuiltDir + strings.TrimPrefix(path.Clean(program), rebuiltDir)
}

// RebuildOf returns the step that builds a Go binary of the folder again, because only a program that the harness builds can
// follow the clock. The binary itself names its package and its flags, so nothing is guessed.
func (f Folder) RebuildOf(folder fs.FS, program string) (_ manifest.Command, isFound bool) {
	if !strings.Contains(program, "/") { // it is on the PATH
		return manifest.Command{}, false
	}
	file, err := folder.Open(path.Clean(program))
	if err != nil {
		return manifest.Command{}, false
	}
	defer file.Close()
	if content, ok := file.(io.ReaderAt); ok {
		if info, err := buildinfo.Read(content); err == nil {
			return f.rebuildFrom(info, path.Clean(program))
		}
	}
	return manifest.Command{}, false
}

func (f Folder) rebuildFrom(info *buildinfo.BuildInfo, binary string) (_ manifest.Command, isFound bool) {
	mains := f.goMainByImportPath[info.Path]
	if len(mains) != 1 {
		return manifest.Command{}, false
	}
	main := mains[0]
	c := manifest.Command{Run: []string{"go", "build"}, Dir: manifestDir(main.moduleDir), Env: map[string]string{}}
	for _, s := range info.Settings {
		switch setting := s.Key + "=" + s.Value; {
		// With -trimpath, Go does not record the linker's flags. A secret must not get into the manifest.
		case s.Key == "-trimpath", s.Key == "-ldflags" && (patterns{}).matches(secretName, s.Value):
			return manifest.Command{}, false
		case setting == "-buildmode=exe", setting == "-compiler=gc", s.Key == "-pgo": // Go chooses these by itself
		case strings.HasPrefix(s.Key, "-"):
			c.Run = append(c.Run, setting)
		case setting == "CGO_ENABLED=0", s.Key == "GOEXPERIMENT":
			c.Env[s.Key] = s.Value
		}
	}
	c.Run = append(c.Run, "-o", relative(main.moduleDir, RebuiltPath(binary)), strings.TrimSuffix("./"+relative(main.moduleDir, main.dir), "/."))
	return c, true
}
