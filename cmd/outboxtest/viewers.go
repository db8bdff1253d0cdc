package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/whole"
)

// viewer is a file in which others look at a result.
type viewer struct {
	flag, file, name, example string
	write                     func(io.Writer, report.Result) error
}

// clearViewers checks the files that are asked for, and removes those of an earlier run: a pipeline
// collects them also after a run that came to no result.
func clearViewers(f flags) (list []viewer, err error) {
	named := map[string]string{}
	for _, v := range []viewer{
		{flag: "--known", file: f.known.file}, {flag: "--json", file: f.json},
		{"--junit", f.junit, "JUnit", "outboxtest.xml", report.WriteJUnit}, {"--html", f.html, "HTML", "report.html", report.WriteHTML},
	} {
		path, _ := filepath.Abs(v.file)
		switch {
		case v.file == "":
			continue
		case v.file == "-" && v.write != nil:
			return nil, badInput("%[1]s -: standard output has the report; name a file, such as %[1]s %[2]s", v.flag, v.example)
		case named[path] != "":
			return nil, badInput("%s and %s both name %s: give each a file of its own", v.flag, named[path], v.file)
		case v.write != nil:
			if err := canHold(v.flag, v.file); err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		named[path] = v.flag
	}
	for _, v := range list {
		if err := os.Remove(v.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("remove the %s file of an earlier run: %w", v.name, err)
		}
	}
	return list, nil
}

// writeViewers writes each file that was asked for, whole or not at all.
func (o output) writeViewers(r report.Result) (failed error) {
	for _, v := range o.viewers {
		if err := whole.File(v.file, func(w io.Writer) error { return v.write(w, r) }); err != nil {
			failed = errors.Join(failed, fmt.Errorf("write the %s file: %w", v.name, err))
		}
	}
	return failed
}
