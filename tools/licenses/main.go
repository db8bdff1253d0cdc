// Command licenses prints the licences and notices of Go and of every module that a binary links. It runs in the module
// from which the binary was built, and fails if a licence is missing.
package main

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The Mozilla Public License, which some modules have, requires the second sentence.
const preface = `This program contains the software below, each part under its own licence.
To get the source code of a module, run: go mod download -json MODULE@VERSION
`

// The patterns name their extensions, because notice.go and check_license.sh are code.
var (
	licenseName = regexp.MustCompile(`(?i)^([\w-]*licen[cs]e|copying)([_-][\w-]+(\.\d+)?)?(\.(txt|md|rst|mit|bsd|apache|lesser))?$`)
	noticeName  = regexp.MustCompile(`(?i)^(notices?|patents|copyright)(\.(txt|md|rst))?$`)
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: licenses BINARY")
	}
	if err := printLicenses(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func printLicenses(binary string) error {
	build, err := buildinfo.ReadFile(binary)
	if err != nil {
		return err
	}
	components, err := linkedComponents(build)
	if err != nil {
		return err
	}
	text, err := licenseText(components)
	if err != nil {
		return err
	}
	_, err = fmt.Print(text)
	return err
}

// licenseText joins the files of all components. Its error names each component that has no licence.
func licenseText(components map[string]component) (string, error) {
	var text strings.Builder
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(components)) {
		files, err := components[name].legalFiles()
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
		for _, path := range slices.Sorted(maps.Keys(files)) {
			fmt.Fprintf(&text, "\n======== %s: %s ========\n\n%s\n", name, path, files[path])
		}
	}
	return preface + text.String(), errors.Join(errs...)
}

// legalFiles returns the licences and notices by their paths below the root. Code that a module has copied from elsewhere
// keeps a licence in its own folder, which does not stand for the module's.
func (c component) legalFiles() (map[string]string, error) {
	files, hasLicense := map[string]string{}, false
	for folder := range c.folders {
		entries, err := os.ReadDir(filepath.Join(c.root, folder))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			isLicense := licenseName.MatchString(entry.Name())
			if entry.IsDir() || !isLicense && !noticeName.MatchString(entry.Name()) {
				continue
			}
			path := filepath.Join(folder, entry.Name())
			text, err := os.ReadFile(filepath.Join(c.root, path))
			if err != nil {
				return nil, err
			}
			files[path] = string(text)
			isOwnLicense := isLicense && folder == "." && len(text) > 0
			hasLicense = hasLicense || isOwnLicense
		}
	}
	if !hasLicense {
		return nil, fmt.Errorf("there is no licence in %s", c.root)
	}
	return files, nil
}
