package scenario

import (
	"os"
	"path/filepath"
	"strings"
)

// isManifestPath reports whether a target is the path of a manifest, and not the name of a built-in target.
func isManifestPath(target string) bool { return strings.ContainsAny(target, "./\\") }

// findManifest resolves the relative path by which a scenario in dir names its manifest. The scenario may have been copied
// to another folder of its project, so the search goes on in the folders above.
func findManifest(dir, target string) string {
	asWritten := filepath.Join(dir, target)
	absolute, err := filepath.Abs(dir)
	if err != nil || isFile(asWritten) {
		return asWritten
	}
	for range strings.Count(absolute, string(filepath.Separator)) + 1 {
		if path := filepath.Join(dir, withoutParents(target)); isFile(path) {
			return path
		}
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			break // a manifest further up belongs to another project
		}
		dir = filepath.Join(dir, "..")
	}
	return asWritten
}

// manifestPathFrom returns the path by which a scenario in dir names a manifest. Both arguments are absolute. It leaves out the
// leading "../" if it can, because in a copy of the scenario these could lead to another manifest.
func manifestPathFrom(dir, manifest string) string {
	relative, err := filepath.Rel(dir, manifest)
	if err != nil {
		return manifest
	}
	if short := withoutParents(relative); isManifestPath(short) && findManifest(dir, short) == manifest {
		return short
	}
	return relative
}

func withoutParents(path string) string {
	for found := true; found; {
		path, found = strings.CutPrefix(path, "../")
	}
	return path
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}
