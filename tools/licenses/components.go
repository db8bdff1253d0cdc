package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
)

// component is a module, or Go itself.
type component struct {
	root string
	// folders holds those of the linked packages and all their parents, relative to the root.
	folders map[string]bool
}

// listedPackage is a part of what "go list -json" prints.
type listedPackage struct {
	Dir    string
	Module *struct { // nil in the standard library
		Path, Version, Dir string
		Main               bool
	}
}

// linkedComponents returns what a build has linked beside its own module, by NAME@VERSION.
func linkedComponents(build *debug.BuildInfo) (map[string]component, error) {
	packages, err := listPackages(build)
	if err != nil {
		return nil, err
	}
	// The field Root of "go list" will not do: for a package that Go has vendored, it may name the module cache.
	goRoot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("find GOROOT: %w", err)
	}
	components := map[string]component{}
	for _, p := range packages {
		name, root := "Go@"+build.GoVersion, string(bytes.TrimSpace(goRoot))
		if m := p.Module; m != nil {
			if m.Main {
				continue
			}
			name, root = m.Path+"@"+m.Version, m.Dir
		}
		if _, isKnown := components[name]; !isKnown {
			components[name] = component{root, map[string]bool{".": true}}
		}
		folder, err := filepath.Rel(root, p.Dir)
		if err != nil {
			return nil, err
		}
		for ; folder != "."; folder = filepath.Dir(folder) {
			components[name].folders[folder] = true
		}
	}
	for _, m := range build.Deps {
		if _, isKnown := components[m.Path+"@"+m.Version]; !isKnown {
			return nil, fmt.Errorf("the binary links %s@%s, and this checkout does not: build the binary again", m.Path, m.Version)
		}
	}
	return components, nil
}

// listPackages asks for the build's own system, because each system links other modules.
func listPackages(build *debug.BuildInfo) ([]listedPackage, error) {
	cmd := exec.Command("go", "list", "-deps", "-json=Dir,Module", build.Path)
	cmd.Env, cmd.Stderr = os.Environ(), os.Stderr
	for _, s := range build.Settings {
		if slices.Contains([]string{"GOOS", "GOARCH", "CGO_ENABLED"}, s.Key) {
			cmd.Env = append(cmd.Env, s.Key+"="+s.Value)
		}
	}
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages of %s: %w", build.Path, err)
	}
	var packages []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}
