package mysql

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// version is what a server says of itself.
type version struct {
	kind databases.Kind
	text string // 10.11.6
}

var versionPattern = lazyregexp.New(`(\d+)\.(\d+)\.\d+`)

// parseVersion reads the result of VERSION(), or what follows "Ver" in the output of mysqld --version. The error continues a
// sentence about the server. Older versions lack SKIP LOCKED, or the names of columns in their log.
func parseVersion(text string) (version, error) {
	match := versionPattern.FindStringSubmatch(text)
	if match == nil {
		return version{}, fmt.Errorf("reports the version %.60q, so it is neither MySQL nor MariaDB", text)
	}
	v, oldest := version{databases.MySQL, match[0]}, []int{8, 0}
	if strings.Contains(text, "MariaDB") {
		v.kind, oldest = databases.MariaDB, []int{10, 6}
	}
	major, _ := strconv.Atoi(match[1]) // too many digits give a large number
	minor, _ := strconv.Atoi(match[2])
	if slices.Compare([]int{major, minor}, oldest) < 0 {
		return v, fmt.Errorf("is %s %s: version %d.%d or newer is needed", databases.Of(v.kind).DisplayName, v.text, oldest[0], oldest[1])
	}
	return v, nil
}

// program is the executable of a server that runs on this machine.
type program struct {
	version
	path string
	// image is nil for a program of this machine.
	image *isolate.Chroot
}

func programName(kind databases.Kind) string {
	return map[databases.Kind]string{databases.MySQL: "mysqld", databases.MariaDB: "mariadbd"}[kind]
}

func programOfImage(ctx context.Context, kind databases.Kind, image *isolate.Chroot) (program, error) {
	path, err := image.LookPath(programName(kind))
	if err != nil {
		return program{}, err
	}
	return inspectProgram(ctx, image, path)
}

// findProgram looks in binDir if that is set, and otherwise on the PATH and in the usual places. It prefers a program of
// the series, which may be empty.
func findProgram(ctx context.Context, kind databases.Kind, binDir, series string) (program, error) {
	dirs, where := programDirs(kind, binDir)
	name := programName(kind)
	var first program
	var firstErr error
	for _, dir := range dirs {
		path, err := filepath.EvalSymlinks(filepath.Join(dir, name))
		if err != nil || !filepath.IsAbs(dir) {
			continue
		}
		found, err := inspectProgram(ctx, nil, path)
		if err == nil && found.kind != kind {
			err = fmt.Errorf("%s is %s, which --database %s chooses", filepath.Join(dir, name), databases.Of(found.kind).DisplayName, found.kind)
		}
		switch {
		case err != nil:
			firstErr = cmp.Or(firstErr, err)
		case series == "", databases.IsOfSeries(found.text, series):
			return found, nil
		default:
			first = cmp.Or(first, found)
		}
	}
	if first.path != "" {
		return first, nil
	}
	return program{}, cmp.Or(firstErr, fmt.Errorf("no %s %s", name, where))
}

func programDirs(kind databases.Kind, binDir string) (dirs []string, where string) {
	if binDir != "" {
		return []string{binDir, filepath.Join(binDir, "bin")}, "in " + binDir
	}
	dirs = append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin", "/usr/libexec", "/usr/local/mysql/bin")
	for _, prefix := range []string{"/opt/homebrew", "/usr/local"} {
		found, _ := filepath.Glob(prefix + "/opt/" + string(kind) + "*/bin") // the pattern is valid
		dirs = append(dirs, found...)
	}
	return dirs, "on the PATH or in the usual places"
}

func inspectProgram(ctx context.Context, image *isolate.Chroot, path string) (program, error) {
	output, err := image.Output(ctx, path, "--no-defaults", "--version")
	if err != nil {
		return program{}, fmt.Errorf("ask %s for its version: %w", path, err)
	}
	_, text, _ := strings.Cut(string(output), " Ver ")
	v, err := parseVersion(text)
	if err != nil {
		return program{}, fmt.Errorf("%s %w", path, err)
	}
	return program{v, path, image}, nil
}

// InstalledKind returns the kind of server in binDir, or on this machine if binDir is empty. It returns "" if there is none.
func InstalledKind(ctx context.Context, binDir string) databases.Kind {
	for _, kind := range []databases.Kind{databases.MySQL, databases.MariaDB} {
		if _, err := findProgram(ctx, kind, binDir, ""); err == nil {
			return kind
		}
	}
	return ""
}

func installHint(kind databases.Kind) string {
	if kind == databases.MariaDB {
		return "install MariaDB 10.6 or newer (sudo apt-get install mariadb-server-core, sudo dnf install mariadb-server, or brew install mariadb)"
	}
	return "install MySQL 8.0 or newer (sudo apt-get install mysql-server-core-8.0 on Ubuntu, brew install mysql, or " +
		"micromamba create -p DIR -c conda-forge mysql-server with --database-bin DIR/bin)"
}

// initCommands returns the commands that fill an empty data folder, and run a file of statements in it.
func (p program) initCommands(dataDir, sqlFile string) ([][]string, error) {
	if p.kind == databases.MySQL {
		return [][]string{{p.path, "--no-defaults", "--initialize-insecure", "--datadir=" + dataDir, "--init-file=" + sqlFile}}, nil
	}
	base := filepath.Dir(filepath.Dir(p.path))
	for _, dir := range []string{"bin", "scripts"} {
		script := filepath.Join(base, dir, "mariadb-install-db")
		if _, err := p.image.LookPath(script); err == nil {
			return [][]string{
				{script, "--no-defaults", "--basedir=" + base, "--datadir=" + dataDir, "--skip-test-db", "--skip-name-resolve"},
				{"sh", "-c", `exec "$@" <"$0"`, sqlFile, p.path, "--no-defaults", "--bootstrap", "--basedir=" + base, "--datadir=" + dataDir},
			}, nil
		}
	}
	return nil, fmt.Errorf("%s has mariadbd but no mariadb-install-db: install the whole server package", base)
}
