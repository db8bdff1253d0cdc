package output

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// reportFile is a file that holds a result in the format of another tool, such as JUnit.
type reportFile struct {
	flagName, path, formatName, examplePath string
	write                                   func(io.Writer, report.Result) error
}

// prepareReportFiles checks the paths that the flags name, and deletes the reports of an earlier run. Otherwise a
// CI pipeline would collect the old reports if this run ended without a result.
func prepareReportFiles(f Flags) (files []reportFile, err error) {
	flagByPath := map[string]string{}
	for _, file := range []reportFile{
		{flagName: "--known", path: f.KnownFailures.File}, {flagName: "--json", path: f.jsonFile},
		{"--junit", f.junitFile, "JUnit", "outboxtest.xml", report.WriteJUnit}, {"--html", f.htmlFile, "HTML", "report.html", report.WriteHTML},
	} {
		absolute, _ := filepath.Abs(file.path)
		switch {
		case file.path == "":
			continue
		case file.path == "-" && file.write != nil:
			return nil, exit.BadInput("%[1]s -: the report already goes to standard output; name a file, such as %[1]s %[2]s", file.flagName, file.examplePath)
		case flagByPath[absolute] != "":
			return nil, exit.BadInput("%s and %s both name %s: give each flag its own file", file.flagName, flagByPath[absolute], file.path)
		case file.write != nil:
			if err := checkFilePath(file.flagName, file.path); err != nil {
				return nil, err
			}
			files = append(files, file)
		}
		flagByPath[absolute] = file.flagName
	}
	for _, file := range files {
		if err := os.Remove(file.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("remove the %s file of an earlier run: %w", file.formatName, err)
		}
	}
	return files, nil
}

// checkFilePath checks that the folder of a file exists, and that the path is not a folder itself.
func checkFilePath(flag, file string) error {
	dir := filepath.Dir(file)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return exit.BadInput("%s %s: there is no folder %s; make it first", flag, file, dir)
	}
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return exit.BadInput("%s %s is a folder; name a file in it", flag, file)
	}
	return nil
}

// CheckOutFolder checks that the folder given by --out can be created or written to. Without this check, a long
// run could find a violation and then be unable to save it. The check leaves nothing on the disk.
func CheckOutFolder(dir string) error {
	if err := checkFolderIsWritable(dir); err != nil {
		return exit.BadInput("--out %s: %v; name another folder", dir, err)
	}
	return nil
}

// checkFolderIsWritable tries to write in dir. If dir does not exist, it tries the nearest parent that exists.
func checkFolderIsWritable(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	info, err := os.Stat(dir)
	switch parent := filepath.Dir(dir); {
	case (errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)) && parent != dir:
		return checkFolderIsWritable(parent)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is a file", dir)
	}
	probe, err := os.MkdirTemp(dir, ".outboxtest-")
	if err != nil {
		return fmt.Errorf("nothing can be written to %s: %w", dir, errors.Unwrap(err))
	}
	return os.Remove(probe)
}
