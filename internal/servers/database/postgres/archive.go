package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
)

// archive is a dump in one of the formats custom, tar and directory. The last has a folder.
type archive struct {
	content io.Reader
	folder  string
}

// readArchive returns the SQL in an archive. pg_restore connects to no server, so the statements pass the
// same checks as those of a plain dump. The caller calls stop.
func (p *Server) readArchive(ctx context.Context, source archive) (sql io.Reader, stop func()) {
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(p.writeArchiveAsSQL(ctx, source, w))
	}()
	return r, func() {
		_ = r.Close() // it never fails, and it ends pg_restore
		<-done
	}
}

func (p *Server) writeArchiveAsSQL(ctx context.Context, source archive, sql io.Writer) error {
	flags := []string{"--no-tablespaces"}
	if p.IsManaged() { // only then does it write the settings of the database and of its roles
		flags = append(flags, "--create")
	}
	if c, isLocal := p.Managed.(*cluster); isLocal && c.Programs != nil {
		return c.writeArchiveByImage(ctx, source, flags, sql)
	}
	program := p.newestRestoreProgram(ctx)
	if program == "" {
		return errors.New("such a dump needs pg_restore, which is not installed")
	}
	var complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, program, append(flags, "--file=-")...)
	cmd.Env, cmd.Stdout, cmd.Stderr = serverEnvironment(), sql, &complaint
	if source.folder != "" {
		cmd.Args = append(cmd.Args, "--", source.folder)
	} else {
		cmd.Stdin = source.content
	}
	if err := cmd.Run(); bytes.Contains(complaint.Bytes(), []byte("unsupported version")) {
		return fmt.Errorf("a newer pg_dump has written it than %s can read, so put its pg_restore on the PATH", program)
	} else if err != nil {
		return fmt.Errorf("%s cannot read it (%w): %.300s", program, err, bytes.TrimSpace(complaint.Bytes()))
	}
	return nil
}

// writeArchiveByImage passes the archive and the SQL in files, because the programs of an image only have streams of lines.
func (c *cluster) writeArchiveByImage(ctx context.Context, source archive, flags []string, sql io.Writer) (err error) {
	dir, err := os.MkdirTemp(c.Dir, "archive-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	input, output := filepath.Join(dir, "dump"), filepath.Join(dir, "dump.sql")
	if source.folder != "" {
		err = os.CopyFS(input, os.DirFS(source.folder))
	} else {
		err = atomicfile.WriteFile(input, func(w io.Writer) error { _, err := io.Copy(w, source.content); return err })
	}
	if err != nil {
		return err
	}
	if _, err := c.Programs.Output(ctx, slices.Concat([]string{filepath.Join(c.binaries.dir, "pg_restore"), "--file", output}, flags, []string{input})...); err != nil {
		return fmt.Errorf("the pg_restore of the database's image cannot read it: %w", err)
	}
	file, err := os.Open(output)
	if err != nil {
		return err
	}
	_, err = io.Copy(sql, file)
	return errors.Join(err, file.Close())
}

// newestRestoreProgram returns "" if there is none. A pg_restore cannot read the archives of later versions.
func (p *Server) newestRestoreProgram(ctx context.Context) (newest string) {
	programs, newestVersion := []string{"pg_restore"}, 0
	if c, isLocal := p.Managed.(*cluster); isLocal {
		programs = append(programs, filepath.Join(c.binaries.dir, "pg_restore"))
	}
	for _, place := range commonInstallDirs() {
		found, _ := filepath.Glob(filepath.Join(place, "pg_restore")) // the patterns are valid
		programs = append(programs, found...)
	}
	for _, program := range programs {
		output, _ := exec.CommandContext(ctx, program, "--version").Output() // one that does not run prints no version
		if match := versionPattern.FindSubmatch(output); match != nil {
			if version, _ := strconv.Atoi(string(match[2])); version >= newestVersion {
				newest, newestVersion = program, version
			}
		}
	}
	return newest
}
