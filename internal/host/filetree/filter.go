package filetree

import (
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Filter says which entries a walk leaves as they are.
type Filter func(Item) bool

// Item is an entry that a walk has met.
type Item struct {
	info   fs.FileInfo
	parent *folder
}

// IsSocketOrPipe finds what only a running program can make. No snapshot has it.
func IsSocketOrPipe(i Item) bool { return isSpecial(i.info) }

// IsOfProcess finds what belongs to one start of a program: its sockets, its pipes, its log and the file with its id.
func IsOfProcess(i Item) bool {
	if !i.info.Mode().IsRegular() {
		return IsSocketOrPipe(i)
	}
	isInLogs := slices.Contains([]string{"log", "logs"}, path.Base(i.parent.path))
	return isInLogs && strings.Contains(i.info.Name(), ".log") || path.Ext(i.info.Name()) == ".pid"
}

// IsCache finds the folders in which tools keep what they derive from the sources. They may be large, and slow to make.
func IsCache(i Item) bool {
	name, parentName := i.info.Name(), path.Base(i.parent.path)
	if !i.info.IsDir() {
		return false
	}
	switch name {
	case "__pycache__", "node_modules", ".cache", ".gradle", ".m2", ".next", ".npm", ".nuxt", ".nx", ".parcel-cache", ".svelte-kit", ".turbo", ".vite":
		return true
	}
	if slices.Contains([]string{"tmp/cache", "var/cache", "bootstrap/cache", "vendor/bundle"}, parentName+"/"+name) {
		return true
	}
	return slices.ContainsFunc(append(buildFilesBeside(name), name+"/CACHEDIR.TAG", name+"/pyvenv.cfg"), i.parent.has)
}

// buildFilesBeside returns the patterns of the files beside which a folder with a common name is a tool's.
func buildFilesBeside(name string) []string {
	switch name {
	case "target":
		return []string{"pom.xml", "build.sbt"}
	case "build":
		return []string{"build.gradle", "build.gradle.kts"}
	case "_build", "deps":
		return []string{"mix.exs"}
	case "bin", "obj":
		return []string{"*.csproj", "*.fsproj"}
	case "vendor":
		return []string{"composer.json"}
	}
	return nil
}

func (f *folder) has(pattern string) bool {
	if !strings.HasPrefix(pattern, "*") {
		_, err := f.visible.Lstat(pattern)
		return err == nil
	}
	matches, _ := fs.Glob(f.visible.FS(), pattern) // the patterns are valid
	return len(matches) > 0
}
