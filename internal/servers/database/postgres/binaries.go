package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// minMajorVersion is the oldest PostgreSQL that has DROP DATABASE WITH (FORCE).
const minMajorVersion = 13

// binaries is a folder with the programs of one PostgreSQL version.
type binaries struct {
	dir string
	// image is nil for a folder of this machine.
	image        *isolate.Chroot
	version      string // as postgres --version prints it: 15.4
	majorVersion int
}

func (b binaries) has(program string) bool {
	_, err := b.image.LookPath(filepath.Join(b.dir, program))
	return err == nil
}

// commonInstallDirs lists the folders in which Linux distributions and installers put PostgreSQL's programs. These
// folders are often not on the PATH.
func commonInstallDirs() []string {
	return []string{
		"/usr/lib/postgresql/*/bin",
		"/usr/pgsql-*/bin",
		"/usr/local/pgsql/bin",
		"/usr/libexec/postgresql*",
		"/opt/homebrew/opt/postgresql*/bin",
		"/usr/local/opt/postgresql*/bin",
		"/Applications/Postgres.app/Contents/Versions/*/bin",
	}
}

// findBinaries returns a PostgreSQL of the series if one is installed. Otherwise it returns the first usable one in the search path,
// which has the format of the PATH variable, or else the newest one in the given installation folders.
func findBinaries(ctx context.Context, path string, places []string, series string) (binaries, error) {
	if series == "" {
		return findAnyBinaries(ctx, path, places)
	}
	for _, place := range slices.Concat(filepath.SplitList(path), places) {
		programs, _ := filepath.Glob(filepath.Join(place, "postgres")) // a folder of the PATH may be no valid pattern
		for _, program := range slices.DeleteFunc(programs, func(name string) bool { return !filepath.IsAbs(name) }) {
			if found, err := binariesIn(ctx, filepath.Dir(program)); err == nil && databases.IsOfSeries(found.version, series) {
				return found, nil
			}
		}
	}
	return findAnyBinaries(ctx, path, places)
}

func findAnyBinaries(ctx context.Context, path string, places []string) (binaries, error) {
	var errs []error
	for _, dir := range filepath.SplitList(path) {
		if !filepath.IsAbs(dir) {
			continue
		}
		if _, err := os.Stat(filepath.Join(dir, "postgres")); err != nil {
			continue
		}
		found, err := binariesIn(ctx, dir)
		if err == nil {
			return found, nil
		}
		errs = append(errs, err)
	}
	var all []binaries
	for _, place := range places {
		dirs, err := filepath.Glob(filepath.Join(place, "postgres"))
		if err != nil {
			return binaries{}, fmt.Errorf("look into %s: %w", place, err)
		}
		for _, program := range dirs {
			found, err := binariesIn(ctx, filepath.Dir(program))
			if err != nil {
				errs = append(errs, err)
				continue
			}
			all = append(all, found)
		}
	}
	if len(all) == 0 {
		return binaries{}, cmp.Or(errors.Join(errs...), errors.New("no postgres on the PATH or in the usual places"))
	}
	return slices.MaxFunc(all, func(a, b binaries) int { return cmp.Compare(a.majorVersion, b.majorVersion) }), nil
}

var versionPattern = regexp.MustCompile(`\(PostgreSQL\) ((\d+)\S*)`)

func binariesIn(ctx context.Context, dir string) (binaries, error) {
	// Resolve symbolic links, because initdb looks for postgres in the folder where initdb really is.
	program, err := filepath.EvalSymlinks(filepath.Join(dir, "postgres"))
	if err != nil {
		return binaries{}, fmt.Errorf("%s: %w", dir, err)
	}
	dir = filepath.Dir(program)
	if _, err := os.Stat(filepath.Join(dir, "initdb")); err != nil {
		return binaries{}, fmt.Errorf("%s has postgres but no initdb: install the whole server package", dir)
	}
	return inspectBinaries(ctx, nil, dir)
}

func binariesOfImage(ctx context.Context, image *isolate.Chroot) (binaries, error) {
	initdb, err := image.LookPath("initdb")
	if err != nil {
		return binaries{}, err
	}
	return inspectBinaries(ctx, image, filepath.Dir(initdb))
}

func inspectBinaries(ctx context.Context, image *isolate.Chroot, dir string) (binaries, error) {
	program := filepath.Join(dir, "postgres")
	output, err := image.Output(ctx, program, "--version")
	if err != nil {
		return binaries{}, fmt.Errorf("ask %s for its version: %w", program, err)
	}
	match := versionPattern.FindSubmatch(output)
	if match == nil {
		return binaries{}, fmt.Errorf("%s reports the version %.60q, so it is not a PostgreSQL", program, output)
	}
	major, err := strconv.Atoi(string(match[2]))
	if err != nil || major < minMajorVersion {
		return binaries{}, fmt.Errorf("%s is PostgreSQL %s: version %d or newer is needed", program, match[1], minMajorVersion)
	}
	return binaries{dir: dir, image: image, version: string(match[1]), majorVersion: major}, nil
}
