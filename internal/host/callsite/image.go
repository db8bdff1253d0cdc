package callsite

import (
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	// interpretedFile matches a source that its runtime has read, so that the image must have it.
	interpretedFile = lazyregexp.New(`\.(py|[cm]?js)$`)
	goRuntimeFile   = lazyregexp.New(`^(/.*/src/)(runtime|syscall|internal/poll)/[^/]+$`)
)

// Image says where the files of a process come from that runs in a container image.
type Image struct {
	// Folder has the image's files. Mounts is a map from a path in the image to the path of this machine that hides it.
	Folder string
	Mounts map[string]string
	// SourcesAsOf is a time at which the project's sources were those from which the image was built.
	SourcesAsOf time.Time
}

// In returns the project for the stacks of a process in an image. A nil image is this machine.
func (p *Project) In(image *Image) *Project { return &Project{p.pathsByName, image} }

// sourcesInImage returns the project's files that a file of the image may be, and a function that returns the text of one,
// or "" if the image has another version.
func (p *Project) sourcesInImage(file string, stack []Frame) (paths []string, read func(path string) string) {
	if isDependency(file, stack) {
		return nil, nil
	}
	paths = p.pathsByName[path.Base(file)]
	readCurrent := func(path string) string { return readUnchanged(path, "") }
	if text, isFound := p.image.read(file); isFound {
		if copies := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return readCurrent(path) != text }); len(copies) > 0 {
			return withLongestCommonEnd(copies, file), readCurrent
		}
		return paths, func(string) string { return "" }
	}
	if interpretedFile.MatchString(file) {
		return nil, nil
	}
	if !path.IsAbs(file) {
		paths = p.pathsOf(file)
	}
	return withLongestCommonEnd(paths, file), func(path string) string {
		if info, err := os.Stat(path); err != nil || info.ModTime().After(p.image.SourcesAsOf) {
			return ""
		}
		return readCurrent(path)
	}
}

// isDependency knows Go's standard library by the frames of its runtime, because its files have names such as server.go.
func isDependency(file string, stack []Frame) bool {
	isBesideRuntime := func(f Frame) bool {
		match := goRuntimeFile.FindStringSubmatch(f.File)
		return match != nil && strings.HasPrefix(file, match[1])
	}
	return slices.ContainsFunc(strings.Split(path.Dir(file), "/"), func(name string) bool { return name != "." && dependencyFolder.MatchString(name) }) ||
		slices.ContainsFunc(stack, isBesideRuntime)
}

// read returns a file as the process has seen it.
func (i *Image) read(file string) (text string, isFound bool) {
	if !path.IsAbs(file) {
		return "", false
	}
	for dir := file; dir != "/"; dir = path.Dir(dir) {
		if source, isMounted := i.Mounts[dir]; isMounted {
			if content, err := os.ReadFile(source + file[len(dir):]); err == nil {
				return string(content), true
			}
		}
	}
	root, err := os.OpenRoot(i.Folder)
	if err != nil {
		return "", false
	}
	defer func() { _ = root.Close() }()
	content, err := root.ReadFile(file[1:])
	return string(content), err == nil
}

// withLongestCommonEnd returns the paths that share the most trailing names with a file.
func withLongestCommonEnd(paths []string, file string) (best []string) {
	longest := 0
	for _, candidate := range paths {
		count := 0
		for a, b := candidate, file; a != path.Dir(a) && path.Base(a) == path.Base(b); a, b = path.Dir(a), path.Dir(b) {
			count++
		}
		if count > longest {
			best, longest = nil, count
		}
		if count == longest {
			best = append(best, candidate)
		}
	}
	return best
}
